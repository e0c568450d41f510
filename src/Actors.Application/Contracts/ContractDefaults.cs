using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Actors.Contracts;

/// <summary>Writes <see cref="Backups.KeptContract.Defaults"/>.</summary>
internal static class ContractDefaults
{
    /// <summary>So much fits a row of the metadata group beside the largest schema.</summary>
    private const int MaxBytes = 4 << 10;

    public static string Of(Schema root)
    {
        var agreed =
            from schema in Within(root)
            let members = schema.Parts.Select(part => part.Property).OfType<JsonPropertyInfo>().ToList()
            let blank = members is [var first, ..] ? BlankOf(schema.Type!, first.Options) : null
            from member in members
            group DefaultOf(member, blank) by member.Name into ofName
            where ofName.All(json => json is not null && json == ofName.First())
            select $"{JsonSerializer.Serialize(ofName.Key)}:{ofName.First()}";
        var bytes = 0;
        return $"{{{string.Join(',', agreed.TakeWhile(member => (bytes += Encoding.UTF8.GetByteCount(member) + 1) < MaxBytes))}}}";
    }

    private static List<Schema> Within(Schema root)
    {
        List<Schema> schemas = [root];
        HashSet<Schema> seen = [root];
        for (var next = 0; next < schemas.Count; next++)
            schemas.AddRange([.. schemas[next].Parts.Select(part => part.Schema).Where(seen.Add)]);
        return schemas;
    }

    /// <summary>What JSON reads from an object without members. Null when the type refuses that.</summary>
    private static object? BlankOf(Type type, JsonSerializerOptions options)
    {
        try
        {
            return JsonSerializer.Deserialize("{}"u8, type, options);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    private static JsonSerializerOptions OptionsOf(JsonPropertyInfo member) =>
        member.CustomConverter is { } converter ? new(member.Options) { Converters = { converter } } : member.Options;

    /// <summary>Null when it is not known.</summary>
    private static string? DefaultOf(JsonPropertyInfo member, object? blank)
    {
        if (blank is null && member.AssociatedParameter is not { HasDefaultValue: true })
            return null;
        try
        {
            var value = blank is null ? member.AssociatedParameter!.DefaultValue : member.Get!(blank);
            return JsonSerializer.Serialize(value, member.PropertyType, OptionsOf(member));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }
}
