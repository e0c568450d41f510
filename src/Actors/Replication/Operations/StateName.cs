namespace Actors.Replication.Operations;

/// <summary>Says what a group's state holds. Its text is in backup files, so it keeps its form.</summary>
/// <param name="Machine">The name of the state machine.</param>
/// <param name="Range">See <see cref="IShardMachine.RangeIn"/>; null for a group that is no shard.</param>
internal readonly record struct StateName(string Machine, string? Range)
{
    private const string ShardPrefix = "shard of ";
    private const string Separator = ": ";

    public static StateName Parse(string text)
    {
        var end = text.LastIndexOf(Separator, StringComparison.Ordinal);
        return end >= 0 && text.StartsWith(ShardPrefix, StringComparison.Ordinal)
            ? new StateName(text[ShardPrefix.Length..end], text[(end + Separator.Length)..])
            : new StateName(text, null);
    }

    public override string ToString() => Range is null ? Machine : ShardPrefix + Machine + Separator + Range;
}
