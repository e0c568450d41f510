using Actors.Membership;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>
/// Checks both sides of a chain's leases, each by the node's own clock: the reader has a lease, and the next tail waits for its end.
/// </summary>
internal sealed class LeaseInvariants(World world, GroupSettings settings, ViewHistory views, Func<NodeId, LogOnDisk> diskOf)
{
    private static readonly TimeSpan Rounding = TimeSpan.FromMicroseconds(2);      // of a promise on the wire and on the disk

    // of the latest question that was answered with this epoch
    private readonly Dictionary<(Life Life, Epoch Epoch), TimeSpan> _askedAt = [];

    private readonly Dictionary<NodeId, GroupSettings> _own = [];       // of each node's present run
    private Epoch? _leftOutIn;      // the view that has left out a reader, until a tail has waited for its lease

    public void OnStart(NodeId node, GroupSettings own) => _own[node] = own;

    public void OnGranted(Life life, Epoch epoch, TimeSpan askedAt)
    {
        if (askedAt >= _askedAt.GetValueOrDefault((life, epoch)))
            _askedAt[(life, epoch)] = askedAt;
    }

    /// <summary>The directory has applied a request. The history does not have its record yet.</summary>
    public void OnRecord(GroupRecord record)
    {
        if (!settings.HasLeases || views is not { Latest: { } latest, LastActive: { } active } || record.Epoch <= latest.Epoch)
            return;
        var readers = settings.Reads is ReadGuard.Any ? active.View.Members : [active.View.Members[^1]];
        if (record.Epoch != latest.Epoch.Next())
            _leftOutIn = null;      // after a loss of the directory, the members may never learn of the latest view
        else if (readers.Any(reader => latest.View.IsMember(reader) && !record.View.IsMember(reader)))
            _leftOutIn = record.Epoch;
    }

    /// <summary>A member answers a read by itself. It has read its state already.</summary>
    public void OnRead(ReplicaRun run)
    {
        var own = _own[run.Node];
        var mayRead = own.Reads is ReadGuard.Any || views[run.Epoch]!.View.Members[^1].Node == run.Node;
        var age = _askedAt.TryGetValue((run.Life, run.Epoch), out var askedAt) ? run.Now - askedAt : TimeSpan.MaxValue;
        var holds = mayRead && age < own.LeaseDuration;
        world.Require(holds, "Reads Hold A Lease", $"{run.Node} answers a read, but has no lease of epoch {run.Epoch} now");
        if (!holds)
            return;

        // Any other member may be the next tail.
        foreach (var member in views[run.Epoch]!.View.Members.Where(id => id.Node != run.Node))
        {
            var disk = diskOf(member.Node);
            world.Require(
                !disk.Shows(member) || age * (1 + own.MaxClockDrift) <= disk.PromisedSilence + Rounding, "Leases Keep Within All Promises",
                $"{run.Node} reads by a lease of the age {age}, but {member} would wait only for {disk.PromisedSilence}");
        }
    }

    /// <summary>A tail does something that must wait until no earlier reader has a lease.</summary>
    public void OnSpeaking(ReplicaRun run, string act)
    {
        var own = _own[run.Node];
        if (_leftOutIn is not { } epoch || run.Epoch < epoch || own.Reads != settings.Reads)
            return;
        var (waited, needed) = (run.KnowsFor(epoch), own.LeaseDuration * (1 + own.MaxClockDrift));
        if (run.Disk.PromisedSilence - Rounding > needed)
            needed = run.Disk.PromisedSilence - Rounding;       // an earlier run has promised more
        world.Require(
            waited >= needed, "New Tails Wait For Leases",
            $"{run.Node} {act} {waited.TotalMilliseconds} ms after it learned of epoch {epoch}, not {needed.TotalMilliseconds} ms");
        _leftOutIn = null;
    }
}
