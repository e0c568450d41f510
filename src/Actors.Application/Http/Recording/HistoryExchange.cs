using Actors.Hosting.Monitoring;
using Actors.Membership;
using Actors.Replication.Client;
using Akka.Actor;

namespace Actors.Hosting.Http.Recording;

/// <summary>Gives this node's events to the other nodes by Akka.Remote, so that they outlive it. Without news, it sends nothing.</summary>
/// <remarks>It also passes evictions and long waits from the event stream to the recorder.</remarks>
internal sealed class HistoryExchange(Lazy<HostedDiskNode> host, Recorder recorder) : UntypedActor, IWithTimers
{
    public const string Name = "replication-history";

    /// <summary>A text, because Akka has only its JSON serializer for a <see cref="bool"/>, and a node may refuse that one.</summary>
    private const string Confirmation = "merged";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The last own event that each node has confirmed.</summary>
    private readonly Dictionary<NodeId, Event> _confirmed = [];

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(LongWait));
        Context.System.EventStream.Subscribe(Self, typeof(Eviction));
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, Interval);
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Tick: OnTick(); break;
            case Delivery m: OnDelivery(m); break;
            case byte[] m: OnEvents(m); break;
            case LongWait m: recorder.Note(m); break;
            case Eviction m: recorder.Note(m); break;
            default: Unhandled(message); break;
        }
    }

    // A node that serves no dashboard, or does not yet, answers the first question. The events would be dead letters there.
    private static async Task<bool> SendAsync(IActorRef peer, byte[] events)
    {
        var identity = await peer.Ask<ActorIdentity>(new Identify(null), Interval).ConfigureAwait(false);
        return identity.Subject is not null && await peer.Ask<string>(events, Interval).ConfigureAwait(false) is Confirmation;
    }

    private void OnTick()
    {
        if (recorder.History.Own is not [.., var last] own)
            return;
        var (node, provider) = (host.Value, ((ExtendedActorSystem)Context.System).Provider);
        foreach (var other in node.Node.Nodes.Where(other => other != node.Settings.Node && !node.Peers.HasClosed(other)))
        {
            var news = own.Reverse().TakeWhile(each => each != _confirmed.GetValueOrDefault(other)).ToList();
            if (news.Count == 0 || node.Peers.Find(other) is not { } address || PackedJson.Pack(news) is not { } packed)
                continue;
            var peer = provider.ResolveActorRef(new RootActorPath(address) / "user" / Name);
            SendAsync(peer, packed).PipeTo(
                Self, success: isTaken => new Delivery(other, isTaken ? last : null), failure: _ => new Delivery(other, Last: null));
        }
    }

    private void OnDelivery(Delivery delivery)
    {
        if (delivery.Last is { } last)
            _confirmed[delivery.Node] = last;
    }

    private void OnEvents(byte[] packed)
    {
        recorder.History.Merge(PackedJson.Unpack<List<Event>>(packed) ?? []);
        Sender.Tell(Confirmation);
    }

    private sealed class Tick : INoSerializationVerificationNeeded, Akka.Event.IDeadLetterSuppression
    {
        public static readonly Tick Instance = new();
    }

    /// <param name="Last">Null when the node has not confirmed the events.</param>
    private sealed record Delivery(NodeId Node, Event? Last) : INoSerializationVerificationNeeded, Akka.Event.IDeadLetterSuppression;
}
