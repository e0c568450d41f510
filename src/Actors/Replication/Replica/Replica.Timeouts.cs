using Actors.Membership;
using Actors.Storage;
using Actors.Timing;

namespace Actors.Replication;

/// <summary>How long a replica waits for others on slow disks and on a busy machine.</summary>
internal abstract partial class Replica
{
    protected readonly OwnPauses _pauses;
    protected readonly Patience _patience;

    protected DiskReport OwnDisk => _environment.Syncs.At(Now)?.Report ?? default;

    /// <summary>The time of a sync that the group has to put up with.</summary>
    protected virtual TimeSpan GroupSync => OwnDisk.Sync;

    /// <summary>See <see cref="Views.Trailing"/>.</summary>
    protected virtual IEnumerable<MemberId> Trailing => [];

    /// <summary>True when a save has been on its way to the disk for as long as another member may owe an answer.</summary>
    protected bool DiskStalls => _store.Saves.OwedFor(Now) is var owed && owed >= _settings.KickAfter
        && SilenceSince(Now - owed) >= ForDisks(_settings.KickAfter);      // a pause of this process is not the fault of its disk

    /// <summary>The configured silence after which the leader or a neighbour has failed, or a longer one on a busy machine.</summary>
    protected TimeSpan SilenceLimit => _environment.Clock is IKnowsLoad { IsStarved: true } ? _patience.Longest : _patience.At(Now);

    private ReplicaCondition DiskConditions => _environment.DiskCondition
        | (DiskStalls ? ReplicaCondition.DiskStalls : ReplicaCondition.None)
        | (OwnDisk.IsSlow ? ReplicaCondition.DiskSlow : ReplicaCondition.None);

    /// <summary>How long another replica has been silent. Pauses of this process do not count, for up to two election time-outs.</summary>
    protected TimeSpan SilenceSince(TimeSpan heardAt) => _pauses.SilenceSince(heardAt, Now, LongestPauseSince(heardAt));

    public TimeSpan ForDisks(TimeSpan timeout) => SyncTimes.Stretch(timeout, GroupSync);

    /// <summary>Lengthens a time-out for a follower. One that delays no write gets the time that its own disk needs.</summary>
    protected TimeSpan ForDiskOf(Progress follower, TimeSpan timeout)
    {
        var delaysWrites = View!.IsMember(follower.Id) && !View.Trailing.Contains(follower.Id);
        return SyncTimes.Stretch(ForDisks(timeout), delaysWrites ? TimeSpan.Zero : follower.Disk?.Sync ?? TimeSpan.Zero);
    }

    /// <summary>True when the settings allow writes to wait for these members only, and not for a slow one.</summary>
    protected bool SufficeForWrites(IReadOnlyList<MemberId> members)
    {
        var survivesRegion = _settings.RegionOf is not { } regionOf || members.DistinctBy(member => regionOf(member.Node)).Count() > 1;
        return !_settings.WaitForSlowDisks && members.Count >= Math.Max(2, _settings.MinInView) && survivesRegion;
    }

    protected void NoteTick()
    {
        _pauses.Tick(Now);
        if (_pauses.AreFrequent(Now))
            _patience.Starved(Now);
    }
}
