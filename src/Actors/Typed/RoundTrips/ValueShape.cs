using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Actors.Typed.RoundTrips;

/// <summary>A converter of the library that keeps each value or refuses it.</summary>
internal interface ILosslessConverter
{
    /// <summary>True when <paramref name="read"/> is the copy of this value, and not of another one.</summary>
    bool AreSame(object value, object read);
}

internal enum ShapeKind
{
    /// <summary>A converter writes the value as a whole.</summary>
    Converted,
    Object,
    Sequence,
    Dictionary,

    /// <summary>JSON has only the value of one of its cases.</summary>
    Union,
}

/// <summary>The shapes of all types under one set of JSON options.</summary>
internal sealed class ValueShapes(JsonSerializerOptions options, StateFields fields)
{
    private readonly ConcurrentDictionary<Type, ValueShape> _shapes = [];

    public JsonSerializerOptions Options => options;

    public StateFields Fields => fields;

    public ValueShape Of(Type type) => _shapes.GetOrAdd(type, static (type, self) => new ValueShape(self.ContractOf(type), self), this);

    /// <summary>The shape of the type, and of each type that JSON builds inside it, with the first place where it appears.</summary>
    public IEnumerable<(ValueShape Shape, Place Place)> Within(Type type)
    {
        HashSet<ValueShape> seen = [];
        Queue<(ValueShape? Shape, Place Place)> open = new([(Of(type), new Place(type))]);
        while (open.TryDequeue(out var next))
        {
            if (next.Shape is not { } shape || !seen.Add(shape))
                continue;
            yield return (shape, next.Place);
            open.Enqueue((shape.Element, next.Place));
            foreach (var member in shape.Restored)
                open.Enqueue((member.Shape, member.Place));
            foreach (var subtype in shape.Subtypes)
                open.Enqueue((Of(subtype), next.Place));
            foreach (var each in shape.Cases)
                open.Enqueue((Of(each), next.Place));
        }
    }

    /// <summary>A doubt for each type within <paramref name="type"/> that has fields, of which JSON restores none.</summary>
    public IEnumerable<Finding> OpaqueWithin(Type type) =>
        from each in Within(type)
        where each.Shape.IsOpaque && !each.Shape.Type.IsAbstract
        where !each.Shape.Unwritten.All(unwritten => unwritten.MayBeLock)
        select new Difference(DifferenceKind.Opaque, each.Place, each.Shape.Type).ToFinding(false) with { Severity = Severity.Doubt };

    /// <summary>The first type within this one that <see cref="SupportedKinds"/> refuses, and the fix. Usually null.</summary>
    public string? WhyUnsupported(Type type) =>
        Within(type).Select(each => SupportedKinds.WhyRefused(each.Shape.Contract, $"{each.Place}")).FirstOrDefault(why => why is not null);

    private JsonTypeInfo ContractOf(Type type)
    {
        options.MakeReadOnly();     // only then does JSON complete its contracts
        var contract = options.GetTypeInfo(type);

        // A nullable union claims to be a simple value, but names its content.
        var wrapsContract = contract.Kind is not JsonTypeInfoKind.None || contract.ElementType is not null;
        if (!wrapsContract || Nullable.GetUnderlyingType(type) is not { } content)
            return contract;
        var inner = options.GetTypeInfo(content);
        return inner.Kind is JsonTypeInfoKind.None ? contract : inner;
    }
}

/// <summary>What JSON writes of a declared type, what it restores, and which fields it does not see.</summary>
internal sealed class ValueShape
{
    private readonly ValueShapes _shapes;

    public ValueShape(JsonTypeInfo contract, ValueShapes shapes)
    {
        _shapes = shapes;
        Contract = contract;
        Place = new Place(Type);
        Kind = KindOf(contract);
        IsUnordered = CollectionType.Of(Type).IsUnordered;
        Subtypes = [.. contract.PolymorphismOptions?.DerivedTypes.Select(derived => derived.DerivedType) ?? []];
        Cases = Kind is ShapeKind.Union ? [.. contract.UnionCases.Select(each => each.CaseType)] : [];
        var written = contract.Properties.Where(property => property.Get is not null)
            .Select(property => new WrittenMember(property, new Place(Type, WrittenMember.NameOf(property)), shapes))
            .OrderBy(member => member.Place.Member, StringComparer.Ordinal)
            .ToLookup(member => IsRestored(member.Property));
        Restored = [.. written[true]];
        Computed = [.. written[false]];
        Unwritten =
        [
            .. from field in Kind is ShapeKind.Object ? shapes.Fields.Of(Type) : []
               where !Restored.Any(member => member.IsStoredIn(field))
               let namesake = Array.Find(Restored, member => member.Info is { } info && StateFields.IsNamedAfter(field, info))
               select new UnwrittenField(field, new Place(field.DeclaringType!, StateFields.NameOf(field)), namesake),
        ];
    }

