using Actors.Membership;
using Akka.Actor;
using Akka.Event;

namespace Actors.Broadcast;

/// <summary>The common part of participants that know and trust all members: peers, and the founding of the group.</summary>
/// <remarks>
/// Where a majority must acknowledge, only founders count: the incarnations that met before the group existed. A later incarnation, for example after a crash,
/// delivers and broadcasts but counts in no majority, because it has forgotten what its predecessor acknowledged. When every founder has been replaced by a
/// later incarnation, the present incarnations found the group again. A member founds the group only after all members have said that they would found it with
/// the same incarnations. A member that has seen a later incarnation never goes back to an earlier one. So two different foundings cannot both have the same
/// number, except one that a single member made and lost when it crashed.
/// </remarks>
internal abstract partial class Participant : ParticipantBase
{
    /// <summary>The most payload bytes in one message to a peer. A single longer message travels alone.</summary>
    protected const int MaxBatchBytes = 48 << 10;

    private readonly Func<IReadOnlyList<NodeId>> _nodes;
    private readonly Ranks _rankOf;
    private ulong _ranks = ulong.MaxValue;      // one bit for each member
    private ParticipantId[] _told = [];         // the founders that this member has proposed to the others

    protected Participant(BroadcastEnvironment environment, BroadcastSettings settings, Lives lives) : base(environment, settings, lives)
    {
        Members = [.. settings.Members.Order()];
        var named = settings.MayJoin is null || IsOpen ? Members : [.. settings.Members.Concat(settings.MayJoin).Order()];
        _rankOf = new Ranks(named);
        _nodes = !IsOpen ? () => named : environment.ClusterNodes
            ?? throw new ArgumentException($"broadcast group '{settings.Id}' is open to the cluster's nodes, and this node knows none");
        Peers = Members.Contains(environment.Node) ? [.. Members.Where(node => node != environment.Node).Select(NewPeer)] : [];
        _state = settings.State?.Invoke();
        _views = settings.MayJoin is null ? null : environment.Views
            ?? throw new ArgumentException($"broadcast group '{settings.Id}' needs a register for its list of members, and this node has none");
        if (Members.Count == 1 && !ViewsChange)
            Found(GroupView.Found(1, [Id]));
    }

    /// <summary>The nodes that may be members: those of the settings, or in an open group the present ones of the cluster.</summary>
    protected IReadOnlyList<NodeId> Nodes => _nodes();

    /// <summary>All members, sorted by name.</summary>
    protected IReadOnlyList<NodeId> Members { get; private set; }

    /// <summary>All members except this node. Empty when this node is not a member.</summary>
    protected IReadOnlyList<Peer> Peers { get; private set; }

    /// <summary>The incarnations that count. Null while they are not known.</summary>
    protected GroupView? View { get; private set; }

    /// <summary>The incarnations that count. These are the founders, unless the members have changed. Empty while they are not known.</summary>
    protected IReadOnlyList<ParticipantId> Founders => View?.Members ?? [];

    /// <summary>True when this incarnation counts.</summary>
    protected bool Counts { get; private set; }

    /// <summary>The latest known incarnation of each member, sorted by name. This member takes messages from no others.</summary>
    protected ParticipantId[] Heard => [.. Peers.Select(p => new ParticipantId(p.Node, p.Incarnation)).Append(Id).Order()];

    protected override void PreStart()
    {
        foreach (var node in ViewsChange ? Nodes : Members)
            SayHello(node, asks: true);
        if (Peers.Count > 0 || ViewsChange)
            Timers.StartPeriodicTimer(HelloTick.Instance, HelloTick.Instance, Settings.DigestInterval);
    }

    protected sealed override void Handle(object message)
    {
        switch (message)
        {
            case BroadcastMessage m: OnMessage(m); break;
            case PeerHint m: OnHint(m); break;
            case ChangeMembers m: OnChangeMembers(m); break;
            case MoveMembers m: OnMoveMembers(m); break;
            case RegisterRead m: OnRegisterRead(m); break;
            case RegisterWritten m: OnRegisterWritten(m); break;
            case HelloTick: OnHelloTick(); break;
            case StateTick: OnStateTick(); break;
            default: OnOther(message); break;
        }
    }

    /// <summary>Handles a message from the latest incarnation of a peer.</summary>
    protected abstract void OnMessage(Peer peer, BroadcastMessage message);

    /// <summary>Handles a timer or a message that the base class does not know.</summary>
    protected abstract void OnOther(object message);

