using Actors.Typed;
using Akka.Persistence.Query;

namespace Actors.Persistence.Projections;

/// <summary>The code of an <see cref="AtLeastOnceProjection"/>. The offset is stored after the events are handled.</summary>
internal sealed class HandlerTarget(
    OffsetsInGroup offsets,
    Func<EventEnvelope, CancellationToken, Task> handle,
    Func<CancellationToken, Task> clear,
    Func<Exception, bool> isTransient) : IProjectionTarget
{
    public Task<string> OpenAsync(SliceFence fence, CancellationToken stop) => offsets.OpenAsync(fence);

    public Task<string> ReadOffsetAsync(string projection, int slice, CancellationToken stop) => offsets.ReadAsync(projection, slice);

    public async Task<int> CommitAsync(SliceFence fence, IReadOnlyList<PendingEvent> events, CancellationToken stop)
    {
        var count = 0;
        try
        {
            for (; count < events.Count; count++)
            {
                stop.ThrowIfCancellationRequested();
                CallerContext.Parse(events[count].Context).MakeCurrent();
                foreach (var envelope in events[count].Envelopes)
                    await handle(envelope, stop).ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            if (count == 0 && isTransient(e))
                throw;

            // The events before a failing one are committed, so that they are not repeated with it.
            if (count == 0)
                throw new EventFailedException(e) { IsOfFirst = true };
        }

        await offsets.CommitAsync(fence, events[count - 1].OffsetText, []).ConfigureAwait(false);
        return count;
    }

    public Task CommitOffsetAsync(SliceFence fence, string offset, CancellationToken stop) => offsets.CommitAsync(fence, offset, []);

    public Task RewindAsync(SliceFence fence) => offsets.RewindAsync(fence);

    public async Task ClearAsync(SliceFence fence, CancellationToken stop)
    {
        await RewindAsync(fence).ConfigureAwait(false);
        await clear(stop).ConfigureAwait(false);
    }
}
