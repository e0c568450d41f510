using Actors.Replication.Operations;

namespace Actors.Replication;

/// <summary>After a restore or a loss, revisions continue at the microseconds since 1970, above all that clients may have seen.</summary>
internal static class RevisionJumps
{
    /// <summary>Each jump is at least so long. So it changes <see cref="FloorOf"/>.</summary>
    public const long Shortest = 1_000_000;

    private const long LowestAfterJump = 1_000_000_000_000_000;

    // Log time may be behind an earlier jump, because it leaves out the time in which the group was down.
    private const long ShortestAfterLoss = 1_000_000_000;

    public static long AfterRestore(long saved, DateTimeOffset now) => Math.Max(GroupOperations.RevisionAt(now), saved + Shortest);

    public static long AfterLoss(ApplyContext context) =>
        Math.Max(GroupOperations.RevisionAt(context.Timestamp), context.Index + ShortestAfterLoss);

    /// <summary>A number above all revisions before the last jump; 0 without a jump. It seldom changes between jumps.</summary>
    public static long FloorOf(long revision) => revision < LowestAfterJump ? 0 : revision - (revision % Shortest);
}
