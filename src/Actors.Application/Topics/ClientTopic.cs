using System.Diagnostics;
using Actors.Calls;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.ThinClients;
using Akka.Actor;

namespace Actors;

/// <summary>A topic on a client. One feed from the nodes serves all listeners of the process.</summary>
internal sealed class ClientTopic : ITopicEnd
{
    private const int MaxMessageBytes = 64 << 10;
    private const int MaxBufferBytes = 64 << 20;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>When all nodes stay behind the cursor for so long, their log has gone back.</summary>
    private static readonly TimeSpan MaxTimeAhead = TimeSpan.FromSeconds(15);

    private readonly TopicBuffer _buffer;
    private readonly GatewayRouter _router;
    private readonly GatewayTarget _target;
    private readonly TimeSpan _timeout;
    private long _cursor = TopicPage.Present;
    private long? _aheadSince;

    public ClientTopic(GatewayRouter router, string name, long bufferBytes, TimeSpan timeout, Jobs jobs)
    {
        _router = router;
        _target = new GatewayTarget(name, TargetKind.Topic);
        _timeout = timeout;
        _buffer = new TopicBuffer(Math.Min(bufferBytes, MaxBufferBytes), ListenerScheduler.OnThreadPool(), jobs.Stopping);
        jobs.Repeat($"fetch the messages of {name}", Pause, FollowAsync);
    }

    public long Present => _buffer.Last;

    // A larger frame would close the connection.
    public Task PublishAsync(ReadOnlyMemory<byte> payload, CancellationToken cancellation)
    {
        if (payload.Length > MaxMessageBytes)
            throw new OperationFailedException(Outcome.TooLarge, $"a message of '{_target.Name}' may have {MaxMessageBytes} bytes");
        var frame = new CallFrame { Kind = FrameKind.Publish, Payload = payload.ToArray() };
        return new GatewayRef(_router, _target).OperateAsync(frame, _timeout, cancellation);
    }

    public IAsyncEnumerable<ReadOnlyMemory<byte>> ListenAsync(long after, CancellationToken stop) =>
        _buffer.ListenAsync(after == ITopicEnd.Unknown ? 0 : after, stop);

    private async Task FollowAsync(CancellationToken stop)
    {
        for (var link = _router.Choose(_target, before: null, stays: false); link is not null;)
        {
            var fetch = new CallFrame { Kind = FrameKind.Fetch, Sequence = _cursor };
            try
            {
                var answer = new GatewayRef(_router, _target, link).CallAsync<byte[]>(fetch, 2 * NodeTopic.FetchWait, stop);
                var page = TopicPage.Decode(await answer.ConfigureAwait(false));
                Take(page);
                var isOfOneNode = _cursor >= TopicPage.FirstOfRuns;
                link = _router.Choose(_target, link, stays: isOfOneNode || page.Payloads.Count > 0);
            }
            catch (Exception e) when (e is EntityFailedException or AskTimeoutException)
            {
                return;
            }
        }
    }

    private void Take(TopicPage page)
    {
        var isAhead = page.Payloads.Count == 0 && page.Cursor < _cursor;
        _aheadSince = isAhead ? _aheadSince ?? Stopwatch.GetTimestamp() : null;
        if (_aheadSince is { } since && Stopwatch.GetElapsedTime(since) < MaxTimeAhead)
            return;

        // A listener from before the first contact may have missed messages, unless the topic has never had one.
        if (isAhead || (_cursor == TopicPage.Present && page.Cursor > 0))
            _buffer.Add(_buffer.Last + 1, payload: default);
        foreach (var payload in page.Payloads)
            _buffer.Add(_buffer.Last + 1, payload);
        _cursor = page.Cursor;
    }
}
