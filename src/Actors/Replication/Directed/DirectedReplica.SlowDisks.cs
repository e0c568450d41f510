using Actors.Membership;

namespace Actors.Replication.Directed;

/// <summary>Each member of a directed group must have each write. So one with a slow disk is left out, and follows as a learner.</summary>
/// <remarks>A member compares its disk with those of its followers. The first member follows nobody, so it also judges itself.</remarks>
internal abstract partial class DirectedReplica
{
    /// <summary>A view has only one learner. A slow one must not keep that place from another node that is missing.</summary>
    private bool LacksAnotherNode => _record!.View.Members.Count + 1 < _record.View.Nodes.Count;

    private TimeSpan PatienceWith(Progress follower) => LacksAnotherNode ? ForDisks(SilenceLimit) : ForDiskOf(follower, SilenceLimit);

    // A slow learner that is needed would never keep up with the other disks.
    private TimeSpan PaceOf(Progress learner) => learner.Disk is { IsSlow: true } disk && disk.Sync > GroupSync ? disk.Sync : GroupSync;

    private void GoOnWithoutSlow()
    {
        if (!_serving || IsClosed || _talk.Awaited.Count > 0 || SlowMember() is not { IsNone: false } slow)
            return;
        var next = _record!.View.Without(slow);
        if (MayCarry([.. next.Members.Where(SeemsAlive)]))
            Propose(next);
    }

    // The first report of a learner's disk waits for that disk. Without a sign of life, it would be dropped and taken in without end.
    private void AskForPatience()
    {
        var answersLate = _role is ReplicaRole.Learner && !_store.AllIsSaved && ForDisks(_settings.KickAfter) > _settings.KickAfter;
        if (answersLate && !DiskStalls && !LacksAnotherNode)
            Send(Source, new Busy(_settings.Id, Epoch, Id));
    }

    private MemberId SlowMember()
    {
        var own = OwnDisk;
        foreach (var member in _record!.View.Members)
        {
            if (ProgressOf(member)?.Disk is not { } disk)
                continue;
            if (disk.LimpsBeside(own))
                return member;
            if (IsHead && own.LimpsBeside(disk))
                return Id;
        }

        return default;
    }

    private bool MayCarry(IReadOnlyList<MemberId> members) =>
        members.Count >= Math.Max(MinInView, _record!.View.Nodes.Count - 1) && SufficeForWrites(members);

    private bool StaysLearner(Progress learner) => learner.Disk is { IsSlow: true } && !OwnDisk.IsSlow && MayCarry(_record!.View.Members);
}
