using Actors.Wire;
using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace Actors.Calls;

/// <summary>Reads one connection that a member has opened for its frames.</summary>
internal sealed class CallListener(AssociationHandle handle, CallInlet inlet, ILoggingAdapter log) : IHandleEventListener, IDisposable
{
    private volatile CallPeer? _peer;
    private CancellationTokenRegistration _removal;
    private long _answerAt;

    /// <summary>Closes the connection, unless the greeting is that of a member.</summary>
    public CallListener Greet(ByteString first, CallPeers peers)
    {
        try
        {
            var greeting = CallFrame.Read(first.Memory[CallConnection.Title.Length..]);
            _peer = ActorPath.TryParseAddress(greeting.Sender, out var address) ? peers.Find(address, greeting.NodeUid) : null;
        }
        catch (MalformedException e)
        {
            Warn(e);
        }

        if (_peer is not { } peer)
        {
            Dispose();
            return this;
        }

        peer.Incoming?.Dispose();
        peer.Incoming = this;
        _removal = peer.Gone.UnsafeRegister(_ => Dispose(), state: null);
        Answer();
        return this;
    }

    public void Notify(IHandleEvent ev)
    {
        if (_peer is not { } peer || ev is not InboundPayload inbound)
        {
            Dispose();
            return;
        }

        try
        {
            // A ping may wait behind a long queue.
            var frame = CallFrame.Read(inbound.Payload.Memory);
            if (frame.Kind is FrameKind.Ping || Environment.TickCount64 >= _answerAt)
                Answer();
            inlet.Receive(peer, frame);
        }
        catch (MalformedException e)
        {
            Warn(e);
            Dispose();
        }
    }

    public void Dispose()
    {
        _peer = null;
        _removal.Unregister();
        handle.Disassociate("the connection for calls has ended", NoLogger.Instance);
    }

    private void Warn(MalformedException cause) =>
        log.Warning("closed the connection for calls from {0}: {1}", handle.RemoteAddress.Host, cause.Message);

    private void Answer()
    {
        _answerAt = Environment.TickCount64 + (long)CallConnection.PingInterval.TotalMilliseconds;
        handle.Write(CallConnection.Ping);
    }
}
