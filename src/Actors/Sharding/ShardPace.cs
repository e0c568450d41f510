namespace Actors.Sharding;

/// <summary>How fast a keyspace is balanced and reshaped. A simulation has only seconds, so it uses a faster pace.</summary>
internal sealed record ShardPace
{
    public static ShardPace Default { get; } = new();

    /// <summary>The pause between two looks at all shards. That of the first keyspace counts for all.</summary>
    public TimeSpan Balance { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The pause between two looks for hand-overs in this node's map.</summary>
    public TimeSpan HandOver { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>A shard is split after it has been busy for this long.</summary>
    public TimeSpan SplitAfter { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Two shards are merged after they have been small and idle for this long.</summary>
    public TimeSpan MergeAfter { get; init; } = TimeSpan.FromHours(1);

    /// <summary>A split or merge that was tried is not proposed again for this long.</summary>
    public TimeSpan RetryAfter { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The size of the chunks that a hand-over copies.</summary>
    public int ChunkBytes { get; init; } = RangeChunk.LongestBytes;
}
