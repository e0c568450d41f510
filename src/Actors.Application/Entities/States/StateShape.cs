using System.IO.Hashing;
using System.Text;
using Actors.Hosting.NamedTypes;
using Actors.Typed.RoundTrips;

namespace Actors.EntityRuntime;

/// <summary>Tells whether a snapshot has today's members. JSON would read any other one too, and silently leave members empty.</summary>
internal sealed class StateShape
{
    public const int MaxTypes = 200;

    /// <param name="declared">The type of the state, and all named types that derive from it.</param>
    /// <param name="upgrades">They change what <c>Apply</c> gets. No class tells which events it has, so all upgrades count.</param>
    public StateShape(Type type, IEnumerable<Type> declared, StateJson json, Upgrades? upgrades = null)
    {
        var parts = declared.Select(each => Describe(each, json)).Order(StringComparer.Ordinal).Concat(upgrades?.Names ?? []);
        Hash = HashOf($"JSON {string.Join('|', parts)}");
        LegacyHash = HashOf(DescribeFields(type, seen: []));
    }

    public long Hash { get; }

    /// <summary>The hash in the snapshots of 0.4.0, which nobody has compared with their state.</summary>
    public long LegacyHash { get; }

    /// <summary>What a snapshot stores: the hash, with the fingerprint of the code in its lower half.</summary>
    public long HashWith(long fingerprint) => Hash ^ (uint)fingerprint;

    /// <summary>True for a snapshot with today's members, whatever code has made it.</summary>
    public bool HasMembersOf(long stored) => (stored ^ Hash) >>> 32 == 0;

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
}
