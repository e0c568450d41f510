using System.Globalization;
using Actors.Calls;
using Actors.Persistence.IndexStore;
using Actors.ThinClients;
using Actors.Wire;

namespace Actors.Indexes;

/// <summary>Reads an index through the gateways. They get ranges of bytes, and answer with bytes.</summary>
internal sealed class GatewayIndex(GatewayRouter router, IndexLayout layout, TimeSpan timeout) : IndexSource
{
    /// <summary>A gateway answers a watch after so long, also without a change.</summary>
    private static readonly TimeSpan LongPoll = TimeSpan.FromSeconds(5);

    private readonly GatewayRef _gateways = new(router, new GatewayTarget(layout.Signature, TargetKind.Index));
    private uint _calls;

    /// <summary>The gateway's end of both calls.</summary>
    public static async Task<byte[]?> ServeAsync(IndexSource source, CallFrame request, CancellationToken stop)
    {
        var reader = new ByteReader(request.Payload);
        var read = IndexRead.Read(ref reader);
        if (!Enum.IsDefined(read.Kind) || read.Limit > IndexLimits.PageRows)
            throw new MalformedException("the query of an index has an unknown kind, or too many rows");
        if (request.Kind is FrameKind.Query)
        {
            var answer = new ByteWriter();
            (await source.ReadAsync(read, stop).ConfigureAwait(false)).Write(answer);
            return answer.ToArray();
        }

        using var poll = CancellationTokenSource.CreateLinkedTokenSource(stop);
        poll.CancelAfter(LongPoll);
        var change = source.Live.WatchAsync(read, poll.Token).AnyAsync(page => page.Hash != request.Sequence, CancellationToken.None);
        await ((Task)change.AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);      // the client's next read gets a failure
        return null;
    }

    public override async Task<IndexAnswer> ReadAsync(IndexRead read, CancellationToken cancellation)
    {
        var frame = FrameOf(FrameKind.Query, read);
        return IndexAnswer.Decode(await _gateways.CallAsync<byte[]>(frame, timeout, cancellation, repeats: true).ConfigureAwait(false));
    }

    public override async Task WhenChangedAsync(IndexRead read, Task<LivePage> page, CancellationToken cancellation)
    {
        var frame = FrameOf(FrameKind.Watch, read);
        frame.Sequence = (await page.ConfigureAwait(false)).Hash;
        await _gateways.CallAsync<object>(frame, LongPoll + TimeSpan.FromSeconds(1), cancellation).ConfigureAwait(false);
    }

    // Calls with one entity keep their order, and so their gateway. Queries need neither.
    private CallFrame FrameOf(FrameKind kind, IndexRead read)
    {
        var payload = new ByteWriter();
        read.Write(payload);
        var lane = Interlocked.Increment(ref _calls).ToString(CultureInfo.InvariantCulture);
        return new CallFrame { Kind = kind, Entity = lane, Payload = payload.Memory };
    }
}
