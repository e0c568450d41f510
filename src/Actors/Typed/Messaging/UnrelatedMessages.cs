using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Actors.Typed.Messaging;

/// <summary>JSON reads any object as any class, with default values. This finds a message that was read in that way.</summary>
internal static class UnrelatedMessages
{
    /// <summary>True when the message has members, and the type that it was read as knows none of them.</summary>
    public static bool IsUnrelated(ReadOnlySpan<byte> message, Type declared, object read, JsonSerializerOptions options)
    {
        var contract = options.GetTypeInfo(Nullable.GetUnderlyingType(declared) ?? declared);
        if (contract.Kind is JsonTypeInfoKind.Union && contract.UnionDeconstructor!(read) is ({ } ofCase, { } held))
            return IsUnrelated(message, ofCase, held, options);
        if (contract.Kind is not JsonTypeInfoKind.Object)
            return false;       // a converter or a collection decides by itself what it reads
        var discriminator = contract.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        var target = discriminator is null ? contract : options.GetTypeInfo(read.GetType());
        if (target.Kind is not JsonTypeInfoKind.Object || target.Properties.Any(property => property.IsExtensionData))
            return false;

        var known = target.Properties.Where(property => property.Get is not null || property.Set is not null)
            .Select(property => property.Name)
            .ToHashSet(options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal);
        var reader = new Utf8JsonReader(message, new JsonReaderOptions
        {
            MaxDepth = options.MaxDepth,
            AllowTrailingCommas = true,
            CommentHandling = JsonCommentHandling.Skip,
        });
        var hasMembers = false;
        reader.Read();
        while (reader.Read() && reader.TokenType is JsonTokenType.PropertyName)
        {
            var name = reader.GetString()!;
            if (known.Contains(name))
                return false;

            // A target that expects members and no name of a type would get only default values from such a name.
            var isMetadata = name == discriminator || name is "$id" || (name is "$type" && known.Count == 0);
            hasMembers |= !isMetadata;
            reader.Skip();
        }

        return hasMembers;
    }
}
