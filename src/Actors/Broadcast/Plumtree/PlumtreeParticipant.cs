using Actors.Membership;
using Akka.Actor;

namespace Actors.Broadcast;

/// <summary>
/// A member of a large group (Leitão, Pereira and Rodrigues, SRDS 2007). It pushes messages down a tree, and announces them to its other neighbors. It
/// delivers in FIFO order.
/// </summary>
/// <remarks>Each origin has its own tree. In a shared tree, concurrent senders would prune each other's links.</remarks>
internal sealed partial class PlumtreeParticipant : ParticipantBase, IOverlayHost
{
    private readonly HyParView _view;
    private readonly Forest _forest;
    private readonly BroadcastTree _own;
    private readonly Queue<Item> _undelivered = new();      // own messages, until the next flush
    private readonly HashSet<BroadcastTree> _unpushed = [];

    public PlumtreeParticipant(BroadcastEnvironment environment, BroadcastSettings settings, Lives lives) : base(environment, settings, lives)
    {
        _view = new HyParView(settings, Id, Random, this);
        _forest = new Forest(settings);
        _own = _forest.TreeOf(Id)!;
        _own.Parent = Id.Node;
        _ticks = Random.Next(ShuffleTicks);
    }

    protected override BroadcastView KnownView => new(1, [.. _view.NeighborRuns.Append(Id).Order()], _view.Neighbors.Count > 0 || Settings.Members.Count == 1);

    public void Send(NodeId to, BroadcastMessage message) => Environment.Peers.Participant(to, Settings.Id).Tell(message, ActorRefs.NoSender);

    public void OnNeighborUp(NodeId node) => Announce(node, AheadOf(node, _forest.Trees), asks: false);

    public void OnNeighborDown(NodeId node)
    {
        foreach (var tree in _forest.Trees)
            tree.RemoveNeighbor(node);
    }

    protected override void PreStart()
    {
        _view.Tick();
        Timers.StartPeriodicTimer(DigestTick.Instance, DigestTick.Instance, Settings.DigestInterval);
    }

    protected override void Handle(object message)
    {
        switch (message)
        {
            case BroadcastMessage m when !_view.IsMember(m.From.Node) || m.From.Node == Id.Node: Refuse("not a member", m.From); break;
            case BroadcastMessage m when !_view.Hear(m.From): Refuse("an old incarnation", m.From); break;
            case OverlayMessage m: _view.Handle(m); break;
            case Digest m: OnDigest(m); break;
            case Gossip or IHave or Graft or Prune when !_view.Confirm(((BroadcastMessage)message).From): break;
            case Gossip m: OnGossip(m); break;
            case IHave m: OnIHave(m); break;
            case Graft m: OnGraft(m); break;
            case Prune m: TreeOf(m.Origin)?.Lazy.Add(m.From.Node); break;
            case BroadcastMessage m: Refuse("not of this group's order", m.GetType().Name); break;
            case DigestTick: OnDigestTick(); break;
            case RepairTick: OnRepairTick(); break;
            case PeerHint { Suspected: true } m: _view.Remove(m.Node); break;
            case PeerHint: break;
            default: Unhandled(message); break;
        }
    }

    protected override MessageId? Broadcast(ReadOnlyMemory<byte> payload)
    {
        if (!_forest.HasRoom(payload, Now))
            return null;
        _undelivered.Enqueue(Append(_own, payload.ToArray()));      // the caller may reuse its buffer while the message is kept
        return _own.Last;
    }

    protected override void Flush()
    {
        foreach (var tree in _unpushed)
        {
            foreach (var node in _view.Neighbors.Where(node => !tree.Lazy.Contains(node)))
                Push(node, tree, Math.Max(tree.Pushed, tree.Has(node)));
            tree.Pushed = tree.UpTo;
            _unannounced.Add(tree);
        }

        _unpushed.Clear();
        PlanRepair();
        while (_undelivered.TryDequeue(out var item))
            Deliver(item);
    }

    private void OnGossip(Gossip m)
    {
        if (m.Payloads.Any(payload => payload.Length > Settings.MaxMessageBytes))
        {
            Refuse("too long", m.First);
            return;
        }

        if (TreeOf(m.First.Origin) is not { } tree)
            return;
        var (from, before) = (m.From.Node, tree.UpTo);
        if (tree != _own)
            Take(tree, m);
        Note(tree, from, m.First.Sequence + m.Payloads.Count - 1, m.Depth);
        if (tree.UpTo > before)
            tree.Parent ??= from;
        if (tree.Parent is { } parent && parent != from)
            Send(from, new Prune(Settings.Id, Id, tree.Origin));
        else if (m.More && tree.UpTo > before)
            GraftTo(from, tree);
    }

    /// <summary>Delivers the messages that are next. Messages behind a gap are dropped, because the answer to a graft brings them again.</summary>
    private void Take(BroadcastTree tree, Gossip m)
    {
        var sequence = m.First.Sequence - 1;
        if (m.Skips && sequence > tree.UpTo)
        {
            Miss(tree.Origin, sequence, sequence - tree.UpTo);
            tree.SkipTo(sequence);
        }

        foreach (var payload in m.Payloads)
        {
            if (++sequence <= tree.UpTo)
                CountDuplicate();
            else if (sequence == tree.UpTo + 1)
                Deliver(Append(tree, payload));
        }
    }

    private Item Append(BroadcastTree tree, ReadOnlyMemory<byte> payload)
    {
        _unpushed.Add(tree);
        QueueFlush(Settings.BatchDelay);
        return _forest.Append(tree, payload, Now);
    }

    private void Push(NodeId to, BroadcastTree tree, long after)
    {
        foreach (var (i, frame) in Frames.Of(tree.KeptAfter(after)).Take(Frames.InAnswer).Index())
            Send(to, new Gossip(Settings.Id, Id, frame[0].Id, tree.Depth, Skips: false, More: i == Frames.InAnswer - 1, frame.ConvertAll(item => item.Payload)));
    }

    private BroadcastTree? TreeOf(ParticipantId origin)
    {
        RequireLatest(origin);
        var tree = _view.IsMember(origin.Node) ? _forest.TreeOf(origin) : null;
        if (tree is null)
            Refuse(_view.IsMember(origin.Node) ? "an old incarnation" : "not a member", origin);
        return tree;
    }
}
