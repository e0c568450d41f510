using System.Globalization;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Actors.Typed.RoundTrips;

/// <summary>Describes what JSON reads of a type: the names in the JSON, their kinds of value, and all subtypes.</summary>
/// <remarks>The names of classes, the order of members and computed members are no part of it. Hashes of this text are stored.</remarks>
internal sealed class JsonShape
{
    /// <summary>A generic type may contain ever new types.</summary>
    private const int MaxTypes = 1_000;

    private readonly ValueShapes _shapes;
    private readonly Dictionary<Type, int> _numbers = [];

    private JsonShape(ValueShapes shapes) => _shapes = shapes;

    public static string Of(Type type, ValueShapes shapes) => new JsonShape(shapes).Describe(shapes.Of(type));

    private static string DescribeConverted(Type type, JsonConverter converter)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        var isOfApplication = !StateFields.IsOfPlatform(converter.GetType());
        var name = isOfApplication ? $"{type.Name} by {converter.GetType().Name}" : type.Name;
        if (!type.IsEnum)
            return name;
        var members = Enum.GetNames(type).Select(member => $"{member}={Enum.Format(type, Enum.Parse(type, member), "D")}");
        return $"enum({string.Join(',', members.Order(StringComparer.Ordinal))})";
    }

    private string Describe(ValueShape shape)
    {
        if (shape.Kind is ShapeKind.Converted)
            return DescribeConverted(shape.Type, shape.Contract.Converter);
        if (_numbers.TryGetValue(shape.Type, out var number) || _numbers.Count == MaxTypes)
            return string.Create(CultureInfo.InvariantCulture, $"#{number}");
        _numbers[shape.Type] = _numbers.Count;
        return shape.Kind switch
        {
            ShapeKind.Dictionary => $"map({Describe(shape.Key)},{Describe(shape.Element!)})",
            ShapeKind.Sequence => $"{(shape.IsUnordered ? "set" : "list")}({Describe(shape.Element!)})",
            ShapeKind.Union => $"union({string.Join('|', shape.Cases.Select(each => Describe(_shapes.Of(each))))})",
            _ => DescribeMembers(shape) + DescribeSubtypes(shape.Contract.PolymorphismOptions),
        };
    }

    private string DescribeMembers(ValueShape shape)
    {
        var members = shape.Restored.OrderBy(member => member.Property.Name, StringComparer.Ordinal);
        return $"{{{string.Join(',', members.Select(member => $"{member.Property.Name}:{DescribeValue(member)}"))}}}";
    }

    private string DescribeValue(WrittenMember member) =>
        member.Shape is { } shape ? Describe(shape) : DescribeConverted(member.Property.PropertyType, member.Property.CustomConverter!);

    private string DescribeSubtypes(JsonPolymorphismOptions? polymorphism)
    {
        if (polymorphism is null)
            return "";
        var subtypes = polymorphism.DerivedTypes.OrderBy(subtype => $"{subtype.TypeDiscriminator}", StringComparer.Ordinal)
            .Select(subtype => $"{subtype.TypeDiscriminator}:{Describe(_shapes.Of(subtype.DerivedType))}");
        return $"{polymorphism.TypeDiscriminatorPropertyName}<{string.Join('|', subtypes)}>";
    }
}
