using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Actors.Contracts;

/// <summary>Writes <see cref="Backups.KeptContract.Defaults"/>. Unlike an example, it also has the defaults that code computes.</summary>
internal static class ContractDefaults
{
    /// <summary>So much fits a row of the metadata group beside the largest schema.</summary>
    private const int MaxBytes = 4 << 10;

    public static string Of(Contract contract)
    {
        var agreed =
            from owner in contract.Root.Schema.Within()
            from member in owner.Parts
            where member.Property is not null
            group DefaultOf(member.Property!, contract.Reader!.ReadWithout(owner, member)) by member.Name into ofName
            where ofName.All(json => json is not null && json == ofName.First())
            select $"{JsonSerializer.Serialize(ofName.Key)}:{ofName.First()}";
        var bytes = 0;
        return $"{{{string.Join(',', agreed.TakeWhile(member => (bytes += Encoding.UTF8.GetByteCount(member) + 1) < MaxBytes))}}}";
    }

    private static JsonSerializerOptions OptionsOf(JsonPropertyInfo member) =>
        member.CustomConverter is { } converter ? new(member.Options) { Converters = { converter } } : member.Options;

    /// <summary>Null when it is not known. A class that refuses all examples still shows the defaults of its parameters.</summary>
    private static string? DefaultOf(JsonPropertyInfo member, Reading? absent)
    {
        if (absent?.Json is JsonObject json && json.ContainsKey(member.Name))
            return ExampleValues.TextOf(json[member.Name]);
        if (member is not { AssociatedParameter: { HasDefaultValue: true } parameter })
            return null;
        try
        {
            return JsonSerializer.Serialize(parameter.DefaultValue, member.PropertyType, OptionsOf(member));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }
}
