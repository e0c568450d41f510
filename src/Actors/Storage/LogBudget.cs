namespace Actors.Storage;

/// <summary>The bytes of log that the shards of one node keep together.</summary>
/// <remarks>
/// An entry that outlives the 512 MiB of the write-ahead log is copied to the tables, which slows all writes down. The state and the
/// changes for watches pass through that log too, so the entries get only a part of it.
/// </remarks>
internal static class LogBudget
{
    public const long Bytes = 192 << 20;

    /// <summary>With a shorter log, a member that lags for a moment would need the whole state.</summary>
    public const long LeastShare = 4 << 20;

    public static long ShareOf(int groups, long bytes = Bytes) => Math.Max(LeastShare, bytes / Math.Max(1, groups));
}
