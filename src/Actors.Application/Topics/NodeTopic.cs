using System.Runtime.CompilerServices;
using Actors.Broadcast;
using Actors.Hosting;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors;

/// <summary>A topic on a node. It keeps the latest messages for clients, which may come from another node.</summary>
internal sealed class NodeTopic : ITopicEnd
{
    /// <summary>A client then asks the next node, because this one may be cut off from the others.</summary>
    public static readonly TimeSpan FetchWait = TimeSpan.FromSeconds(2);

    private readonly TopicBuffer _buffer;
    private readonly Task<long> _caughtUpAt;
    private readonly IBroadcastGroup _group;
    private readonly TimeSpan _timeout;

    /// <param name="expired">See <see cref="TopicBuffer.Expired"/>.</param>
    public NodeTopic(IBroadcastGroup group, long bufferBytes, TimeSpan timeout, Jobs jobs, Func<long> expired)
    {
        _group = group;
        _timeout = timeout;
        _buffer = new TopicBuffer(bufferBytes, ListenerScheduler.OnThreadPool(), jobs.Stopping) { Expired = expired };
        _caughtUpAt = FindEndAsync();
        jobs.Start($"keep the messages of {group.Settings.Id}", KeepAsync);
    }

    /// <summary>This process publishes and hears nothing before it opens.</summary>
    public required ContractGate Gate { get; init; }

    public long Present => _caughtUpAt.IsCompletedSuccessfully ? Math.Max(_caughtUpAt.Result, _buffer.Last) : ITopicEnd.Unknown;

    public async Task PublishAsync(ReadOnlyMemory<byte> payload, CancellationToken cancellation)
    {
        await Gate.Opened.WaitAsync(_timeout, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        if (!Gate.IsOpen)
            throw new OperationFailedException(Outcome.Unavailable, $"'{_group.Settings.Id}': {Gate.WhyWaits}");
        try
        {
            (await _group.TryBroadcastAsync(payload).WaitAsync(_timeout, cancellation).ConfigureAwait(false)).EnsureSuccess();
        }
        catch (TimeoutException)
        {
            throw new OperationFailedException(Outcome.Unknown, $"'{_group.Settings.Id}' has no quorum, and may deliver the message later");
        }
    }

    // A starting member cannot tell old messages from those that came while it caught up.
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ListenAsync(long after, [EnumeratorCancellation] CancellationToken stop)
    {
        await Task.WhenAll(_caughtUpAt, Gate.Opened).WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (stop.IsCancellationRequested)
            yield break;
        var caughtUpAt = await _caughtUpAt.ConfigureAwait(false);
        if (after == ITopicEnd.Unknown && caughtUpAt > 0)
            yield return default;
        await foreach (var payload in _buffer.ListenAsync(Math.Max(after, caughtUpAt), stop).ConfigureAwait(false))
            yield return payload;
    }

    public async Task<TopicPage> FetchAsync(long after)
    {
        if (after == TopicPage.Present)
            return new TopicPage(Math.Max(await _caughtUpAt.ConfigureAwait(false), _buffer.Last), []);
        await _buffer.NewsAsync(after).WaitAsync(FetchWait).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _buffer.Read(after);
    }

    private static ReadOnlyMemory<byte> PayloadOf(Delivered delivered) => delivered.Missed > 0 ? default : delivered.Payload;

    // A member refuses an impossible position when it has caught up, and names its last one.
    private async Task<long> FindEndAsync()
    {
        try
        {
            return await _group.ListenAsync(after: -1).LongCountAsync().ConfigureAwait(false);
        }
        catch (NotKeptException refusal)
        {
            return refusal.Last;
        }
    }

    private async Task KeepAsync(CancellationToken stop)
    {
        await foreach (var delivered in _group.SubscribeAsync(BroadcastCursor.Start, stop).ConfigureAwait(false))
        {
            var start = TopicPage.StartOf(delivered.Cursor.Run);
            _buffer.Add(start + delivered.Position, PayloadOf(delivered), start);
        }
    }
}
