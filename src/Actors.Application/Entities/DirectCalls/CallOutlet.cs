using System.Runtime.Serialization;
using Actors.Flow;
using Actors.Persistence;
using Actors.Persistence.Failover;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using static Actors.Wire.AkkaInternals;

namespace Actors.Calls;

/// <summary>Stands in front of Akka.Remote, and turns each message for an entity into a frame, if its node has direct calls.</summary>
/// <remarks><c>Tell</c>, <c>Ask</c> and <c>Region.Tell</c> all pass here, so none overtakes another.</remarks>
/// <param name="regions">The names of the regions' actors.</param>
internal sealed class CallOutlet(CallNode node, CallPeers peers, IReadOnlySet<string> regions) : MinimalActorRef
{
    private readonly string _guardian = ActorTree.GuardianOfSharding(node.System);
    private IActorRef _endpoints = ActorRefs.Nobody;

    public override ActorPath Path => _endpoints.Path;

    public override IActorRefProvider Provider => node.System.Provider;

    /// <summary>False for another class than Akka's <c>Remoting</c>. It needs all of <see cref="DirectSends"/>.</summary>
    public bool TryInstall(object remoting)
    {
        if (DirectSends.Endpoints!.DeclaringType != remoting.GetType())
            return false;
        _endpoints = (IActorRef)DirectSends.Endpoints.GetValue(remoting)!;
        DirectSends.Endpoints.SetValue(remoting, this);
        return true;
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        var envelope = message.GetType() == DirectSends.Send ? DirectSends.Message!.GetValue(message) as ShardingEnvelope : null;
        if (envelope is null || !TrySend(envelope, RecipientOf(message).Path, sender))
            _endpoints.Tell(message, sender);
    }

    private static IActorRef RecipientOf(object send) => (IActorRef)DirectSends.Recipient!.GetValue(send)!;

    /// <summary>False when Akka.Remote must take the message.</summary>
    public bool TrySend(ShardingEnvelope envelope, ActorPath region, IActorRef? sender)
    {
        var isOurs = region.Depth == 3 && region.Parent?.Name == _guardian && regions.Contains(region.Name);
        if (!isOurs || peers.Find(region.Address) is not { } peer)
            return false;

        var frame = new CallFrame { Kind = FrameKind.Request, Region = region.Name, RegionUid = region.Uid, Entity = envelope.EntityId };
        var caller = AddSender(frame, sender);
        if (node.Payloads.Write(frame, envelope.Message, region.Address) is { } failure)
        {
            var reason = $"a message to '{envelope.EntityId.ReplaceLineEndings(" ")}' of '{region.Name}' is not sent: {failure.Message}";
            if (AskSender.IsAsk(sender))
                sender.Tell(new Status.Failure(new SerializationException(reason)), ActorRefs.NoSender);
            else
                node.Log.Error("{0}", reason);
            return true;
        }

        // A call that an entity forwards is under way already, so it does not wait for credit.
        frame.ReplySlot = ReplySizes.SlotOf(frame, envelope.Message);
        if (!peer.Route.TrySendRequest(frame, frame.IsForwarded ? null : caller as IOpenCall))
            DroppedCalls.Refuse(envelope, sender, peer.Route.WhyFull, isOverload: true);
        return true;
    }

    /// <summary>Returns null for a message that is no call.</summary>
    private ICaller? AddSender(CallFrame frame, IActorRef? sender)
    {
        frame.IsForwarded = sender is AskSender or RemoteCaller { IsForwarded: true };
        var caller = ((sender as AskSender)?.HandOn() ?? sender) as ICaller;
        if (caller is not null)
        {
            frame.Call = caller.Number;
            frame.SetTimeLeft(caller.Left);
            frame.TraceParent = caller.TraceParent ?? "";
            frame.Sender = caller.IsLocal ? "" : $"{caller.Path.Address}";
        }
        else if (sender is not null && !ReferenceEquals(sender, Provider.DeadLetters))
        {
            frame.Sender = sender.Path.ToSerializationFormatWithAddress(node.Self.Address);
        }

        return caller;
    }
}
