using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Actors.Hosting;
using Actors.Typed;
using Actors.Typed.RoundTrips;

namespace Actors.Contracts;

/// <summary>Takes the <see cref="Schema"/> of one type from the metadata of System.Text.Json.</summary>
/// <param name="isKey">A key is found by its bytes, so its computed members and the order of all members count.</param>
internal sealed class SchemaBuilder(ValueShapes shapes, bool isKey)
{
    private static readonly Assembly[] Library = [typeof(JsonCodec).Assembly, typeof(NamedTypeOptions).Assembly];

    private readonly Dictionary<Type, Schema> _built = [];

    public SchemaPart PartOf(string name, Type type)
    {
        var inner = Nullable.GetUnderlyingType(type);
        return new SchemaPart(name, SchemaOf(inner ?? type)) { IsNullable = inner is not null };
    }

    public static string TextOf(FieldInfo value) => value.GetCustomAttribute<JsonStringEnumMemberNameAttribute>()?.Name ?? value.Name;

    private static bool IsKnown(Type converter) => StateFields.IsOfPlatform(converter) || Library.Contains(converter.Assembly);

    // JSON does not have this name. It only helps to find the same case in another release.
    private static string NameOfCase(Type type) => type.GetCustomAttribute<NameAttribute>()?.Name ?? KeyedGroup.TextOf(type);

    private static Schema EnumOf(Type type, Func<object, JsonElement> write)
    {
        var values = Enum.GetNames(type).Select(name => (Name: name, Json: write(Enum.Parse(type, name)))).ToList();
        if (values.Exists(value => value.Json.ValueKind is JsonValueKind.String))
            return TextEnumOf(type, values.Select(value => value.Json.ToString()));
        var schema = new Schema(Schema.Enum, type);
        schema.Parts.AddRange(values.Select(value => new SchemaPart(value.Name, new Schema(value.Json.GetRawText()))));
        return schema;
    }

    private static Schema TextEnumOf(Type type, IEnumerable<string> texts)
    {
        var schema = new Schema(Schema.TextEnum, type);
        schema.Parts.AddRange(texts.Distinct().Order(StringComparer.Ordinal).Select(text => new SchemaPart(text, new Schema("value"))));
        return schema;
    }

    private Schema SchemaOf(Type type)
    {
        if (_built.TryGetValue(type, out var built))
            return built;
        var shape = shapes.Of(type);
        var schema = shape.Kind switch
        {
            ShapeKind.Converted => ConvertedOf(shape),
            ShapeKind.Dictionary => new Schema(Schema.Map),
            ShapeKind.Sequence => new Schema(shape.IsUnordered ? Schema.Set : Schema.List),
            ShapeKind.Union => new Schema(Schema.Union, type),
            _ => new Schema(Schema.Object, type),
        };
        _built[type] = schema;
        schema.Parts.AddRange([.. PartsOf(shape)]);
        return schema;
    }

    private Schema ConvertedOf(ValueShape shape)
    {
        if (!IsKnown(shape.Contract.Converter.GetType()))
            return new Schema(Schema.Converter);
        return shape.Type.IsEnum
            ? EnumOf(shape.Type, value => JsonSerializer.SerializeToElement(value, shape.Type, shapes.Options))
            : new Schema(KeyedGroup.TextOf(shape.Type));
    }

    private IEnumerable<SchemaPart> PartsOf(ValueShape shape)
    {
        if (shape.Kind is ShapeKind.Dictionary)
            yield return KeyOf(shape.Contract.KeyType!);
        if (shape.Kind is ShapeKind.Dictionary or ShapeKind.Sequence)
            yield return PartOf("item", shape.Contract.ElementType!);

        foreach (var each in shape.Cases.OrderBy(NameOfCase, StringComparer.Ordinal))
            yield return PartOf(NameOfCase(each), each);

        // Each subtype has the members of an abstract class itself.
        foreach (var property in shape is { Kind: ShapeKind.Object, Type.IsAbstract: false } ? MembersOf(shape) : [])
            yield return MemberOf(property, shape.Contract) with { IsRequired = property.IsRequired, Property = property };
        if (shape.Contract.PolymorphismOptions is { } polymorphism)
            yield return SubtypesOf(shape.Contract, polymorphism);
    }

    private IEnumerable<JsonPropertyInfo> MembersOf(ValueShape shape) => isKey
        ? shape.Contract.Properties.Where(property => property.Get is not null)
        : shape.Restored.Select(member => member.Property).Where(property => !property.IsExtensionData)
            .OrderBy(property => property.Name, StringComparer.Ordinal);

    // JSON writes the keys of a dictionary as texts, so the names of an enum count there, and not its numbers.
    private SchemaPart KeyOf(Type type) => PartOf("key", type) is var key && key.Schema.Kind is Schema.Enum
        ? key with { Schema = TextEnumOf(type, Enum.GetNames(type).Select(name => TextOf(type.GetField(name)!))) }
        : key;

    private SchemaPart MemberOf(JsonPropertyInfo property, JsonTypeInfo owner)
    {
        if (property.CustomConverter is not { } converter)
            return AsWritten(PartOf(property.Name, property.PropertyType), property, owner);

        // JSON wraps the converter of a nullable member in one of its own.
        var declared = (property.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonConverterAttribute>();
        var inner = Nullable.GetUnderlyingType(property.PropertyType);
        var type = inner ?? property.PropertyType;
        if (!type.IsEnum || !IsKnown(declared?.ConverterType ?? declared?.GetType() ?? converter.GetType()))
            return new SchemaPart(property.Name, new Schema(Schema.Converter));
        var options = new JsonSerializerOptions { Converters = { converter } };
        var schema = EnumOf(type, value => JsonSerializer.SerializeToElement(value, property.PropertyType, options));
        return new SchemaPart(property.Name, schema) { IsNullable = inner is not null };
    }

    private static SchemaPart AsWritten(SchemaPart member, JsonPropertyInfo property, JsonTypeInfo owner)
    {
        var handling = property.NumberHandling ?? owner.NumberHandling ?? owner.Options.NumberHandling;
        var isNumber = Enum.TryParse<TypeCode>(member.Schema.Kind, out var code) && code is >= TypeCode.SByte and <= TypeCode.Decimal;
        var isText = isNumber && handling.HasFlag(JsonNumberHandling.WriteAsString);
        return isText ? member with { Schema = new Schema($"{member.Schema.Kind}-as-text") } : member;
    }

    // A classifier finds subtypes without a discriminator too.
    private SchemaPart SubtypesOf(JsonTypeInfo contract, JsonPolymorphismOptions polymorphism)
    {
        var type = contract.Type;
        var schema = new Schema(Schema.Subtypes, type);
        schema.Parts.AddRange(
            from subtype in polymorphism.DerivedTypes
            where subtype.TypeDiscriminator is not null || contract.TypeClassifier is not null
            let name = subtype.TypeDiscriminator ?? NameOfCase(subtype.DerivedType)
            select PartOf(FormattableString.Invariant($"{name}"), subtype.DerivedType));
        schema.Parts.Sort((a, b) => string.CompareOrdinal(a.Name, b.Name));
        return new SchemaPart(polymorphism.TypeDiscriminatorPropertyName, schema) { IsRequired = type.IsAbstract };
    }
}
