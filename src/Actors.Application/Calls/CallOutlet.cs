using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using Actors.Persistence;
using Actors.Persistence.Failover;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Remote;

namespace Actors.Calls;

/// <summary>Stands in front of Akka.Remote, and turns each message for an entity into a frame, if its node has direct calls.</summary>
/// <remarks><c>Tell</c>, <c>Ask</c> and <c>Region.Tell</c> all pass here, so none overtakes another.</remarks>
/// <param name="regions">The names of the regions' actors.</param>
internal sealed class CallOutlet(CallNode node, CallPeers peers, IReadOnlySet<string> regions) : MinimalActorRef
{
    private const string SendName = "Akka.Remote.EndpointManager+Send, Akka.Remote";

    private static readonly Type? Send = Type.GetType(SendName);
    private static readonly FieldInfo? Endpoints =
        Type.GetType("Akka.Remote.Remoting, Akka.Remote")?.GetField("_endpointManager", BindingFlags.Instance | BindingFlags.NonPublic);

    private readonly string _guardian = ActorTree.GuardianOfSharding(node.System);
    private IActorRef _endpoints = ActorRefs.Nobody;

    public override ActorPath Path => _endpoints.Path;

    public override IActorRefProvider Provider => node.System.Provider;

    /// <summary>False when this version of Akka.Remote lacks a private member that the outlet needs.</summary>
    public bool TryInstall(object remoting)
    {
        var hasField = Endpoints?.FieldType == typeof(IActorRef) && Endpoints.DeclaringType == remoting.GetType();
        if (!hasField || TypeOf("Message") != typeof(object) || TypeOf("Recipient") != typeof(RemoteActorRef))
            return false;
        _endpoints = (IActorRef)Endpoints!.GetValue(remoting)!;
        Endpoints.SetValue(remoting, this);
        return true;

        static Type? TypeOf(string property) => Send?.GetProperty(property)?.PropertyType;
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        var envelope = message.GetType() == Send ? MessageOf(message) as ShardingEnvelope : null;
        if (envelope is null || !TrySend(envelope, RecipientOf(message).Path, sender))
            _endpoints.Tell(message, sender);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Message")]
    private static extern object MessageOf([UnsafeAccessorType(SendName)] object send);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Recipient")]
    private static extern RemoteActorRef RecipientOf([UnsafeAccessorType(SendName)] object send);

    private bool TrySend(ShardingEnvelope envelope, ActorPath region, IActorRef? sender)
    {
        var isOurs = region.Depth == 3 && region.Parent?.Name == _guardian && regions.Contains(region.Name);
        if (!isOurs || peers.Find(region.Address) is not { } peer)
            return false;

        var frame = new CallFrame { Kind = FrameKind.Request, Region = region.Name, RegionUid = region.Uid, Entity = envelope.EntityId };
        AddSender(frame, sender);
        if (node.Payloads.Write(frame, envelope.Message, region.Address) is { } failure)
        {
            var reason = $"a message to '{envelope.EntityId.ReplaceLineEndings(" ")}' of '{region.Name}' is not sent: {failure.Message}";
            if (AskSender.IsAsk(sender))
                sender.Tell(new Status.Failure(new SerializationException(reason)), ActorRefs.NoSender);
            else
                node.Log.Error("{0}", reason);
        }
        else if (!peer.Route.TrySendRequest(frame))
        {
            DroppedCalls.Refuse(envelope, sender, $"the queue to {region.Address} is full: send fewer calls at a time", isOverload: true);
        }

        return true;
    }

    private void AddSender(CallFrame frame, IActorRef? sender)
    {
        frame.IsForwarded = sender is AskSender or RemoteCaller { IsForwarded: true };
        if (((sender as AskSender)?.HandOn() ?? sender) is ICaller caller)
        {
            frame.Call = caller.Number;
            frame.TraceParent = caller.TraceParent ?? "";
            frame.Sender = caller.IsLocal ? "" : $"{caller.Path.Address}";
        }
        else if (sender is not null && !ReferenceEquals(sender, Provider.DeadLetters))
        {
            frame.Sender = sender.Path.ToSerializationFormatWithAddress(node.Self.Address);
        }
    }
}
