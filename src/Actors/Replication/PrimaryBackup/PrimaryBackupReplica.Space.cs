namespace Actors.Replication.PrimaryBackup;

/// <summary>An exhausted primary hands over. An exhausted backup is spared, under <c>commit = all</c> as a learner.</summary>
internal sealed partial class PrimaryBackupReplica
{
    protected override bool IsHeard(Progress follower) => _idleness.IsIdle || base.IsHeard(follower);

    protected override bool CanDoWithout(Progress follower)
    {
        if (!_views.Newest.IsMember(follower.Id))
            return Vacancy.IsNone;
        return _settings.Commit is not CommitRule.All && _views.IsQuorum(id => IsOwn(id) || StandsIn(FollowerOf(id)));

        bool StandsIn(Progress? other) => other is not null && CanAcknowledge(other) && !other.Space.IsExhaustedAt(0);
    }

    private void HandOverIfExhausted()
    {
        if (_successor.IsNone && _space.Overflowing == Id)
            HandOver(_space.OfMembers().Where(member => member.HasRoom).MaxBy(member => DurableAt(member.Id)).Id.Node);
    }
}
