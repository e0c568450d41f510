using Actors.Hosting.Connections;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace Actors.Calls;

/// <summary>A connection that this process has opened for its frames. The other side writes only signs of life.</summary>
internal sealed class CallConnection : IHandleEventListener, IDisposable
{
    public static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(1);

    public static readonly ByteString Ping = ByteString.CopyFrom(new CallFrame { Kind = FrameKind.Ping }.Encode().Written);

    /// <summary>An unused connection gets a ping after so many intervals, so that no firewall forgets it.</summary>
    private const int IdleIntervals = 15;

    private const int LateTurns = 4;

    private readonly AssociationHandle _handle;
    private readonly PeriodicTimer _timer = new(PingInterval);
    private readonly TaskCompletionSource<bool> _accepted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _hasWritten;
    private int _silentIntervals;

    public CallConnection(AssociationHandle handle, CallNode node)
    {
        _handle = handle;
        (handle as StreamAssociation)?.LateTurns = LateTurns;
        handle.ReadHandlerSource.SetResult(this);
        var greeting = new CallFrame { Sender = $"{node.Self.Address}", NodeUid = node.Self.Uid };
        handle.Write(ByteString.CopyFrom([.. Title, .. greeting.Encode().Written]));
    }

    /// <summary>Begins the first frame. No frame of Akka.Remote begins like this.</summary>
    public static ReadOnlySpan<byte> Title => "actors calls 1\n"u8;

    /// <summary>False when the other side has closed the connection after the greeting.</summary>
    public Task<bool> Accepted => _accepted.Task;

    public long WaitingBytes => (_handle as StreamAssociation)?.WaitingBytes ?? 0;

    /// <summary>False when the connection is closed. The transport writes all waiting frames together, on the thread pool.</summary>
    public bool Write(CallFrame frame)
    {
        _hasWritten = true;
        return StreamAssociation.Enqueue(_handle, UnsafeByteOperations.UnsafeWrap(frame.Encode().Memory));
    }

    /// <summary>Returns when the connection has ended, or is silent for too long. A pause of this process does not count.</summary>
    public async Task WatchAsync(TimeSpan silenceLimit, CancellationToken stop)
    {
        for (var tick = 1L; await _timer.WaitForNextTickAsync(stop).ConfigureAwait(false); tick++)
        {
            var needsAnswer = _hasWritten || _silentIntervals > 0 || tick % IdleIntervals == 0;
            if (!needsAnswer)
                continue;
            if ((Interlocked.Increment(ref _silentIntervals) - 1) * PingInterval >= silenceLimit)
                return;
            _hasWritten = false;
            _handle.Write(Ping);
        }
    }

    public void Notify(IHandleEvent ev)
    {
        _accepted.TrySetResult(ev is InboundPayload);
        if (ev is InboundPayload)
            Volatile.Write(ref _silentIntervals, 0);
        else
            Dispose();
    }

    public void Dispose()
    {
        _timer.Dispose();
        _handle.Disassociate("the connection for calls has ended", NoLogger.Instance);
    }
}
