using Actors.Membership;
using Actors.Wire;
using Akka.Actor;
using Akka.Event;

namespace Actors.Broadcast;

/// <summary>This part lets members join and leave while the group works. A register holds the list of members. Each change replaces it with compare-and-swap.</summary>
/// <remarks>
/// A node that learns of a view tells the others. Only nodes that found the group or change its members read the register. A member neither sends to nor hears nodes outside its
/// view, so a removed member has only the acknowledgements that it got before. <see cref="GroupView"/> says what follows from that.
/// </remarks>
internal abstract partial class Participant
{
    private readonly IRegister? _views;
    private readonly SortedDictionary<NodeId, Outsider> _outside = [];      // nodes that have sent something and are not members
    private readonly SortedSet<NodeId> _suspected = [];
    private Change? _change;
    private GroupView? _held;       // the last view that was read from the register; its incarnations may have ended

    /// <summary>True when members may join and leave.</summary>
    protected bool ViewsChange => Settings.MayJoin is not null;

    /// <summary>True when any node of the cluster may join.</summary>
    protected bool IsOpen => ViewsChange && Settings.IsOpen;

    /// <summary>True when this node is a member, in this incarnation or an earlier one.</summary>
    protected bool IsMember => View?.Has(Id.Node) is true;

    /// <summary>True when each member of the view is known to have all messages that the others had when the view began.</summary>
    protected virtual bool IsWhole => true;

    protected override BroadcastView KnownView => new(View?.Number ?? 0, Founders, View is not null && IsWhole);

    protected sealed override bool IsOutside => ViewsChange && !IsMember;

    /// <summary>The view has changed. <paramref name="before"/>: the previous view.</summary>
    protected virtual void OnView(GroupView? before)
    {
    }

    /// <summary>Repeats the requests that the view still waits for.</summary>
    protected virtual void OnViewTick()
    {
        foreach (var peer in Peers.Where(IsAhead))
            SayHello(peer.Node, asks: true);
        if (!IsMember)
        {
            foreach (var node in IsOpen ? LikelyMembers() : Nodes)
                SayHello(node, asks: true);
        }

        if (View is null || View.Members.All(IsOver))
            FoundByRegister();
        if (IsOpen)
            FollowCluster();
    }

    private bool MayBeMember(NodeId node) => Nodes.Contains(node);

    /// <summary>The last known members, and one node at random in case all of them have left. Greeting all would cost too much.</summary>
    private IEnumerable<NodeId> LikelyMembers()
    {
        var (known, nodes) = (View is null && _held is not null ? _held.Nodes : Members, Nodes);
        return known.Intersect(nodes).Union(nodes.Count > 0 ? [nodes[Random.Next(nodes.Count)]] : []);
    }

    private void FollowCluster()
    {
        var nodes = Nodes;
        foreach (var gone in _outside.Keys.Except(nodes).ToList())
            _outside.Remove(gone);
        // A member has left the cluster. The node that removed it from the view may have crashed before it told anybody.
        if (Members.Except(nodes).Any())
            FoundByRegister();
    }

    /// <summary>True for a member that has sent a message in a later view than this member knows.</summary>
    protected bool IsAhead(Peer peer) => peer.InView > (View?.Number ?? 0);

    /// <summary>True when this node knows a later view than the greeting names, and so answers with its own. Only members answer a greeting without a view.</summary>
    /// <remarks>The exchange of greetings ends, because each unrequested answer names a higher view than the greeting before it.</remarks>
    protected bool IsBehind(GroupView? other) => ViewsChange && View is not null && (other is null ? IsMember : other.Number < View.Number);

    private Peer NewPeer(NodeId node) => new(node, RankOf(node), Settings.MinRetransmit) { HeardAt = Now, IsSuspected = _suspected.Contains(node), SuspectedAt = Now };

