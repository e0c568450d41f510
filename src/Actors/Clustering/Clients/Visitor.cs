using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;
using Actors.Wire;
using Akka.Actor;

namespace Actors.Clustering;

/// <summary>Finds the nodes for a client node, and follows the root. It asks all nodes each second, so each has a way to answer.</summary>
internal sealed class Visitor(ClientNode owner, NodeParts parts, ClientJoining settings) : UntypedActor, IWithTimers
{
    /// <summary>Ticks are counted, and not time. So a pause of this process makes no node look silent.</summary>
    private const int TicksInRound = 5;

    private const int TicksUntilDown = 3 * TicksInRound;

    /// <summary>For so long after its last answer, a node may be restarting. It is then looked for at each tick.</summary>
    private const int TicksOfHaste = 60 * TicksInRound;

    /// <summary>For so long after its first use, an unknown group may just be new. It is then looked for at each tick.</summary>
    private const int TicksOfNewGroup = 5 * TicksInRound;

    /// <summary>A node keeps its address through a shorter silence, because a change of the connection fails open calls.</summary>
    private const int TicksUntilRemapped = 5 * TicksInRound;

    private const int KeptQuestions = 4096;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly SortedDictionary<NodeId, Contact> _heard = [];
    private readonly Dictionary<NodeId, long> _mappedFrom = [];     // until this tick, only the node's own address counts
    private readonly string[] _askedAt = new string[KeptQuestions];     // by the number of the question
    private readonly SortedDictionary<string, Definition> _wanted = new(StringComparer.Ordinal);
    private readonly HashSet<string> _asked = [];       // in this tick
    private readonly List<(GroupId Group, long At)> _lacked = [];
    private IReadOnlyList<string> _seeds = [];
    private RootCopy _copy = RootCopy.Empty;
    private (string Line, long At) _trouble = ("", 0);
    private long _census = ClusterRecord.First.Census;      // the copy was read from its beginning after this one
    private long _tick;
    private long _number;
    private bool _hasCaughtUp;

    public ITimerScheduler Timers { get; set; } = null!;

    private IEnumerable<NodeId> Missing => owner.View.Nodes.Where(node => SilenceOf(node) > TicksInRound);

    /// <summary>The addresses in the root at which their nodes have not answered yet.</summary>
    private IEnumerable<string> Recorded =>
        from node in owner.View.Nodes
        let address = owner.View.Copy.Node(node)?.Card.Address
        where !string.IsNullOrEmpty(address) && address != settings.Network.AddressOf(node) && !AnswersAtMapping(node, address)
        select address;

