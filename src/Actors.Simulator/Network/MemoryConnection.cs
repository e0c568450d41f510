using System.IO.Hashing;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace Actors.Simulator;

/// <summary>One end of a connection in a <see cref="MemoryNetwork"/>.</summary>
internal sealed class MemoryConnection(MemoryNetwork network, Endpoint at, Address local, Address remote) : AssociationHandle(local, remote)
{
    private static readonly TimeSpan Retransmission = TimeSpan.FromMilliseconds(200);

    private readonly Queue<IHandleEvent> _arriving = [];
    private bool _isDelivering;
    private bool _isClosed;

    public Endpoint At => at;

    public MemoryConnection Peer { get; set; } = null!;

    public override bool Write(ByteString payload)
    {
        lock (network.Lock)
        {
            if (!_isClosed)
                Peer.Arrive(new InboundPayload(payload));
            Machine.Current?.Observe("sends a frame", XxHash3.HashToUInt64(payload.Span));
            return !_isClosed;
        }
    }

    [Obsolete("Only Akka.Remote calls it.")]
    public override void Disassociate() => Close(losesSentFrames: false);

    public void Close(bool losesSentFrames)
    {
        lock (network.Lock)
        {
            if (!network.Open.Remove(this))
                return;
            _isClosed = true;
            if (losesSentFrames)
                Peer._arriving.Clear();
            Peer.Arrive(new Disassociated(DisassociateInfo.Unknown));
        }
    }

    private void Arrive(IHandleEvent news)
    {
        if (_isClosed)
            return;
        _arriving.Enqueue(news);
        if (!_isDelivering)
            DeliverAfter(network.DrawDelay());
    }

    private void DeliverAfter(TimeSpan delay)
    {
        _isDelivering = true;
        at.Process.Post(() => _ = DeliverAsync(), delay);
    }

    private async Task DeliverAsync()
    {
        var reader = await ReadHandlerSource.Task.ConfigureAwait(ReadHandlerSource.Task.IsCompleted
            ? ConfigureAwaitOptions.None
            : ConfigureAwaitOptions.ForceYielding);     // an actor completes that task, and must not do the reading
        while (TakeNext() is { } news)
        {
            if (news is Disassociated)
                Close(losesSentFrames: false);
            reader.Notify(news);
        }
    }

    private IHandleEvent? TakeNext()
    {
        lock (network.Lock)
        {
            _isDelivering = !_isClosed && _arriving.Count > 0;
            if (!_isDelivering)
                return null;
            if (network.Connects(Peer.At.Address, at.Address))
                return _arriving.Dequeue();
            DeliverAfter(Retransmission);
            return null;
        }
    }
}
