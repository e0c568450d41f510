using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Sharding;

/// <summary>A split or merge is answered when the map has decided. Its two shards learn their new ranges a moment later.</summary>
internal static class RangeDecision
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits while <paramref name="shard"/> expects a decision. The wait is limited, because the map may be lost.</summary>
    public static async Task AwaitAsync(IReplicatedGroup shard, TimeProvider time, CancellationToken cancellation)
    {
        var start = time.GetTimestamp();
        while (time.GetElapsedTime(start) < Limit && await IsExpectedAsync(shard).WaitAsync(cancellation).ConfigureAwait(false))
            await Task.Delay(Pause, time, cancellation).ConfigureAwait(false);
    }

    private static async Task<bool> IsExpectedAsync(IReplicatedGroup shard)
    {
        try
        {
            return (await RangeRead.OwnerAsync(shard, Limit).ConfigureAwait(false)).Owner.Move is { IsClosed: true };
        }
        catch (OperationFailedException)
        {
            return false;       // the caller's next request reports a shard that is down
        }
    }
}
