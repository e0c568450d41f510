using System.Collections.Concurrent;
using Actors.Persistence;
using Actors.Persistence.Failover;
using Actors.Wire;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;

namespace Actors.Calls;

/// <summary>Gives the frames of other processes to the regions and the calls of this one. As an actor, it gets the detours.</summary>
internal sealed class CallInlet(CallNode node, CallPeers peers, IReadOnlyDictionary<string, RegionShortcut> shortcuts) : MinimalActorRef
{
    private readonly ConcurrentDictionary<string, IActorRef> _regions = [];

    public override ActorPath Path { get; } = CallNode.DetoursAt(node.System.Provider.RootPath.Address);

    public override IActorRefProvider Provider => node.System.Provider;

    public void Receive(CallPeer from, CallFrame frame)
    {
        switch (frame.Kind)
        {
            case FrameKind.Request:
                OnRequest(from, frame);
                break;
            case FrameKind.Reply or FrameKind.Refusal:
                from.Route.Grant(frame.Credit);
                OnReply(frame);
                break;
            case FrameKind.Barrier:
                lock (from.Receiving)
                    from.LastSequence = Math.Max(from.LastSequence, frame.Sequence);
                from.Route.SendAnswer(new CallFrame { Kind = FrameKind.BarrierPassed, Sequence = frame.Sequence, Call = frame.Call });
                break;
            case FrameKind.BarrierPassed when frame.Call == node.Self.Uid:
                from.Route.OnBarrierPassed(frame.Sequence);
                break;
        }
    }

    // It runs in the reader of Akka.Remote, so a detour keeps its place among the plain messages.
    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is not byte[] bytes || sender?.Path.Address is not { HasGlobalScope: true } from)
            return;
        try
        {
            var frame = CallFrame.Read(bytes);
            Receive(peers.Find(from, frame.NodeUid) ?? peers.Stranger(from), frame);
        }
        catch (MalformedException e)
        {
            node.Log.Warning("a frame from {0} is dropped: {1}", from, e.Message);
        }
    }

    private void OnReply(CallFrame frame)
    {
        var reply = node.Payloads.ReadAnswer(frame);
        if (node.Table.Find(frame.Call, frame.IsForwarded) is { } call)
        {
            call.Ticket?.OnAnswer(frame.ReplyBytes);
            call.Tell(reply, ActorRefs.NoSender);
        }
        else if (reply is not (null or CallRefusal))
        {
            Provider.DeadLetters.Tell(reply, ActorRefs.NoSender);
        }
    }

    private void OnRequest(CallPeer from, CallFrame frame)
    {
        var sender = SenderOf(from, frame);
        var failure = node.Payloads.Read(frame, out var message);
        if (message is null)
        {
            var reason = $"{node.Self.Address} cannot read a message to an entity of '{frame.Region}': {failure?.Message}";
            node.Log.Warning("{0}", reason);
            DroppedCalls.Refuse(sender, reason);
            return;
        }

        var envelope = new ShardingEnvelope(frame.Entity, message);
        var region = RegionOf(frame);
        if (region is null)
            Drop("its region has stopped");
        else if (!TryDeliver())
            Drop("a connection has broken, and a later message has overtaken it");

        void Drop(string reason) => Provider.DeadLetters.Tell(new Dropped(envelope, reason, sender, this), ActorRefs.NoSender);

        bool TryDeliver()
        {
            lock (from.Receiving)
            {
                if (frame.Sequence <= from.LastSequence)
                    return false;
                from.LastSequence = frame.Sequence;
                if (shortcuts.GetValueOrDefault(frame.Region)?.TrySend(envelope, sender, mayLeave: false) is not true)
                    region.Tell(envelope, sender);
                return true;
            }
        }
    }

    private IActorRef SenderOf(CallPeer from, CallFrame frame)
    {
        if (frame.Call == 0)
            return frame.Sender is "" ? Provider.DeadLetters : Provider.ResolveActorRef(frame.Sender);
        if (frame.Sender is "")
            return new RemoteCaller(node, from.Route, frame);
        if (!ActorPath.TryParseAddress(frame.Sender, out var origin))
            throw new MalformedException("the origin of a forwarded call is no address");
        if (origin == node.Self.Address)
            return node.Table.Find(frame.Call, frame.IsForwarded) ?? Provider.DeadLetters;

        // Only members get connections. Any other origin is a sender's path like those that Akka.Remote brings.
        return peers.Find(origin) is { } member
            ? new RemoteCaller(node, member.Route, frame)
            : Provider.ResolveActorRef(CallTable.PathOf(origin, frame.Call));
    }

    private IActorRef? RegionOf(CallFrame frame)
    {
        if (_regions.TryGetValue(frame.Region, out var region) && IsMeant(region))
            return region;
        var guardian = node.System.SystemGuardian.GetChild([ActorTree.GuardianOfSharding(node.System)]) as ActorRefWithCell;
        region = guardian?.Children.FirstOrDefault(child => child.Path.Name == frame.Region && IsMeant(child));
        return region is null ? null : _regions[frame.Region] = region;

        bool IsMeant(IActorRef actor) => frame.RegionUid == actor.Path.Uid || frame.RegionUid == ActorCell.UndefinedUid;
    }
}
