using Actors.Membership;
using Actors.Timing;

namespace Actors.Replication;

/// <summary>A heartbeat between two nodes for all their idle groups.</summary>
/// <param name="Group">One of the idle groups. The message is sent between its replicas.</param>
/// <param name="From">The node that sends the heartbeat.</param>
/// <param name="Run">The run of that node. It grows when a replica there ends or stops leading, because backups may be idle under that replica.</param>
internal sealed record NodeBeat(GroupId Group, NodeId From, long Run) : ReplicationMessage(Group);

/// <summary>The nodes whose heartbeats replace those of the idle groups. A group stays idle while such a node is heard, and its run stays the same.</summary>
/// <remarks>Each heartbeat of a node needs one comparison, however many groups are idle under it.</remarks>
internal sealed class NodeBeats
{
    private const int BeatsPerLimit = 6;

    private readonly SortedDictionary<NodeId, Peer> _peers = [];

    /// <summary>The interval of the heartbeats; null when no group is idle.</summary>
    public TimeSpan? Interval => _peers.Values.Where(p => p.Groups.Count > 0).Select(p => (TimeSpan?)p.ShortestLimit / BeatsPerLimit).Min();

    /// <summary>The nodes that must get a heartbeat, each with the group through which it is sent.</summary>
    public IEnumerable<(NodeId To, GroupId Group)> Due => _peers.Where(p => p.Value.Groups.Count > 0).Select(p => (p.Key, p.Value.Groups.First().Key));

    /// <summary>Notes that <paramref name="group"/> is idle while <paramref name="node"/> is heard.</summary>
    /// <param name="group">The group.</param>
    /// <param name="node">The node, which was heard just now.</param>
    /// <param name="run">The run of the node under which the group may be idle; 0 for any run.</param>
    /// <param name="limit">The silence of the node that wakes the group.</param>
    /// <param name="now">Now.</param>
    public void Rely(GroupId group, NodeId node, long run, TimeSpan limit, TimeSpan now)
    {
        if (!_peers.TryGetValue(node, out var peer))
            _peers.Add(node, peer = new Peer());
        if (peer.Groups.Count == 0)
            peer.ShortestLimit = TimeSpan.MaxValue;
        peer.Groups[group] = (run, limit);
        peer.ShortestLimit = limit < peer.ShortestLimit ? limit : peer.ShortestLimit;
        peer.HeardAt = now;
        if (run != 0)
            peer.IsBroken |= run < peer.Run;
        peer.Run = Math.Max(peer.Run, run);
    }

    /// <summary>Notes that <paramref name="group"/> is no longer idle.</summary>
    public void End(GroupId group)
    {
        foreach (var peer in _peers.Values)
            peer.Groups.Remove(group);
    }

    /// <summary>The node under which a backup of <paramref name="group"/> is idle, if it has missed a heartbeat.</summary>
    public (NodeId Node, TimeSpan Silence)? LatePrimaryOf(GroupId group, TimeSpan now, OwnPauses? pauses)
    {
        foreach (var (node, peer) in _peers)
        {
            var isOfPrimary = peer.Groups.TryGetValue(group, out var idle) && idle.Run != 0;
            if (isOfPrimary && peer.SilenceAt(now, pauses) is var silence && silence > 2 * idle.Limit / BeatsPerLimit)
                return (node, silence);
        }

        return null;
    }

    /// <summary>Notes a heartbeat of <paramref name="node"/>.</summary>
    public void Heard(NodeId node, long run, TimeSpan now)
    {
        if (!_peers.TryGetValue(node, out var peer) || run < peer.Run)
            return;     // the heartbeat is late
        peer.IsBroken |= run > peer.Run;
        (peer.Run, peer.HeardAt) = (run, now);
    }

    /// <summary>Returns the groups that must wake, each with the node that caused it and the time at which that node was last heard. These groups are no longer idle.</summary>
    /// <param name="now">Now.</param>
    /// <param name="pauses">The pauses of this process. Time in which it was not scheduled does not count as silence, for up to twice the silence that wakes a group.</param>
    public IReadOnlyList<(GroupId Group, NodeId Node, TimeSpan HeardAt)> TakeBroken(TimeSpan now, OwnPauses? pauses = null)
    {
        List<(GroupId, NodeId, TimeSpan)>? broken = null;
        foreach (var (node, peer) in _peers)
        {
            var silence = peer.SilenceAt(now, pauses);
            if (!peer.IsBroken && silence < peer.ShortestLimit)
                continue;
            peer.IsBroken = false;
            foreach (var (group, (run, limit)) in peer.Groups)
            {
                if ((run != 0 && run < peer.Run) || silence >= limit)
                    (broken ??= []).Add((group, node, peer.HeardAt));
            }
        }

        if (broken is null)
            return [];
        foreach (var (group, _, _) in broken)
            End(group);
        return broken;
    }

    private sealed class Peer
    {
        public SortedDictionary<GroupId, (long Run, TimeSpan Limit)> Groups { get; } = [];

        public TimeSpan ShortestLimit { get; set; } = TimeSpan.MaxValue;

        public TimeSpan HeardAt { get; set; }

        public long Run { get; set; }

        public bool IsBroken { get; set; }

        public TimeSpan SilenceAt(TimeSpan now, OwnPauses? pauses) =>
            pauses?.SilenceSince(HeardAt, now, 2 * ShortestLimit) ?? now - HeardAt;
    }
}
