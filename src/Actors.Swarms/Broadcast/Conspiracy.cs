using System.Text;
using Actors.Broadcast;
using Actors.Membership;

namespace Actors.Swarms;

/// <summary>The liars of a simulated group. They share all that they hear, and act together.</summary>
internal sealed class Conspiracy(Simulation simulation, IReadOnlyList<NodeId> members)
{
    private readonly SeededRandom _random = simulation.RandomFor("lies");
    private readonly List<Liar> _liars = [];
    private readonly List<Authenticated> _recorded = [];
    private readonly Dictionary<ParticipantId, long> _last = [];        // the last message of each correct run
    private SimBroadcast _group = null!;
    private NodeId[] _correct = [];

    public IReadOnlyList<NodeId> Members => members;

    public IReadOnlyList<Liar> Liars => _liars;

    /// <summary>The share of their bodies and votes that the liars withhold.</summary>
    public double Silence { get; set; }

    /// <summary>True while the liars react to the messages of correct members.</summary>
    public bool Reacts { get; set; }

    private GroupId Group => _group.Settings.Id;

    public void Start(SimBroadcast group, SimNodeContext context)
    {
        (_group, _correct) = (group, [.. group.Nodes.Except(members)]);
        _liars.Add(new Liar(Group, context, OnHeard));
    }

    /// <summary>Tells one lie, which the seed chooses.</summary>
    public void Lie()
    {
        var liar = Any(_liars);
        switch (_random.Next(8))
        {
            case 0: Forge(liar); break;
            case 1: Replay(liar); break;
            case 2: ClaimTooMuch(); break;
            case 3: liar.BeginRun(_correct.Where(_ => _random.Chance(0.9))); break;
            default:
                var (name, share) = ($"{liar.Id}.{liar.Sequence + 1}", _random.Next(3) * 0.25);
                Equivocate(liar, _ => name + (_random.Chance(share) ? "b" : "a"));
                break;
        }
    }

    /// <summary>Sends each correct member a text of its own under one id. All liars confirm that text to that member.</summary>
    public void Equivocate(Liar sender, Func<NodeId, string> textFor)
    {
        var id = new MessageId(sender.Id, ++sender.Sequence);
        var told = _correct.Select(node => (Node: node, Text: textFor(node))).ToList();
        var texts = told.Select(each => each.Text).Distinct().ToList();
        foreach (var text in texts)
            _group.Checker.OnLie(sender.Id.Node, text);
        if (texts.Count > 1)
            simulation.Reached("a liar sent two bodies under one id");
        foreach (var (node, text) in told)
        {
            Mention(sender, node, new Data(Group, default, false, [ItemOf(id, text)]));
            Confirm(node, ItemOf(id, text));
            if (Reacts && _random.Chance(0.3))
                Mention(sender, node, new Data(Group, default, false, [ItemOf(id, Any(texts))]));
        }
    }

    private static Item ItemOf(MessageId id, string text = "forged") => new(id, [], Encoding.UTF8.GetBytes(text));

    private static BodyVote[] VoteFor(Item item) => [new BodyVote(item.Id, BodyHash.Of(item.Payload.Span))];

    private void OnHeard(Liar liar, Authenticated envelope)
    {
        if (!Reacts)
            return;
        _recorded.Add(envelope);
        switch (envelope.Read())
        {
            case Data { Again: false, Items: [.., var item] } when liar == _liars[0]:
                _last[item.Id.Origin] = item.Id.Sequence;
                foreach (var node in _correct)
                    Confirm(node, _random.Chance(0.7) ? item : ItemOf(item.Id));
                break;
            case Pull m:
                simulation.Reached("a liar answered with a wrong body");
                liar.Say(m.From.Node, new Data(Group, default, true, [ItemOf(new MessageId(m.Origin, m.Sequences[0]))]));
                break;
        }
    }

    /// <summary>Invents the next message of a correct member, with the votes of all members and a link key in that member's name.</summary>
    private void Forge(Liar liar)
    {
        simulation.Reached("a liar forged a message");
        var victim = liar.RunOf(Any(_correct));
        var item = ItemOf(new MessageId(victim, _last.GetValueOrDefault(victim) + 1));
        var offer = new AuthenticatedLinks(Group, victim with { Incarnation = victim.Incarnation + 1 }, liar.Keys).Offer;
        foreach (var node in _correct)
        {
            var data = new Data(Group, victim, false, [item]);
            liar.Say(node, data);
            Impersonate(liar, node, data);
            Impersonate(liar, node, new Ready(Group, victim, VoteFor(item)));
            Confirm(node, item);
            liar.Send(node, offer);
        }
    }

    /// <summary>Sends a message of another member: bare, in the liar's envelope, or in an envelope with that member's name.</summary>
    private void Impersonate(Liar liar, NodeId to, BroadcastMessage message)
    {
        if (liar.Seal(to, message) is { } envelope)
            liar.Send(to, Any<BroadcastMessage>([message, envelope, envelope with { From = message.From }]));
    }

    private void Replay(Liar liar)
    {
        for (var i = 0; i < Math.Min(_recorded.Count, 8); i++)
        {
            simulation.Reached("a liar replayed a message");
            liar.Send(Any(_correct), Any(_recorded));
        }
    }

    /// <summary>All liars claim to have delivered and forgotten messages that were never sent.</summary>
    private void ClaimTooMuch()
    {
        var (to, victim, upTo) = (Any(_correct), _liars[0].RunOf(Any(_correct)), 1 + _random.Next(1000));
        foreach (var liar in _liars)
            liar.Say(to, new Cut(Group, default, upTo, [new Extent(victim, upTo, upTo), new Extent(victim with { Incarnation = upTo }, upTo, upTo)]));
    }

    /// <summary>All liars vote for a body, each of them twice.</summary>
    private void Confirm(NodeId to, Item item)
    {
        var vote = VoteFor(item);
        foreach (var liar in _liars)
        {
            Mention(liar, to, new Echo(Group, default, [.. vote, .. vote]));
            Mention(liar, to, new Ready(Group, default, [.. vote, .. vote]));
        }
    }

    private void Mention(Liar liar, NodeId to, BroadcastMessage message)
    {
        if (_random.Chance(Silence))
            simulation.Reached("a liar stayed silent to a member");
        else
            liar.Say(to, message);
    }

    private T Any<T>(IReadOnlyList<T> list) => list[_random.Next(list.Count)];
}