    private void OnOutsider(BroadcastMessage m)
    {
        RequireLatest(m);
        var known = _outside.GetValueOrDefault(m.From.Node);
        if (m.From.Incarnation < known.Incarnation)
        {
            RefuseEarlierLife(m, known.Incarnation);
            return;
        }

        _outside[m.From.Node] = known with { Incarnation = m.From.Incarnation, HeardAt = Now };
        if (m is Hello hello)
        {
            Adopt(hello.View);
            var isBehind = IsBehind(hello.View);
            if (hello.Asks || isBehind)
                SayHello(m.From.Node, asks: false, tells: isBehind && hello.View is not null);
            return;
        }

        Refuse("not a member", m.From);
        if (Now - known.ToldAt < Settings.MinRetransmit)
            return;
        _outside[m.From.Node] = new Outsider(m.From.Incarnation, Now, Now);
        SayHello(m.From.Node, asks: true);      // one of the two nodes does not know the other's view
    }

    private void Adopt(GroupView? view)
    {
        if (view is null || view.Number <= (View?.Number ?? 0))
            return;
        if (view.Members.Count > BroadcastSettings.MaxMembers)
            Refuse("a view with too many members", view.Number);
        else if (IsOpen || view.Nodes.All(MayBeMember))
            Install(view);
        else
            Refuse("a view with nodes that are not in the configuration", view.Number);
    }

    /// <summary>The only method that changes the view.</summary>
    private void Install(GroupView view)
    {
        var before = View;
        var wasMember = IsMember;
        View = view;
        Counts = view.Members.Contains(Id);
        Members = view.Nodes;
        _rankOf.GiveTo(Members);
        _ranks = Members.Aggregate(0UL, (ranks, node) => ranks | (1UL << RankOf(node)));
        Peers = IsMember ? [.. view.Members.Where(member => member.Node != Id.Node).Select(member => PeerOf(member, isNew: wasMember))] : [];
        Log.Info("[{0}] view {1}: {2}", Settings.Id, view.Number, string.Join(", ", Members));
        if (!IsMember)
            GiveUpPending();
        OnView(before);
        if (IsMember && !wasMember && !(view.IsFounding && Counts) && TakesState)
            NeedState(null);
        SendEarlyBroadcasts();
    }

    private Peer PeerOf(ParticipantId member, bool isNew)
    {
        if (Peers.FirstOrDefault(known => known.Node == member.Node) is not { } peer)
        {
            peer = NewPeer(member.Node);
            peer.IsCutOff = isNew;      // the others do not wait for it until it has caught up
        }

        _outside.Remove(member.Node);
        if (member.Incarnation > peer.Incarnation)
            peer.Begin(member.Incarnation);
        return peer;
    }

    private void FoundOrAdopt(GroupView? view)
    {
        Adopt(view);
        if (View is null && Peers.All(peer => peer is { Met: true, KnowsView: 0 }))
            FoundByRegister();
    }

    private void FoundByRegister()
    {
        if (_change is null)
            Begin(held => (Founded(held), ""), _ => { });
    }

    /// <summary>
    /// The held view when at least one of its incarnations is still running. A new view when there is none, or when all incarnations in it have ended. Null
    /// while that is not known.
    /// </summary>
    private GroupView? Founded(GroupView? held)
    {
        if (held?.Members.Any(member => LifeOf(member.Node) == member) is true)
            return held;
        var nodes = held?.Members.Select(member => member.Node) ?? Settings.Members;
        var lives = nodes.Select(LifeOf).OfType<ParticipantId>().ToList();
        return lives.Count == nodes.Count() && lives.Exists(life => life == Id) && held?.Members.All(IsOver) is not false
            ? GroupView.Found((held?.Number ?? 0) + 1, lives, haveNothing: View is null)
            : null;
    }

    /// <summary>True when a later incarnation of the node has sent something.</summary>
    protected bool IsOver(ParticipantId life) =>
        (life.Node == Id.Node ? Id.Incarnation : Peers.FirstOrDefault(peer => peer.Node == life.Node)?.Incarnation ?? _outside.GetValueOrDefault(life.Node).Incarnation) > life.Incarnation;

    private void OnChangeMembers(ChangeMembers m)
    {
        var refusal = !MayBeMember(m.Node) && !Members.Contains(m.Node)
            ? $"{m.Node} is not one of the group's nodes: {string.Join(", ", Nodes)} are"
            : !Counts ? $"{Id.Node} was restarted and does not count as a member: ask another node{(View is null ? "" : $", of {string.Join(", ", Members)}")}"
            : _change is not null ? "another change is under way here: try again"
            : "";
        if (refusal.Length > 0)
            m.Done(refusal);
        else
            Begin(held => Next(held, m), m.Done);
    }