    private bool Searches => owner.View.Up.Count == 0 || Missing.Any();

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Tick), new Tick(), Interval);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Tick: OnTick(); break;
            case SeedsFound m: OnSeeds(m.Addresses); break;
            case Want m: _wanted[m.Group.Name] = m.Group; break;
            case Lacks m: _lacked.Add((m.Group, _tick)); break;
            case Replies { Items: [var item] } m: OnAnswer(item.Result.Payload, AddressAsked(m.Number)); break;
            default: Unhandled(message); break;
        }
    }

    private long SilenceOf(NodeId node) => _heard.TryGetValue(node, out var heard) ? _tick - heard.At : _tick + TicksUntilDown;

    private bool AnswersAtMapping(NodeId node, string ownAddress) =>
        SilenceOf(node) <= TicksInRound && _heard[node] is { IsMapped: true } heard && heard.Card.Address == ownAddress;

    /// <summary>Null when the question is too old.</summary>
    private string? AddressAsked(long number) =>
        number > Math.Max(0, _number - KeptQuestions) && number <= _number ? _askedAt[number % KeptQuestions] : null;

    private void OnSeeds(IReadOnlyList<string> addresses)
    {
        foreach (var address in addresses.Except(_seeds))
            AskOnce(address);
        _seeds = addresses;
    }

    private void OnTick()
    {
        _asked.Clear();
        _tick++;
        Publish();
        _lacked.RemoveAll(each => _tick - each.At > TicksOfNewGroup || owner.View.HoldersOf(each.Group).Count > 0);
        var isStarting = _tick < TicksOfHaste && (_copy.Cursor == 0 || _wanted.Count > 0);
        if (_tick % TicksInRound != 0 && !isStarting && _lacked.Count == 0 && !Missing.Any(node => SilenceOf(node) < TicksOfHaste))
            return;
        foreach (var address in _heard.Values.Select(heard => heard.Address).Concat(Recorded).Concat(Searches ? _seeds : []))
            AskOnce(address);
    }

    private void AskOnce(string address)
    {
        if (_asked.Add(address))
            Ask(address);
    }

    private void Ask(string address)
    {
        // A group that has existed is not asked for again, so a running client node does not undo a deletion.
        foreach (var name in _wanted.Keys.Where(name => owner.View.HoldersOf(new GroupId(name)).Count > 0).ToList())
            _wanted.Remove(name);
        var visit = new Visit(settings.Cluster, owner.ClusterId, _copy.Cursor, Searches, _copy.Cursor > 0 ? [.. _wanted.Values] : []);
        var request = new Request(Visit.Kind, ++_number, default, RootFields.Encode(visit.Write));
        _askedAt[_number % KeptQuestions] = address;
        settings.Network.At(address)
            .Tell(new Requests(Greeting.Group, parts.Peers.AddressOf(Self), _number, default, 0, [request]), ActorRefs.NoSender);
    }

    private void OnAnswer(ReadOnlyMemory<byte> bytes, string? address)
    {
        if (address is null)
            return;
        try
        {
            var answer = RootFields.Decode(bytes, Welcome.Read);
            var refusal = WhyIgnored(answer);
            if (refusal is null)
                Hear(answer, address);
            if ((refusal is null ? answer.Trouble : owner.View.Up.Count == 0 ? refusal : "") is [_, ..] line)
                _trouble = (line, _tick);
        }
        catch (MalformedException e)
        {
            _trouble = ($"the answer of a node cannot be read: {e.Message}", _tick);
        }

        Publish();
    }

    private string? WhyIgnored(Welcome answer) =>
        settings.Cluster.Length > 0 && answer.Cluster != settings.Cluster
            ? $"the node at {answer.From.Address} has actors.cluster = {answer.Cluster}"
        : answer.Id == 0 ? $"{answer.From.Name} says: {answer.Trouble}"
        : owner.ClusterId != 0 && answer.Id != owner.ClusterId
            ? $"the node at {answer.From.Address} belongs to cluster {ClusterIdentity.TextOf(answer.Id)}, "
                + $"and this process to cluster {ClusterIdentity.TextOf(owner.ClusterId)}: restart it, if the cluster was replaced"
        : null;

    private void Hear(Welcome answer, string address)
    {
        var (id, card, before) = (answer.Id, answer.From, _copy);
        if (_copy.Cursor == 0)
            settings.Network.UseDoors(node => Door.NameOf(id, node));
        owner.ClusterId = id;
        _copy = answer.Page is { } page ? _copy.With(page) : _copy;
        _hasCaughtUp |= answer.Page is null or { IsLast: true } && _copy.Cursor > 0;
        ForgetOtherNodesAt(address, card.Name);
        if (TakesAddress(card, address))
        {
            if (settings.Network.AddressOf(card.Name) != address)
                settings.Network.Place(card.Name, address);
            _heard[card.Name] = new Contact(card, address, _tick, answer.RegionWaits);
            _mappedFrom.Remove(card.Name);
        }

        Publish();
        var hasNews = _copy.Cursor > before.Cursor;
        if (ForgetAfterLoss() || (hasNews && (answer.Page is { IsLast: false } || before.Cursor == 0 || Searches)))
            Ask(address);
        var others = answer.Others.IntersectBy(Missing, other => other.Name).Select(other => other.Address);
        foreach (var other in others.Concat(hasNews ? Recorded : []))
            AskOnce(other);
    }

    /// <summary>True when messages for a node should go to the address at which it has just answered.</summary>
    private bool TakesAddress(NodeCard card, string address)
    {
        var heard = _heard.GetValueOrDefault(card.Name);
        if (heard?.Address == address)
            return true;

        // A second process with the same name takes the place of a node that answers only when the root has recorded it.
        var hasMoved = heard?.Card.Address != card.Address;
        if (address == card.Address)
            return SilenceOf(card.Name) > TicksInRound || (hasMoved && _copy.Node(card.Name)?.Card.IsSameRun(card) is true);

        // The seed is a port mapping, or only a second name. So the node's own address gets a round to answer.
        if (hasMoved)
            AskOnce(card.Address);
        if (heard is not null && SilenceOf(card.Name) <= TicksUntilRemapped)
            return false;
        _mappedFrom.TryAdd(card.Name, _tick + TicksInRound);
        return _tick >= _mappedFrom[card.Name];
    }

    // A load balancer may lead to a node that has a connection already, and that node keeps only the later one. So it is avoided then.
    private void ForgetOtherNodesAt(string address, NodeId answering)
    {
        var others = _heard.Values.Where(heard => heard.IsMapped && heard.Address == address).Select(heard => heard.Card.Name);
        foreach (var other in others.Where(other => other != answering).ToList())
        {
            Forget(other);
            if (SilenceOf(answering) < TicksUntilDown)
                _mappedFrom[other] = _tick + TicksOfHaste;
        }
    }

    private void Forget(NodeId node)
    {
        _heard.Remove(node);
        settings.Network.Place(node, null);
    }

    // A census asks no client node. So this copy may have rows that the root has lost for good, and they would hide later ones.
    private bool ForgetAfterLoss()
    {
        if (!_copy.Cluster.IsSettled || _copy.Cluster.Census <= _census)
            return false;
        (_census, _copy) = (_copy.Cluster.Census, RootCopy.Empty);
        return true;
    }

    private void Publish()
    {
        var view = owner.View;
        foreach (var gone in _heard.Keys.Where(node => SilenceOf(node) >= TicksUntilDown).Except(view.Nodes).ToList())
            Forget(gone);
        List<NodeId> up = [.. _heard.Keys.Where(node => SilenceOf(node) < TicksUntilDown)];
        var trouble = _tick - _trouble.At < TicksUntilDown ? _trouble.Line : "";
        if (up.Count == 0)
            trouble = settings.Unreachable(trouble);
        var copy = _copy.Cursor < view.Copy.Cursor ? view.Copy : _copy;     // it serves while the rows are read again
        var hasSameRows = ReferenceEquals(copy, view.Copy) && _hasCaughtUp == view.HasCaughtUp;
        owner.RegionWaits = [.. up.SelectMany(node => _heard[node].RegionWaits).Distinct()];
        if (!hasSameRows || trouble != view.Trouble || !up.SequenceEqual(view.Up))
            owner.Follow(new ClientView(copy, up, trouble) { HasCaughtUp = _hasCaughtUp, WhyNoGroups = settings.WhyNoGroups });
    }

    internal sealed record SeedsFound(IReadOnlyList<string> Addresses) : INoSerializationVerificationNeeded;

    internal sealed record Want(Definition Group) : INoSerializationVerificationNeeded;

    internal sealed record Lacks(GroupId Group) : INoSerializationVerificationNeeded;

    /// <summary>The last answer of a node, and the address through which this client reaches it.</summary>
    private sealed record Contact(NodeCard Card, string Address, long At, IReadOnlyList<RegionWait> RegionWaits)
    {
        public bool IsMapped => Address != Card.Address;
    }

    private sealed record Tick : INoSerializationVerificationNeeded;
}
