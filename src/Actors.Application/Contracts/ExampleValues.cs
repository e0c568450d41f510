using System.Text.Json.Nodes;

namespace Actors.Contracts;

/// <summary>Makes JSON for a place of a schema, from its name and its kind. An empty object stands for each object or union.</summary>
internal static class ExampleValues
{
    /// <summary>A collection may contain itself.</summary>
    private const int MaxNesting = 3;

    /// <summary>The first value is an ordinary one.</summary>
    /// <param name="withNulls">False has null only where the schema shows that it is allowed.</param>
    public static List<JsonNode?> Of(SchemaPart part, bool withNulls) => Of(part, withNulls, 1 + (part.Name.Sum(sign => sign) % 99), 0);

    /// <summary>A copy of the value, with a replacement for each object or union.</summary>
    public static JsonNode? Replace(JsonNode? value, Schema schema, Func<Schema, JsonNode?> replacement) => (value, schema.Kind) switch
    {
        (not null, Schema.Object or Schema.Union) => replacement(schema),
        (JsonArray items, Schema.List or Schema.Set) =>
            new JsonArray([.. items.Select(item => Replace(item, schema.Parts[^1].Schema, replacement))]),
        (JsonObject map, Schema.Map) =>
            new JsonObject(map.Select(entry => KeyValuePair.Create(entry.Key, Replace(entry.Value, schema.Parts[^1].Schema, replacement)))),
        _ => value?.DeepClone(),
    };

    public static string TextOf(JsonNode? value) => value?.ToJsonString() ?? "null";

    private static List<JsonNode?> Of(SchemaPart part, bool withNulls, int number, int nesting)
    {
        var parts = part.Schema.Parts;
        List<JsonNode?> values = part.Schema.Kind.Replace("-as-text", "", StringComparison.Ordinal) switch
        {
            Schema.Object or Schema.Union => [new JsonObject()],
            Schema.List or Schema.Set => [.. Inner(^1).Select(item => new JsonArray(item)), new JsonArray()],
            Schema.Map when Inner(0) is [{ } key, ..] =>
                [.. Inner(^1).Select(item => new JsonObject { [$"{key}"] = item }), new JsonObject()],
            Schema.Enum => [.. parts.Take(1).Select(value => JsonNode.Parse(value.Schema.Kind))],
            Schema.TextEnum => [.. parts.Take(1).Select(value => JsonValue.Create(value.Name))],
            "SByte" or "Byte" or "Int16" or "UInt16" or "Int32" or "UInt32" or "Int64" or "UInt64" or "Int128" or "UInt128" => [number],
            nameof(Half) or nameof(Single) or nameof(Double) when withNulls => [number + 0.5, "NaN"],
            nameof(Half) or nameof(Single) or nameof(Double) or nameof(Decimal) => [number + 0.5],
            nameof(Boolean) => [true],
            nameof(Char) => ["c"],
            nameof(String) or nameof(Uri) => [$"text{number}"],
            nameof(Guid) => [$"00000000-0000-0000-0000-{number:d12}"],
            nameof(DateTime) => [$"20{number:d2}-02-03T04:05:06Z"],
            nameof(DateTimeOffset) => [$"20{number:d2}-02-03T04:05:06-01:00"],
            nameof(DateOnly) => [$"20{number:d2}-02-03"],
            nameof(TimeSpan) or nameof(TimeOnly) => [$"04:05:{number % 60:d2}"],
            _ => [],
        };
        return withNulls || part.IsNullable ? [.. values, null] : values;

        List<JsonNode?> Inner(Index place) => nesting < MaxNesting ? Of(parts[place], withNulls, number, nesting + 1) : [];
    }
}
