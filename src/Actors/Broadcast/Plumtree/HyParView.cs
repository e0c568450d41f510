using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>The effects of <see cref="HyParView"/>.</summary>
internal interface IOverlayHost
{
    void Send(NodeId to, BroadcastMessage message);

    void OnNeighborUp(NodeId node);

    void OnNeighborDown(NodeId node);
}

/// <summary>
/// One member's partial views of a large group (Leitão, Pereira and Rodrigues, DSN 2007). The active view has the few neighbors that the member talks to. The
/// passive view has members that were running lately, and replace lost neighbors.
/// </summary>
/// <remarks>
/// The paper relies on TCP to report failures and to keep views symmetric. Here links may lose messages. So a silent neighbor is dropped, and a member that is
/// mistaken for a neighbor answers with <see cref="Disconnect"/>.
/// </remarks>
internal sealed class HyParView(BroadcastSettings settings, ParticipantId own, Random random, IOverlayHost host)
{
    public const int ActiveSize = 5, PassiveSize = 30;

    /// <summary>After how many ticks without a message a neighbor is dropped. Ticks are counted, not time, so that a paused member blames no other.</summary>
    public const int SilentTicks = 5;

    private const byte WalkSteps = 6, PassiveStep = 3;
    private const int ShuffledActive = 3, ShuffledPassive = 4;

    private readonly HashSet<NodeId> _members = [.. settings.Members];
    private readonly SortedList<NodeId, (long Incarnation, long HeardAt)> _active = [];
    private readonly List<NodeId> _passive = [];
    private long _ticks;

    public IList<NodeId> Neighbors => _active.Keys;

    public IEnumerable<ParticipantId> NeighborRuns => _active.Select(neighbor => new ParticipantId(neighbor.Key, neighbor.Value.Incarnation));

    /// <summary>The depth of the flattest tree that an overlay of so many members can have.</summary>
    public static int LeastDepth(int members)
    {
        var depth = 0;
        for (long reached = 1, level = ActiveSize; reached < members; reached += level, level *= ActiveSize - 1)
            depth++;
        return depth;
    }

    public bool IsMember(NodeId node) => _members.Contains(node);

    /// <summary>A random member that is neither this one nor a neighbor. It may be down. Null when there is none.</summary>
    public NodeId? DrawStranger()
    {
        var start = random.Next(_members.Count);
        return Enumerable.Range(start, _members.Count).Select(i => settings.Members[i % _members.Count]).Where(IsStranger).Cast<NodeId?>().FirstOrDefault();
    }

    /// <summary>Notes the sender of a message. False for an earlier run of a neighbor. A later run has forgotten its views, so it is a neighbor no more.</summary>
    public bool Hear(ParticipantId from)
    {
        if (!_active.TryGetValue(from.Node, out var known))
            return true;
        if (from.Incarnation > known.Incarnation)
            Remove(from.Node);
        return from.Incarnation >= known.Incarnation;
    }

    /// <summary>Notes a message that only a neighbor may send. False when its sender is not a neighbor, and is told so.</summary>
    public bool Confirm(ParticipantId from)
    {
        var isNeighbor = _active.ContainsKey(from.Node);
        if (isNeighbor)
            _active[from.Node] = (from.Incarnation, _ticks);
        else
            host.Send(from.Node, new Disconnect(settings.Id, own));
        return isNeighbor;
    }

    /// <summary>Drops silent neighbors, and asks one member for each free place.</summary>
    public void Tick()
    {
        _ticks++;
        foreach (var (node, _) in _active.Where(neighbor => _ticks - neighbor.Value.HeardAt > SilentTicks).ToList())
            Remove(node);
        for (var place = _active.Count; place < Math.Min(ActiveSize, _members.Count - 1) && TakeCandidate() is { } node; place++)
        {
            if (place == 0)
                host.Send(node, new JoinOverlay(settings.Id, own));
            else
                Invite(node, urgent: place == 1 && _active.Count == 1);
        }
    }

