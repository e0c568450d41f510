using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Actors.Wire;
using Akka.Persistence.Query;

namespace Actors.Persistence.Projections;

/// <summary>A typed state machine. One entry of its log has the commands of a batch and their offset.</summary>
internal sealed class MachineTarget(OffsetsInGroup offsets, Func<EventEnvelope, byte[]?> commandOf) : IProjectionTarget
{
    private const int MaxBatchBytes = 64 << 10;

    public Task<string> OpenAsync(SliceFence fence, CancellationToken stop) => offsets.OpenAsync(fence);

    public Task<string> ReadOffsetAsync(string projection, int slice, CancellationToken stop) => offsets.ReadAsync(projection, slice);

    public async Task<int> CommitAsync(SliceFence fence, IReadOnlyList<PendingEvent> events, CancellationToken stop)
    {
        var (commands, count) = Encode(events);
        var step = events[0].IsReplay ? ProjectStep.Replay : ProjectStep.Commit;
        try
        {
            await offsets.CommitAsync(fence, events[count - 1].OffsetText, commands.Written, step).ConfigureAwait(false);
            return count;
        }
        catch (OperationFailedException e) when (e.Outcome.IsPermanentFailure())
        {
            throw new EventFailedException(e);
        }
    }

    public async Task ClearAsync(SliceFence fence, CancellationToken stop)
    {
        await offsets.RewindAsync(fence).ConfigureAwait(false);
        await offsets.ClearCollectionsAsync(fence, stop).ConfigureAwait(false);
    }

    /// <summary>The commands of as many events as fit into an entry. Either all of them are replayed, or none is.</summary>
    private (ByteWriter Commands, int Count) Encode(IReadOnlyList<PendingEvent> events)
    {
        var (commands, count) = (new ByteWriter(), 0);
        try
        {
            for (; count < events.Count && events[count].IsReplay == events[0].IsReplay; count++)
            {
                var before = commands.Length;
                foreach (var envelope in events[count].Envelopes)
                {
                    if (commandOf(envelope) is { } command)
                        commands.Block(command);
                }

                if (count > 0 && commands.Length > MaxBatchBytes)
                {
                    commands.Truncate(before);
                    break;
                }
            }

            return (commands, count);
        }
        catch (Exception e)
        {
            throw new EventFailedException(e);
        }
    }
}
