using Actors.Replication.KeyValue;

namespace Actors.Replication;

/// <summary>One page of <see cref="IKeyspace.ListShardKeysAsync"/>.</summary>
/// <param name="RawKeys">The shard keys as bytes.</param>
/// <param name="ContinueWith">Where the next page begins; null after the last one. It may contain a shard key.</param>
public sealed record ShardKeyPage(IReadOnlyList<ReadOnlyMemory<byte>> RawKeys, string? ContinueWith)
{
    /// <summary>The shard keys as text. Bytes that are not UTF-8 become replacement characters.</summary>
    public IReadOnlyList<string> Keys => [.. RawKeys.Select(KeyValueText.ToText)];
}
