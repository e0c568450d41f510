using Actors.Membership;

namespace Actors.Replication.Directed;

/// <summary>Each member of a directed group must have each write. So one with a slow disk is left out, and follows as a learner.</summary>
/// <remarks>A member compares its disk with those of its followers. The first member follows nobody, so it also judges itself.</remarks>
internal abstract partial class DirectedReplica
{
    private void GoOnWithoutSlow()
    {
        if (!_serving || IsClosed || _talk.Awaited.Count > 0 || SlowMember() is not { IsNone: false } slow)
            return;
        var next = _record!.View.Without(slow);
        if (MayCarry([.. next.Members.Where(SeemsAlive)]))
            Propose(next);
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

    // A view has only one learner. The slow node must not take that place from another node that is missing.
    private bool MayCarry(IReadOnlyList<MemberId> members) =>
        members.Count >= Math.Max(_record!.MinInView, _record.View.Nodes.Count - 1) && SufficeForWrites(members);

    private bool StaysLearner(Progress learner) => learner.Disk is { IsSlow: true } && !OwnDisk.IsSlow && MayCarry(_record!.View.Members);
}