    private (GroupView? Next, string Refusal) Next(GroupView? held, ChangeMembers m)
    {
        if (held is null || View is null || held.Number != View.Number)
            return (null, "the register does not have the view that this node has: try again");
        var refusal = "";
        if (!m.Joins)
            return (View.Without(m.Node, IsWhole, Settings.Spec, out refusal), refusal);
        if (LifeOf(m.Node) is not { } life)
            return (null, $"{Id.Node} has not heard from {m.Node}: start that node with the group in its configuration");
        return (View.With(life, IsWhole, Settings.Spec, out refusal), refusal);
    }

    private ParticipantId? LifeOf(NodeId node)
    {
        if (node == Id.Node)
            return Id;
        if (Peers.FirstOrDefault(peer => peer.Node == node) is { Met: true } peer)
            return new ParticipantId(node, peer.Incarnation);
        return _outside.TryGetValue(node, out var outsider) && Now - outsider.HeardAt <= Settings.StabilityTimeout ? new ParticipantId(node, outsider.Incarnation) : null;
    }

    // ---- the register

    private void Begin(Func<GroupView?, (GroupView? Next, string Refusal)> next, Action<string> done)
    {
        var (self, change) = (Self, new Change(next, done));
        _change = change;
        _views!.Read(Settings.Id, read => self.Tell(new RegisterRead(change, read), ActorRefs.NoSender));
    }

    private void OnRegisterRead(RegisterRead m)
    {
        if (m.Change != _change)
            return;     // belongs to an earlier change
        if (m.Read is not { } read)
        {
            End("nothing was changed: too few of the nodes that hold the views have answered");
            return;
        }

        GroupView? held;
        try
        {
            held = read.Value.IsEmpty ? null : BroadcastCodec.DecodeView(read.Value);
        }
        catch (MalformedException e)
        {
            End($"nothing was changed: the register holds something that is not a view: {e.Message}");
            return;
        }

        _held = held;
        var (next, refusal) = m.Change.Next(held);
        if (held is not null && (View is not null || next == held))
            Adopt(held);
        if (next is null || next == held)
        {
            End(refusal);
            return;
        }

        if (next.Members.Count == held?.Members.Count)
            next = next with { Goal = held.Goal };      // new incarnations do not end a move
        var (self, change) = (Self, m.Change with { Decided = next });
        _change = change;
        _views!.Write(Settings.Id, read.Revision, BroadcastCodec.Encode(next), (outcome, why) => self.Tell(new RegisterWritten(change, outcome, why), ActorRefs.NoSender));
    }

    private void OnRegisterWritten(RegisterWritten m)
    {
        if (m.Change != _change)
            return;
        if (m.Outcome is RegisterOutcome.Written)
        {
            Adopt(m.Change.Decided);
            foreach (var node in Nodes)
                SayHello(node, asks: !m.Change.Decided!.Has(node), tells: true);       // a removed node answers, so it is known to run and may join again
        }

        End(m.Outcome switch
        {
            RegisterOutcome.Written => "",
            RegisterOutcome.TooLate => $"nothing was changed: {(m.Why.Length > 0 ? m.Why : "another change came first")}",
            _ => $"the change may or may not have happened: {m.Why}; look at the members, and try again",
        });
    }

    private void End(string refusal)
    {
        var change = _change;
        _change = null;
        change?.Done(refusal);
        if (_nextMove is not { } move)
            return;
        _nextMove = null;
        OnMoveMembers(move);
    }

    private readonly record struct Outsider(long Incarnation, TimeSpan HeardAt, TimeSpan ToldAt);

    private sealed record Change(Func<GroupView?, (GroupView? Next, string Refusal)> Next, Action<string> Done)
    {
        public GroupView? Decided { get; init; }
    }

    private sealed record RegisterRead(Change Change, (long Revision, ReadOnlyMemory<byte> Value)? Read) : INoSerializationVerificationNeeded;

    private sealed record RegisterWritten(Change Change, RegisterOutcome Outcome, string Why) : INoSerializationVerificationNeeded;
}