    /// <summary>A peer is suspected, or no longer suspected, or has a new incarnation.</summary>
    protected virtual void OnPeerChanged(Peer peer)
    {
    }

    /// <summary>Total order: the last place in this member's order. It does not change while the group may be founded again, because the sequencer has ended by then.</summary>
    protected virtual LogPosition Last => default;

    /// <summary>The group was founded, for the first time or again, or this incarnation has learned its founders.</summary>
    protected virtual void OnFounded()
    {
    }

    protected void Send(Peer peer, BroadcastMessage message) =>
        Environment.Peers.Participant(peer.Node, Settings.Id).Tell(ViewsChange ? message with { InView = View?.Number ?? 0 } : message, ActorRefs.NoSender);

    protected void SendToAll(BroadcastMessage message)
    {
        foreach (var peer in Peers)
            Send(peer, message);
    }

    protected sealed override void Deliver(Item item)
    {
        ApplyToState(item);
        base.Deliver(item);
    }

    protected int RankOf(NodeId node) => _rankOf.Of(node);

    /// <summary>True when the present incarnation of <paramref name="peer"/> counts.</summary>
    protected bool CountsAsFounder(Peer peer) => Founders.Contains(new ParticipantId(peer.Node, peer.Incarnation));

    /// <summary>True for a member that the others do not wait for: it has crashed, was silent for too long, or was cut off because it is too slow.</summary>
    protected bool IsLeftOut(Peer peer) =>
        peer.IsCutOff || (Settings.Spec.Faults is FaultModel.CrashStop && peer.IsSuspected) || Now - peer.HeardAt > Settings.StabilityTimeout;

    /// <summary>This member's bit in sets of members.</summary>
    protected ulong OwnBit => 1UL << RankOf(Id.Node);

    /// <summary>True when these members are a majority.</summary>
    protected bool IsMajority(ulong ranks) => Majority.IsMetBy(ranks);

    protected HolderQuorum Majority => new(_ranks, Quorum.Majority(Members.Count));

    private void OnMessage(BroadcastMessage m)
    {
        var peer = Peers.FirstOrDefault(p => p.Node == m.From.Node);
        if (peer is null)
        {
            if (ViewsChange && m.From.Node != Id.Node && MayBeMember(m.From.Node))
                OnOutsider(m);
            else
                Refuse("not a member", m.From);
            return;
        }

        if (m.From.Incarnation < peer.Incarnation)
        {
            RefuseEarlierLife(m, peer.Incarnation);
            return;
        }

        RequireLatest(m);
        peer.HeardAt = Now;
        if (m.From.Incarnation > peer.Incarnation)
        {
            peer.Begin(m.From.Incarnation);
            OnPeerChanged(peer);
        }

        peer.InView = Math.Max(peer.InView, m.InView);

        // Hints may be wrong, and the hint that a member is back may be missing. A message that comes so long after the suspicion was sent after it.
        if (peer.IsSuspected && Settings.Spec.Faults is not FaultModel.CrashStop && Now - peer.SuspectedAt > Settings.DigestInterval)
        {
            peer.IsSuspected = false;
            OnPeerChanged(peer);
        }

        switch (m)
        {
            case Hello hello: OnHello(peer, hello); break;
            case AskState ask: OnAskState(peer, ask); break;
            case StatePart part: OnStatePart(peer, part); break;
            default: OnMessage(peer, m); break;
        }
    }

    private void RequireLatest(BroadcastMessage m)
    {
        foreach (var extent in m is Digest digest ? digest.Extents : [])
            RequireLatest(extent.Origin);
    }

    // The message may only be late. Or the sender's node has lost its memory of later incarnations: tell it their number, so that it starts above it.
    private void RefuseEarlierLife(BroadcastMessage m, long latest)
    {
        Refuse("an old incarnation", m.From);
        if (m is Hello { Asks: true })
            Environment.Peers.Participant(m.From.Node, Settings.Id).Tell(new Digest(Settings.Id, Id, false, [new Extent(new ParticipantId(m.From.Node, latest), 0, 0)]), ActorRefs.NoSender);
    }

    private void OnHello(Peer peer, Hello m)
    {
        peer.Met = true;
        (peer.KnowsView, peer.Founders, peer.Last) = (m.View?.Number ?? 0, m.Founders, m.Last);
        if (ViewsChange)
            FoundOrAdopt(m.View);
        else if (m.View is { } view && view.Number > (View?.Number ?? 0))
            Found(view);
        else
            FoundWhenAllAgree();
        if (m.Asks || IsBehind(m.View))
            SayHello(m.From.Node, asks: false);
    }

