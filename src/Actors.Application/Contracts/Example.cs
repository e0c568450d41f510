using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Actors.Contracts;

/// <summary>What the serializer of a release does with one <see cref="SchemaPart"/>. The README has the format.</summary>
internal sealed record Example
{
    private static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    };

    /// <summary>The <see cref="ExampleValues"/> that it reads and writes unchanged.</summary>
    public JsonArray? Values { get; init; }

    /// <summary>What a member gets when the JSON lacks it. Null for null, 0 and false.</summary>
    public JsonNode? Default { get; init; }

    /// <summary>True when the default is unknown, or code computes it, perhaps from a clock.</summary>
    public bool DefaultVaries { get; init; }

    public bool MayBeLeftOut { get; init; }

    /// <summary>The name in C# of a member, subtype or value, if JSON has another one.</summary>
    public string? Code { get; init; }

    /// <summary>The names of the elements of the tuples in a member.</summary>
    public string?[]? Tuple { get; init; }

    /// <summary>A way of writing that the schema does not show, such as numbers as text.</summary>
    public string? Form { get; init; }

    /// <summary>The members that JSON writes for this object, and does not read.</summary>
    public string[]? Computed { get; init; }

    public bool RefusesUnknown { get; init; }

    public int MaxDepth { get; init; }

    public static Example Parse(string json) => JsonSerializer.Deserialize<Example>(json, Json) ?? new Example();

    public string ToJson() => JsonSerializer.Serialize(this, Json);
}