    /// <summary>Exchanges a sample of both views with a random member, so that passive views fill with running members.</summary>
    public void BeginShuffle()
    {
        if (Sample(Neighbors, 1) is [var first])
            host.Send(first, new Shuffle(settings.Id, own, own.Node, WalkSteps, [.. Sample(Neighbors, ShuffledActive), .. Sample(_passive, ShuffledPassive)]));
    }

    public void Invite(NodeId node, bool urgent)
    {
        if (IsStranger(node))
            host.Send(node, new Neighbor(settings.Id, own, Asks: true, urgent));
    }

    public void Remove(NodeId node)
    {
        if (_active.Remove(node))
            host.OnNeighborDown(node);
    }

    public void Handle(OverlayMessage message)
    {
        switch (message)
        {
            case JoinOverlay m: OnJoin(m); break;
            case ForwardJoin m: OnForwardJoin(m); break;
            case Neighbor m: Add(m.From, m.Asks, m.Urgent); break;
            case Disconnect m: Demote(m.From.Node); break;
            case Shuffle m: OnShuffle(m); break;
            case ShuffleReply m: Remember(m.Nodes); break;
        }
    }

    private void OnJoin(JoinOverlay m)
    {
        Add(m.From, answers: true, urgent: true);
        foreach (var node in Neighbors.Where(node => node != m.From.Node))
            host.Send(node, new ForwardJoin(settings.Id, own, m.From.Node, WalkSteps));
    }

    private void OnForwardJoin(ForwardJoin m)
    {
        if (m.Steps == PassiveStep)
            Remember(m.Node);
        if (NextStep(m, m.Node, m.Steps) is { } next)
            host.Send(next, m with { From = own, Steps = (byte)(m.Steps - 1) });
        else
            Invite(m.Node, urgent: true);
    }

    private void OnShuffle(Shuffle m)
    {
        if (NextStep(m, m.Origin, m.Steps) is { } next)
        {
            host.Send(next, m with { From = own, Steps = (byte)(m.Steps - 1) });
        }
        else if (IsMember(m.Origin) && m.Origin != own.Node)
        {
            host.Send(m.Origin, new ShuffleReply(settings.Id, own, Sample(_passive, m.Nodes.Count + 1)));
            Remember([m.Origin, .. m.Nodes]);
        }
    }

    /// <summary>The next member of a random walk. Null when the walk ends here.</summary>
    private NodeId? NextStep(OverlayMessage m, NodeId origin, byte steps) =>
        steps > 0 && Sample(Neighbors.Where(node => node != m.From.Node && node != origin), 1) is [var next] ? next : null;

    private void Add(ParticipantId run, bool answers, bool urgent)
    {
        var isNew = !_active.ContainsKey(run.Node);
        if (isNew && _active.Count == ActiveSize)
        {
            var dropped = urgent ? Neighbors[random.Next(ActiveSize)] : run.Node;
            host.Send(dropped, new Disconnect(settings.Id, own));
            Demote(dropped);
            if (!urgent)
                return;
        }

        _passive.Remove(run.Node);
        _active[run.Node] = (run.Incarnation, _ticks);
        if (answers)
            host.Send(run.Node, new Neighbor(settings.Id, own, Asks: false, urgent));
        if (isNew)
            host.OnNeighborUp(run.Node);
    }

    private void Demote(NodeId node)
    {
        Remove(node);
        Remember(node);
    }

    private void Remember(params IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes.Where(node => IsStranger(node) && !_passive.Contains(node)))
        {
            if (_passive.Count == PassiveSize)
                _passive.RemoveAt(random.Next(PassiveSize));
            _passive.Add(node);
        }
    }

    /// <summary>A candidate leaves the passive view, and comes back only if it answers. So crashed members disappear from the view.</summary>
    private NodeId? TakeCandidate() => Sample(_passive, 1) is [var node] && _passive.Remove(node) ? node : DrawStranger();

    private bool IsStranger(NodeId node) => node != own.Node && IsMember(node) && !_active.ContainsKey(node);

    private NodeId[] Sample(IEnumerable<NodeId> nodes, int most)
    {
        var all = nodes.ToArray();
        random.Shuffle(all);
        return all[..Math.Min(most, all.Length)];
    }
}
