using Actors.Membership;
using Actors.Storage;
using Akka.Event;

namespace Actors.Replication.PrimaryBackup;

/// <summary>With <c>commit = all</c>, a view lets a member with a slow disk trail: writes do not wait for it.</summary>
/// <remarks>The member keeps its vote, and all quorums stay the same. So the group survives the same failures as before.</remarks>
internal sealed partial class PrimaryBackupReplica
{
    /// <summary>A hand-over that fails has delayed the writes, so the next one waits.</summary>
    private static readonly TimeSpan HandOverInterval = TimeSpan.FromSeconds(5);

    protected override IEnumerable<MemberId> Trailing => _views.Trailing;

    // The quickest quorum sets the pace, so one slow disk lengthens no time-out.
    protected override TimeSpan GroupSync => IsLeader
        ? new TimeSpan(-_views.ReachedByQuorum(member => -(DiskOf(member) ?? OwnDisk).Sync.Ticks))
        : base.GroupSync;

    private DiskReport? DiskOf(MemberId member) => IsOwn(member) ? OwnDisk : FollowerOf(member)?.Disk;

    private void ReviewDisks()
    {
        var allowsTrailing = _settings.Commit is CommitRule.All && _applier.Level >= GroupLevel.TrailingMembers;
        if (!allowsTrailing || _views.IsPending || !MayChangeMembers || !_successor.IsNone)
            return;
        var view = _views.Newest;
        if (view.Trailing.FirstOrDefault(MayBeAwaited) is { IsNone: false } well)
        {
            _logger.Info("[{0}] writes wait for {1} again", _settings.Id, well.Node);
            ChangeView(view, view.Trailing.Except([well]));
        }
        else if (view.Members.FirstOrDefault(ShouldTrail) is { IsNone: false } slow)
        {
            _logger.Warning("[{0}] the disk of {1} is slow, so writes no longer wait for it", _settings.Id, slow.Node);
            ChangeView(view, [.. view.Trailing, slow]);
        }
        else if (view.Trailing.Contains(Id) && Now >= _handOverUntil + HandOverInterval)
        {
            HandOver(view.Members.Except(view.Trailing).MinBy(member => DiskOf(member)?.Sync ?? TimeSpan.MaxValue).Node);
        }
    }

    private bool MayBeAwaited(MemberId member)
    {
        var isWell = DiskOf(member) is { IsSlow: false } && FollowerOf(member)?.KeepsUp(_commit, _settings, Now, GroupSync) != false;
        return isWell || _settings.WaitForSlowDisks;
    }

    private bool ShouldTrail(MemberId member)
    {
        var view = _views.Newest;
        if (DiskOf(member) is not { IsSlow: true } disk || view.Trailing.Contains(member))
            return false;
        return MayCarry(view, [.. view.Members.Except(view.Trailing).Where(other => Answers(other) && disk.LimpsBeside(DiskOf(other)))]);
    }

    private bool MayCarry(View view, IReadOnlyList<MemberId> awaited) =>
        awaited.Count >= Quorum.Majority(view.Members.Count) && SufficeForWrites(awaited);

    // When the view shrinks, writes may need the slow members again.
    private View WithTrailing(View view, IEnumerable<MemberId> slow)
    {
        MemberId[] trailing = [.. slow.Where(view.IsMember)];
        return view with { Trailing = trailing.Length > 0 && MayCarry(view, [.. view.Members.Except(trailing)]) ? trailing : [] };
    }
}
