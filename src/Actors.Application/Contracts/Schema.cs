using System.Text.Json.Serialization.Metadata;

namespace Actors.Contracts;

/// <summary>What JSON has for one type. Schemas may refer to each other in a circle.</summary>
/// <param name="kind">One of the constants, or the name of a type that JSON writes as one value, such as <c>Int32</c>.</param>
/// <param name="type">Null for a schema that was read from a text.</param>
internal sealed class Schema(string kind, Type? type = null)
{
    // These words are stored, so they stay.
    public const string Object = "object";
    public const string Subtypes = "subtypes";
    public const string Union = "union";
    public const string List = "list";
    public const string Set = "set";
    public const string Map = "map";
    public const string Enum = "enum";
    public const string TextEnum = "text-enum";
    public const string Converter = "own-converter";
    public const string TooLarge = "too-large";
    public const string MeantChange = "meant-change";

    public string Kind => kind;

    public Type? Type => type;

    /// <summary>The members, subtypes or cases, the values of an enum with their numbers as kinds, or the key and the item.</summary>
    public List<SchemaPart> Parts { get; } = [];

    /// <summary>The names in the type's <see cref="ContractChangeAttribute"/>s, as often as they appear there.</summary>
    public List<string> Meant { get; } = [.. ChangeSite.MarksOf(type)];

    public bool IsCompared => kind is not (Converter or TooLarge);

    /// <summary>This schema, and each one inside it.</summary>
    public List<Schema> Within()
    {
        List<Schema> all = [this];
        HashSet<Schema> seen = [this];
        for (var next = 0; next < all.Count; next++)
            all.AddRange(all[next].Parts.Select(part => part.Schema).Where(seen.Add));
        return all;
    }
}

/// <summary>A named place in a <see cref="Schema"/>, or the whole value.</summary>
internal sealed record SchemaPart(string Name, Schema Schema)
{
    /// <summary>Only for a value type.</summary>
    public bool IsNullable { get; init; }

    public bool IsRequired { get; init; }

    /// <summary>Null unless this is a member of one of this program's types.</summary>
    public JsonPropertyInfo? Property { get; init; }

    /// <summary>Null in a text without examples, such as those of 0.5.0.</summary>
    public Example? Example { get; set; }

    /// <summary>The name in C#, as far as it is known.</summary>
    public string Code => Example?.Code ?? Name;
}
