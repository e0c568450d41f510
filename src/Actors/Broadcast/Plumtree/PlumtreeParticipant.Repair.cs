using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>This part repairs trees by announcements and grafts, and joins the parts of an overlay that has fallen apart.</summary>
internal sealed partial class PlumtreeParticipant
{
    private const int ShuffleTicks = 10;
    private const int RumorTicks = 2;

    private readonly HashSet<BroadcastTree> _unannounced = [], _behind = [];
    private readonly Dictionary<BroadcastTree, (NodeId From, long UpTo, long Due)> _rumors = [];     // messages that only a stranger has announced
    private long _ticks;

    private static IEnumerable<BroadcastTree> AheadOf(NodeId neighbor, IEnumerable<BroadcastTree> trees) => trees.Where(tree => tree.UpTo > tree.Has(neighbor));

    private void OnDigestTick()
    {
        _view.Tick();
        _forest.Trim(Now);
        foreach (var node in _view.Neighbors)
            Announce(node, AheadOf(node, _forest.Trees), asks: true);
        if (++_ticks % ShuffleTicks == 0)
        {
            _view.BeginShuffle();
            TellStranger();
        }

        FollowRumors();
    }

    /// <summary>Tells a neighbor how far this member is. An announcement that asks is also the heartbeat, so it is sent even when it is empty.</summary>
    private void Announce(NodeId to, IEnumerable<BroadcastTree> trees, bool asks)
    {
        var chunks = trees.Where(tree => tree.UpTo > 0).Select(tree => new Announcement(tree.Last, tree.Depth)).Chunk(Frames.Entries);
        foreach (var chunk in asks ? chunks.DefaultIfEmpty([]) : chunks)
            Send(to, new IHave(Settings.Id, Id, asks, chunk));
    }

    private void OnIHave(IHave m)
    {
        var named = new List<BroadcastTree>();
        foreach (var (last, depth) in m.Announcements)
        {
            if (TreeOf(last.Origin) is not { } tree)
                continue;
            Note(tree, m.From.Node, last.Sequence, depth);
            if (tree.IsShortcut(m.From.Node))
                GraftTo(m.From.Node, tree);
            named.Add(tree);
        }

        if (m.Asks)
            Announce(m.From.Node, named, asks: false);
    }

    private void Note(BroadcastTree tree, NodeId neighbor, long has, byte depth)
    {
        tree.Note(neighbor, has, depth);
        if (has > tree.UpTo && _behind.Add(tree))
            PlanRepair();
    }

    private void OnRepairTick()
    {
        foreach (var node in _view.Neighbors)
            Announce(node, AheadOf(node, _unannounced).Where(tree => tree.Lazy.Contains(node)), asks: false);
        _unannounced.Clear();
        _behind.RemoveWhere(tree => !tree.IsBehind || _forest.TreeOf(tree.Origin) != tree);
        foreach (var tree in _behind)
        {
            PlanRepair();
            if (tree.DueGraft(Now, Settings, Random) is { } node)
                GraftTo(node, tree);
        }
    }

    private void GraftTo(NodeId node, BroadcastTree tree)
    {
        if (tree.Parent is { } former && former != node)
            Send(former, new Prune(Settings.Id, Id, tree.Origin));
        tree.Parent = node;
        Send(node, new Graft(Settings.Id, Id, tree.Origin, tree.UpTo));
    }

    private void OnGraft(Graft m)
    {
        if (TreeOf(m.Origin) is not { } tree)
            return;
        tree.Lazy.Remove(m.From.Node);
        if (m.After < tree.Forgotten)
            Send(m.From.Node, new Gossip(Settings.Id, Id, new MessageId(tree.Origin, tree.Forgotten + 1), tree.Depth, Skips: true, More: false, []));
        Push(m.From.Node, tree, m.After);
    }

    /// <summary>After a partition, each side has full views of its own members. Only a member from the whole list can be on the other side.</summary>
    private void TellStranger()
    {
        if (_view.DrawStranger() is not { } stranger)
            return;
        foreach (var extents in _forest.Trees.Where(tree => tree.UpTo > 0).Select(tree => new Extent(tree.Origin, tree.UpTo, tree.UpTo)).Chunk(Frames.Entries))
            Send(stranger, new Digest(Settings.Id, Id, false, extents));
    }

    private void OnDigest(Digest m)
    {
        foreach (var extent in m.Extents)
        {
            if (TreeOf(extent.Origin) is { } tree && extent.UpTo > tree.UpTo)
                _rumors.TryAdd(tree, (m.From.Node, extent.UpTo, _ticks + RumorTicks));
        }
    }

    /// <summary>Makes a stranger a neighbor, if no neighbor has got the stranger's messages in time.</summary>
    private void FollowRumors()
    {
        var due = _rumors.Where(rumor => rumor.Value.Due <= _ticks).ToList();
        due.ForEach(rumor => _rumors.Remove(rumor.Key));
        foreach (var stranger in due.Where(rumor => rumor.Key.UpTo < rumor.Value.UpTo && !rumor.Key.IsBehind).Select(rumor => rumor.Value.From).Distinct())
            _view.Invite(stranger, urgent: true);
    }
}