    public JsonTypeInfo Contract { get; }

    public Type Type => Contract.Type;

    public Place Place { get; }

    public ShapeKind Kind { get; }

    public bool IsUnordered { get; }

    public Type[] Subtypes { get; }

    public Type[] Cases { get; }

    public WrittenMember[] Restored { get; }

    /// <summary>The members that JSON writes, and skips when it reads.</summary>
    public WrittenMember[] Computed { get; }

    public UnwrittenField[] Unwritten { get; }

    public bool IsOpaque => Restored.Length == 0 && Unwritten.Length > 0;

    /// <summary>The items of a sequence, or the values of a dictionary. Null for other kinds.</summary>
    public ValueShape? Element => Kind is ShapeKind.Sequence or ShapeKind.Dictionary ? field ??= _shapes.Of(Contract.ElementType!) : null;

    public ValueShape Key => field ??= _shapes.Of(Contract.KeyType!);

    /// <summary>The shape with which JSON writes this value: that of its own type, if the declared type lists it.</summary>
    public ValueShape For(object value) => Subtypes.Length > 0 && Subtypes.Contains(value.GetType()) ? _shapes.Of(value.GetType()) : this;

    /// <summary>The value in a union, and the shape of its case. Both are null for an empty one.</summary>
    public (object? Value, ValueShape? Shape) CaseOf(object union) =>
        Contract.UnionDeconstructor!(union) is ({ } type, { } value) ? (value, _shapes.Of(type)) : default;

    public IList ItemsOf(object collection) =>
        Kind is ShapeKind.Dictionary ? CollectionType.EntriesOf(collection) : CollectionType.Of(collection.GetType()).ItemsOf(collection);

    // An option of F# claims the kind of its content.
    private static ShapeKind KindOf(JsonTypeInfo contract) => contract.Kind switch
    {
        JsonTypeInfoKind.Object when contract.ElementType is null => ShapeKind.Object,
        JsonTypeInfoKind.Union => ShapeKind.Union,
        _ when !CollectionType.Of(contract.Type).HasItems => ShapeKind.Converted,
        JsonTypeInfoKind.Enumerable => ShapeKind.Sequence,
        JsonTypeInfoKind.Dictionary => ShapeKind.Dictionary,
        _ => ShapeKind.Converted,
    };

    private bool IsRestored(JsonPropertyInfo property)
    {
        if (property.Set is not null || property.AssociatedParameter is not null)
            return true;
        var preferred = Contract.PreferredPropertyObjectCreationHandling ?? Contract.Options.PreferredObjectCreationHandling;
        var canBePopulated = !property.PropertyType.IsValueType && property.PropertyType != typeof(string);
        return canBePopulated && (property.ObjectCreationHandling ?? preferred) is JsonObjectCreationHandling.Populate;
    }
}

/// <summary>A property or field that JSON writes.</summary>
internal sealed class WrittenMember(JsonPropertyInfo property, Place place, ValueShapes shapes)
{
    public JsonPropertyInfo Property => property;

    public Place Place => place;

    public MemberInfo? Info => property.AttributeProvider as MemberInfo;

    public bool MayDiffer { get; } =
        property.IsExtensionData || (property.AttributeProvider is MemberInfo info && shapes.Fields.IsDerived(info));

    /// <summary>Null when the member has a converter of its own.</summary>
    public ValueShape? Shape => property.CustomConverter is null ? field ??= shapes.Of(property.PropertyType) : null;

    public static string NameOf(JsonPropertyInfo property) => (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;

    public object? ValueIn(object owner) => property.Get!(owner);

    public bool IsLeftOut(object owner, object? value) => property.ShouldSerialize?.Invoke(owner, value) is false;

    public bool IsStoredIn(FieldInfo field) =>
        field.DeclaringType == Info?.DeclaringType && (field.Name == place.Member || field.Name == $"<{place.Member}>k__BackingField");
}

/// <summary>A field that JSON does not restore itself. A constructor or setter may do so.</summary>
/// <param name="Namesake">The restored member that probably shows this field.</param>
internal sealed record UnwrittenField(FieldInfo Field, Place Place, WrittenMember? Namesake)
{
    public bool MayBeLock => Field.FieldType == typeof(object) || Field.FieldType == typeof(Lock);
}
