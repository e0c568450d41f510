using System.Text.Json.Serialization;
using System.Text.Unicode;
using Actors.Replication.KeyValue;
using Actors.Typed;

namespace Actors.Hosting.Http;

internal sealed record ShardKeyList(IReadOnlyList<ShardKeyEntry> Keys, string? ContinueWith);

internal sealed record CollectionList(IReadOnlyList<CollectionEntry> Collections, string? ContinueWith);

internal sealed record ItemList(IReadOnlyList<ItemEntry> Items, string? ContinueWith);

internal sealed record WaitingList(IReadOnlyList<WaitingEntry> Items, string? ContinueWith);

/// <summary>Bytes for a pair of members, as in <see cref="TextOrBase64"/>. Exactly one of the two is not null.</summary>
internal readonly record struct ShownBytes(ReadOnlyMemory<byte> Bytes)
{
    public string? Text => Utf8.IsValid(Bytes.Span) ? Bytes.ToText() : null;

    public string? Base64 => Utf8.IsValid(Bytes.Span) ? null : Convert.ToBase64String(Bytes.Span);
}

internal sealed class ShardKeyEntry(ShownBytes key)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Key => key.Text;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KeyBase64 => key.Base64;
}

/// <summary>See <see cref="CollectionInfo"/>.</summary>
internal sealed record CollectionEntry(string Kind, string Name, long Count)
{
    /// <summary>The count for parsers that round large numbers. A counter has 64 bits.</summary>
    public string CountText => Count.ToString(System.Globalization.CultureInfo.InvariantCulture);
}

/// <summary>See <see cref="CollectionItem"/>.</summary>
internal sealed class ItemEntry(CollectionItem item)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Key => new ShownBytes(item.Key).Text;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KeyBase64 => new ShownBytes(item.Key).Base64;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Value => new ShownBytes(item.Value).Text;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ValueBase64 => new ShownBytes(item.Value).Base64;

    public int Size => item.Size;

    public bool IsCut => item.Size > item.Key.Length + item.Value.Length;
}

/// <summary>See <see cref="WaitingItem"/>.</summary>
internal sealed class WaitingEntry(WaitingItem item)
{
    public string List => item.List.ToString().ToLowerInvariant();

    public DateTimeOffset? Time => item.Time;

    public string Text => item.Text;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Command => new ShownBytes(item.Command).Text;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? CommandBase64 => new ShownBytes(item.Command).Base64;
}