    private void FoundWhenAllAgree()
    {
        var founders = Founding();
        if (founders.Length == 0)
            return;
        var number = View?.Number ?? 0;
        if (Peers.All(p => p.KnowsView == number && p.Founders.SequenceEqual(founders)))
        {
            Found(GroupView.Found(number + 1, founders, haveNothing: View is null) with { After = Peers.Select(p => p.Last).Append(Last).Max() });
        }
        else if (!founders.SequenceEqual(_told))
        {
            _told = founders;
            foreach (var peer in Peers)
                SayHello(peer.Node, asks: false);
        }
    }

    /// <summary>
    /// The incarnations with which this member would found the group: the latest of every member. Empty until it has met all members, and while an earlier
    /// founder is still running.
    /// </summary>
    private ParticipantId[] Founding() =>
        !ViewsChange && Peers.All(p => p.Met) && (View is null || (Settings.Spec.IsUniform && View.Members.All(HasEnded)))
            ? Heard
            : [];

    // After a change of the settings, the view may name a node that is no longer a member.
    private bool HasEnded(ParticipantId founder) => !Members.Contains(founder.Node) || IsOver(founder);

    /// <summary>
    /// Greets a node. A node that is not a member leaves its view out, unless <paramref name="tells"/> is set: the view may have ended, and would then keep
    /// members that all start anew from founding the group.
    /// </summary>
    protected void SayHello(NodeId node, bool asks, bool tells = false)
    {
        if (node != Id.Node)
            Environment.Peers.Participant(node, Settings.Id).Tell(new Hello(Settings.Id, Id, asks, ViewsChange && !IsMember && !tells ? null : View, Founding(), Last), ActorRefs.NoSender);
    }

    private void Found(GroupView view)
    {
        View = view;
        Counts = view.Members.Contains(Id);
        if (!Counts && Settings.Spec.NeedsMajority)
            Log.Warning("[{0}] this node was restarted and has forgotten what it acknowledged: it delivers and broadcasts, but counts in no majority until all members have been restarted", Settings.Id);
        if (Peers.Count > 0)
            OnFounded();
        if (!Counts && TakesState)
            NeedState(null);
    }

    private void OnHelloTick()
    {
        var isFounding = View is null || Founding().Length > 0;
        foreach (var peer in Peers)
        {
            if (isFounding || !peer.Met)
                SayHello(peer.Node, asks: true);
        }

        if (ViewsChange)
            OnViewTick();
        if (_lacksState)
            NeedState(null);
        ForgetGiving();
        Early.RefuseOverdue(Now);
        Environment.Troubles[Settings.Id] = FindTrouble();
    }

    private string? FindTrouble()
    {
        if (IsLeaving)
            return BroadcastTroubles.Leaving(Settings.Id, Id.Node);
        if (IsOutside && Settings.AllNodes)
            return BroadcastTroubles.NotJoinedByItself(Settings.Id, Id.Node, Founders.Count);
        if (IsOutside && (View is not null || !Settings.Members.Contains(Id.Node)))
            return BroadcastTroubles.NotJoined(Settings.Id, Id.Node);
        if (View is null)
            return ViewsChange || Settings.Spec.NeedsMajority ? BroadcastTroubles.NotBootstrapped(Settings.Id, Members) : null;
        if (!Settings.Spec.NeedsMajority)
            return null;
        List<NodeId> counting = [.. Founders.Where(founder => !HasEnded(founder)).Select(founder => founder.Node)];
        List<NodeId> silent = [.. Peers.Where(peer => peer.IsSuspected).Select(peer => peer.Node).Intersect(counting)];
        return BroadcastTroubles.OfMajority(Settings, Members, counting, silent);
    }

    private void OnHint(PeerHint m)
    {
        if (m.Suspected)
            _suspected.Add(m.Node);
        else
            _suspected.Remove(m.Node);
        var peer = Peers.FirstOrDefault(p => p.Node == m.Node);
        if (peer is null || peer.IsSuspected == m.Suspected)
            return;
        (peer.IsSuspected, peer.SuspectedAt) = (m.Suspected, Now);
        OnPeerChanged(peer);
    }

    private sealed class HelloTick : INoSerializationVerificationNeeded
    {
        public static readonly HelloTick Instance = new();
    }
}
