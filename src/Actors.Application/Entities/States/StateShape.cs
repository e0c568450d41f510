using System.IO.Hashing;
using System.Text;
using Actors.Hosting.NamedTypes;
using Actors.Sharding;
using Actors.Typed.RoundTrips;

namespace Actors.EntityRuntime;

/// <summary>Tells whether a snapshot has today's members. JSON would read any other one too, and silently leave members empty.</summary>
internal sealed class StateShape
{
    private const int MaxTypes = 200;

    /// <param name="declared">The type of the state, and all named types that derive from it.</param>
    /// <param name="upgrades">They change what <c>Apply</c> gets. No class tells which events it has, so all upgrades count.</param>
    public StateShape(Type type, IEnumerable<Type> declared, StateJson json, Upgrades? upgrades = null)
    {
        var parts = declared.Select(each => Describe(each, json)).Order(StringComparer.Ordinal).Concat(upgrades?.Names ?? []);
        Hash = HashOf($"JSON {string.Join('|', parts)}");
        LegacyHash = HashOf(DescribeFields(type, seen: []));
        CanLoseNothing = json.IsStoredAsJson(type)
            ? KeepsAll(json.ExactShapesOf(type).Of(type), isRepeated: false, seen: [])
            : DeepEquality.IsScalar(type);
    }

    public long Hash { get; }

    /// <summary>The hash in the snapshots of 0.4.0, which nobody has compared with their state.</summary>
    public long LegacyHash { get; }

    /// <summary>True for a type without unwritten fields, comparers, subtypes, and objects that could be in two places.</summary>
    public bool CanLoseNothing { get; }

    private static long HashOf(string text) => (long)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(text));

    // A new field that JSON does not write would be empty in an old snapshot too, and so would one behind a converter.
    private static string Describe(Type type, StateJson json)
    {
        if (!json.IsStoredAsJson(type))
            return DescribeFields(type, seen: []);
        var shapes = json.ExactShapesOf(type);
        var hidden = shapes.Within(type).Take(MaxTypes).SelectMany(each => HiddenPartsOf(each.Shape));
        return $"{JsonShape.Of(type, shapes)} {string.Join(',', hidden.Order(StringComparer.Ordinal))}";
    }

    private static IEnumerable<string> HiddenPartsOf(ValueShape shape)
    {
        if (shape.Kind is ShapeKind.Converted)
            return StateFields.IsOfPlatform(shape.Type) ? [] : [DescribeFields(shape.Type, seen: [])];
        var converted = shape.Restored.Where(member => member.Shape is null).Select(member => member.Property.PropertyType);
        return shape.Unwritten.Select(unwritten => unwritten.Field.Name).Concat(converted.Select(type => DescribeFields(type, seen: [])));
    }

    private static string DescribeFields(Type type, HashSet<Type> seen)
    {
        if (type.GetElementType() is { } element)
            return $"{DescribeFields(element, seen)}[]";
        if (StateFields.IsOfPlatform(type))
            return $"{type.Name}<{string.Join(',', type.GenericTypeArguments.Select(argument => DescribeFields(argument, seen)))}>";
        if (type.IsEnum)
            return string.Join(',', Enum.GetNames(type));
        if (seen.Count == MaxTypes || !seen.Add(type))
            return "";
        var fields = new StateFields([]).Of(type).Select(field => $"{field.Name}:{DescribeFields(field.FieldType, seen)}");
        return $"({string.Join(',', fields)})";
    }

    private static bool KeepsAll(ValueShape? shape, bool isRepeated, HashSet<Type> seen)
    {
        if (shape is null || shape.Kind is ShapeKind.Union || shape.Subtypes.Length > 0 || shape.Unwritten.Length > 0)
            return false;
        var type = Nullable.GetUnderlyingType(shape.Type) ?? shape.Type;
        if (shape.Kind is ShapeKind.Converted)
            return DeepEquality.IsScalar(type) || (type.IsValueType && StateFields.IsOfPlatform(type));

        var hasIdentity = !type.IsValueType && !(FieldWatch.IsImmutable(type) && ObjectGraph.IsComparedByValue(type));
        var mayBeInTwoPlaces = isRepeated || !seen.Add(type);
        var mayHaveComparer = shape.IsUnordered || type.IsInterface;
        if ((hasIdentity && mayBeInTwoPlaces) || mayHaveComparer)
            return false;
        return shape.Kind is ShapeKind.Sequence
            ? StateFields.IsOfPlatform(type) && KeepsAll(shape.Element, isRepeated: true, seen)
            : shape.Restored.All(member => KeepsAll(member.Shape, isRepeated, seen));
    }
}
