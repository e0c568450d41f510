using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Actors.Typed.RoundTrips;

namespace Actors.EntityRuntime;

/// <summary>Finds the objects in a state for which it matters whether two references lead to the same one.</summary>
internal static class ObjectGraph
{
    private static readonly ConcurrentDictionary<Type, TypeFacts> Facts = [];

    public static bool IsComparedByValue(Type type) =>
        CollectionType.Of(type).IsFinite || type.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType != typeof(object);

    /// <summary>Each reference to an object that can change.</summary>
    public static IEnumerable<(object Value, Place Place)> MutableIn(object state, Func<Type, IEnumerable<FieldInfo>> fieldsOf) =>
        References(state, fieldsOf).Where(each => IsMutable(each.Value));

    /// <summary>The places of all further references to an object, and of the references to a static instance of its own class.</summary>
    public static List<Place> SharedIn(object state, StateFields fields)
    {
        HashSet<object> seen = new(ReferenceEqualityComparer.Instance);
        List<Place> shared = [];
        foreach (var (value, place) in References(state, fields.Of))
        {
            var facts = FactsOf(value);
            var identityMatters = IsMutable(value) || !facts.IsComparedByValue;
            var isStatic = facts.StaticInstances.Any(field => ReferenceEquals(field.GetValue(null), value));
            if (isStatic || (identityMatters && !seen.Add(value)))
                shared.Add(place);
        }

        return shared;
    }

    private static bool IsMutable(object value) => FactsOf(value).IsMutable && value is not Array { Length: 0 };

    private static TypeFacts FactsOf(object value) => Facts.GetOrAdd(value.GetType(), static type => new TypeFacts(type));

    private static IEnumerable<(object Value, Place Place)> References(object state, Func<Type, IEnumerable<FieldInfo>> fieldsOf)
    {
        HashSet<object> seen = new(ReferenceEqualityComparer.Instance);
        Queue<(object? Value, Place Place)> open = new([(state, new Place(state.GetType()))]);
        while (open.TryDequeue(out var next))
        {
            if (next.Value is not { } value || !FactsOf(value).HasParts)
                continue;
            var type = value.GetType();
            if (!type.IsValueType)
                yield return (value, next.Place);
            if (!type.IsValueType && !seen.Add(value))
                continue;

            var collection = CollectionType.Of(type);
            foreach (var item in ItemsOf(value, collection))
                open.Enqueue((item, next.Place));
            foreach (var field in fieldsOf(type))
            {
                var isOfPlatform = StateFields.IsOfPlatform(field.DeclaringType!);
                if (DeepEquality.IsScalar(field.FieldType) || (isOfPlatform && collection.IsFinite))
                    continue;
                open.Enqueue((field.GetValue(value), isOfPlatform ? next.Place : new(field.DeclaringType!, StateFields.NameOf(field))));
            }
        }
    }

    private static IList ItemsOf(object value, CollectionType collection)
    {
        try
        {
            return collection.IsFinite && !FactsOf(value).HasOnlyScalars ? collection.ItemsOf(value) : Array.Empty<object>();
        }
        catch (InvalidOperationException)
        {
            return Array.Empty<object>();       // the default of ImmutableArray
        }
    }

    private sealed class TypeFacts(Type type)
    {
        private const BindingFlags Static = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

        /// <summary>False for scalars, delegates and the platform's other objects, such as a <see cref="Uri"/>.</summary>
        public bool HasParts { get; } = !DeepEquality.IsScalar(type) && !type.IsAssignableTo(typeof(Delegate))
            && (CollectionType.Of(type).IsFinite || !StateFields.IsOfPlatform(type) || IsTuple(type));

        public bool HasOnlyScalars { get; } =
            type.IsArray ? DeepEquality.IsScalar(type.GetElementType()!) : IsListOfScalars(type);

        /// <summary>Parts that can change do not count, because they are found by themselves.</summary>
        public bool IsMutable { get; } = type.IsArray || (!IsFrozen(type) && HasMutableFields(type));

        public bool IsComparedByValue { get; } = ObjectGraph.IsComparedByValue(type);

        /// <summary>None for a type whose instances equal their copies.</summary>
        public FieldInfo[] StaticInstances { get; } = ObjectGraph.IsComparedByValue(type) && !IsRecordWithCollection(type)
            ? []
            : [.. StateFields.WithBases(type).SelectMany(each => each.GetFields(Static).Where(field => field.FieldType == each))];

        // A record compares its collections by reference.
        private static bool IsRecordWithCollection(Type type) =>
            type.GetMethod(nameof(Equals), [type])?.IsDefined(typeof(CompilerGeneratedAttribute)) is true
            && new StateFields([]).Of(type).Any(field => CollectionType.Of(field.FieldType).IsFinite);

        private static bool IsTuple(Type type) => type.IsAssignableTo(typeof(ITuple)) || type.Name == typeof(KeyValuePair<,>).Name;

        private static bool IsListOfScalars(Type type) =>
            StateFields.IsOfPlatform(type) && type.IsGenericType && type.GenericTypeArguments.All(DeepEquality.IsScalar);

        private static bool IsFrozen(Type type) => type.Namespace is "System.Collections.Immutable" or "System.Collections.Frozen";

        private static bool HasMutableFields(Type type) =>
            CollectionType.Of(type).IsFinite || new StateFields([]).Of(type).Any(field => !field.IsInitOnly);
    }
}
