using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using Akka.Event;

namespace Actors.Contracts;

/// <summary>Warns once for each name whose stored JSON has an unknown member, and lacks a needed one.</summary>
/// <remarks>That is a rename from before the first recorded contract, which no comparison can find.</remarks>
internal sealed class MisreadWatch(IEnumerable<Contract> contracts, ILoggingAdapter log)
{
    private readonly ConcurrentDictionary<string, Schema> _watched = new(
        from contract in contracts
        where contract is { IsReplayed: false, Site.IsMeant: false } && contract.Name == SchemaText.Escape(contract.Site.Name)
        select KeyValuePair.Create(contract.Site.Name, contract.Root.Schema));

    public void Check(string name, ReadOnlyMemory<byte> json)
    {
        if (!_watched.TryGetValue(name, out var schema) || Parse(json) is not { } document)
            return;
        using (document)
        {
            if (Find(document.RootElement, schema) is { } line && _watched.TryRemove(name, out _))
                log.Warning("the stored JSON of '{0}' {1}", name, line);
        }
    }

    // The serializer reports what is no JSON.
    private static JsonDocument? Parse(ReadOnlyMemory<byte> json)
    {
        try
        {
            return JsonDocument.Parse(json);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string? Find(JsonElement value, Schema schema) => (value.ValueKind, schema.Kind) switch
    {
        (JsonValueKind.Object, Schema.Object) => FindInObject(value, SubtypeOf(value, schema) ?? schema),
        (JsonValueKind.Array, Schema.List or Schema.Set) => FindInItems(value.EnumerateArray(), schema),
        (JsonValueKind.Object, Schema.Map) => FindInItems(value.EnumerateObject().Select(entry => entry.Value), schema),
        _ => null,
    };

    // The items of one value were written by one release.
    private static string? FindInItems(IEnumerable<JsonElement> items, Schema collection) =>
        Find(items.FirstOrDefault(), collection.Parts.Find(part => part.Name is "item")!.Schema);

    /// <summary>Null when the JSON names no subtype of this schema.</summary>
    public static Schema? SubtypeOf(JsonElement value, Schema schema) =>
        schema.Parts is [.., { Schema.Kind: Schema.Subtypes } subtypes] && value.TryGetProperty(subtypes.Name, out var discriminator)
            ? subtypes.Schema.Parts.Find(part => part.Name == discriminator.ToString())?.Schema
            : null;

    private static string? FindInObject(JsonElement value, Schema schema)
    {
        foreach (var part in schema.Parts)
        {
            var line = value.TryGetProperty(part.Name, out var member) ? Find(member, part.Schema) : WhyMissing(value, schema, part);
            if (line is not null)
                return line;
        }

        return null;
    }

    private static string? WhyMissing(JsonElement value, Schema schema, SchemaPart missing)
    {
        if (missing.Property is not { ShouldSerialize: null, AssociatedParameter: null or { HasDefaultValue: false } } property)
            return null;
        if (property.Options.DefaultIgnoreCondition is not JsonIgnoreCondition.Never)
            return null;
        var known = property.Options.GetTypeInfo(schema.Type!).Properties.Select(each => each.Name);
        var unknown = value.EnumerateObject().Select(member => member.Name).Except(known)
            .FirstOrDefault(name => name is not ['$', ..] && !new ChangeSite(schema.Type!, name).IsMeant);
        return unknown is null ? null : $"has {unknown}, which {schema.Type!.Name} ignores, and lacks {missing.Name}, which gets its "
            + $"default: if the member was renamed, write [JsonPropertyName(\"{unknown}\")] before it";
    }
}
