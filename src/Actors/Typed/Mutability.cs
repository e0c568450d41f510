using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json.Serialization;
using Actors.Typed.RoundTrips;

namespace Actors.Typed;

/// <summary>Knows the declared types whose values ordinary code cannot change, at any depth.</summary>
internal static class Mutability
{
    private const int MaxTypes = 200;

    private static readonly ConcurrentDictionary<Type, bool> Known = [];
    private static readonly StateFields Fields = new([]);

    private static readonly Type[] ReadOnlyViews =
    [
        typeof(IEnumerable<>), typeof(IReadOnlyCollection<>), typeof(IReadOnlyList<>), typeof(IReadOnlySet<>),
        typeof(IReadOnlyDictionary<,>), typeof(ReadOnlyMemory<>),
    ];

    public static bool CanChange(Type type) => Known.GetOrAdd(type, static type => CanChange(type, seen: []));

    private static bool CanChange(Type type, HashSet<Type> seen)
    {
        if (DeepEquality.IsScalar(type) || type == typeof(Uri) || !seen.Add(type))
            return false;
        if (IsReadOnlyCollection(type))
            return type.GenericTypeArguments.Any(part => CanChange(part, seen));
        var subtypes = type.GetCustomAttributes<JsonDerivedTypeAttribute>().Select(each => each.DerivedType).ToList();
        var hasUnknownSubtypes = subtypes is [] && (type.IsAbstract || type == typeof(object));
        if (type.IsArray || hasUnknownSubtypes || seen.Count > MaxTypes)
            return true;

        // A struct changes only with the field that holds it.
        var fields = Fields.Of(type);
        if (!type.IsValueType && fields.Any(field => !field.IsInitOnly))
            return true;
        return fields.Select(field => field.FieldType).Concat(subtypes).Any(part => CanChange(part, seen));
    }

    private static bool IsReadOnlyCollection(Type type) =>
        type is { Namespace: "System.Collections.Immutable", IsNested: false }
        || (type.IsGenericType && ReadOnlyViews.Contains(type.GetGenericTypeDefinition()));
}

/// <summary><see cref="Mutability.CanChange(Type)"/> without a look-up.</summary>
internal static class Mutability<T>
{
    public static readonly bool CanChange = Mutability.CanChange(typeof(T));
}
