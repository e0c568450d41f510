using Actors.Membership;
using Actors.Replication;
using Actors.Storage;

namespace Actors.Swarms;

/// <summary>The replicas that have once acknowledged all that was committed, at most the lag of a member earlier.</summary>
internal sealed class CatchUps(Simulation simulation, GroupSettings settings)
{
    private readonly HashSet<MemberId> _caughtUp = [];
    private readonly Dictionary<MemberId, List<(long Commit, TimeSpan At)>> _recent = [];

    public bool Contains(MemberId id) => _caughtUp.Contains(id);

    /// <param name="commit">The commit index of the replica that gets the acknowledgement.</param>
    public void OnAcknowledged(MemberId id, long durable, long commit)
    {
        if (!_caughtUp.Contains(id) && Lately(id, commit) <= durable)
            _caughtUp.Add(id);
    }

    private long Lately(MemberId id, long commit)
    {
        _recent.TryAdd(id, []);
        _recent[id].Add((commit, simulation.Now));
        var lag = 2 * SyncTimes.Stretch(settings.LongestLag / 2, simulation.Nodes.Max(node => node.Disk.LatestSync));
        _recent[id].RemoveAll(seen => simulation.Now - seen.At > settings.LongestLag + SyncTimes.LongestTimeout);
        return _recent[id].Where(seen => simulation.Now - seen.At <= lag).Min(seen => seen.Commit);
    }
}
