using Actors.Membership;

namespace Actors.Replication.Directed;

/// <summary>A replica whose node stops in order proposes a view without itself. The authority takes one proposal for each view.</summary>
internal abstract partial class DirectedReplica
{
    protected override bool PursueStop()
    {
        // The directory may be stopping too. Giving up costs no quorum: the others leave a silent member out.
        var isOverdue = StoppingFor >= _settings.ElectionTimeout && Now - _enteredAt >= _settings.ElectionTimeout;
        if (IsJoining || isOverdue || WhyStays(Id, _record!.View, SeemsAlive) is not null)
            return true;
        if (_serving || _role is ReplicaRole.Learner)
            Propose(_record.View.Without(Id));
        return false;
    }

    // All members of an active view have answered the authority. Since then, a replica hears only its neighbours.
    private bool SeemsAlive(MemberId member) => member != SilentNeighbour && !_suspected.Contains(member.Node);
}
