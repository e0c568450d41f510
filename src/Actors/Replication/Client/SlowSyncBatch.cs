namespace Actors.Replication.Client;

/// <summary>How many writes are worth a message of their own while the group's syncs are slow.</summary>
/// <remarks>
/// A write that waits for an earlier one's answer misses a sync, so a few writes all leave at once. Many travel in two halves,
/// as on a quick disk, because the processor time of more messages would cost more than the wait.
/// </remarks>
internal static class SlowSyncBatch
{
    private const int FewWrites = 8;

    public static int For(int writesUnderWay) => Math.Max(1, (writesUnderWay - FewWrites) / 2);
}
