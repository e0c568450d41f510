using Actors.Broadcast;
using Actors.Membership;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>A simulated member that has valid keys and follows no protocol. A <see cref="Conspiracy"/> or a test decides what it says.</summary>
/// <remarks>It signs another link key for each member, and can show each member another run.</remarks>
internal sealed class Liar
{
    private readonly GroupId _group;
    private readonly SimNodeContext _context;
    private readonly Dictionary<NodeId, AuthenticatedLinks> _links = [];

    public Liar(GroupId group, SimNodeContext context, Action<Liar, Authenticated> heard)
    {
        (_group, _context) = (group, context);
        Keys = new SimKeys(context.Id, context.Life);
        Id = new ParticipantId(context.Id, 1);
        Action<object> receive = message =>
        {
            if (message is LinkOffer offer && offer.From.Node != Id.Node)
                Link(offer);
            else if (message is Authenticated envelope)
                heard(this, envelope);
        };
        context.ActorOf(Props.Create(() => new Inbox(receive)), BroadcastNode.Name);
    }

    public SimKeys Keys { get; }

    /// <summary>The latest run.</summary>
    public ParticipantId Id { get; private set; }

    /// <summary>The number of the last message in the latest run.</summary>
    public long Sequence { get; set; }

    /// <summary>The run of another member. Its number is 0 before the member has offered a link.</summary>
    public ParticipantId RunOf(NodeId node) => LinksTo(node).OfferOf(node)?.From ?? new ParticipantId(node, 0);

    /// <summary>Begins a new run, and tells only <paramref name="told"/> of it.</summary>
    public void BeginRun(IEnumerable<NodeId> told)
    {
        (Id, Sequence) = (Id with { Incarnation = Id.Incarnation + 1 }, 0);
        foreach (var node in told)
        {
            if (_links.Remove(node, out var old) && old.OfferOf(node) is { } offer)
                Link(offer with { Asks = true });
        }
    }

    /// <summary>Sends an authentic message, in the name of the run that the receiver knows.</summary>
    public void Say(NodeId to, BroadcastMessage message) => Send(to, Seal(to, message with { From = LinksTo(to).Offer.From }));

    /// <summary>Puts any message into an envelope of this liar. Null without a link.</summary>
    public Authenticated? Seal(NodeId to, BroadcastMessage message) => LinksTo(to).Seal(to, Authenticated.ContentOf(message));

    public void Send(NodeId to, BroadcastMessage? message)
    {
        if (message is not null)
            _context.Peers.Participant(to, _group).Tell(message, ActorRefs.NoSender);
    }

    private void Link(LinkOffer offer)
    {
        var links = LinksTo(offer.From.Node);
        if (offer.From.Incarnation > RunOf(offer.From.Node).Incarnation)
            links.Accept(offer);
        if (offer.Asks)
            Send(offer.From.Node, links.Offer);
    }

    private AuthenticatedLinks LinksTo(NodeId node) => _links.TryGetValue(node, out var links) ? links : _links[node] = new AuthenticatedLinks(_group, Id, Keys);

    private sealed class Inbox(Action<object> receive) : UntypedActor
    {
        protected override void OnReceive(object message) => receive(message);
    }
}
