using Actors.Membership;

namespace Actors.Replication.PrimaryBackup;

/// <summary>In a cluster with a root, no replica founds a durable group. The root gives the first entry to the first members.</summary>
internal sealed partial class PrimaryBackupReplica
{
    private bool IsBegunByRoot => !_settings.IsLossy && _environment.Root is { BeginsGroups: true };

    private IReadOnlyList<NodeId>? RecordedFounders => _environment.Root?.FoundersOf(_settings);

    // A node with an old copy of the root must not begin a lossy group on the nodes that the group has left.
    private bool MayFoundWith(NodeId other) =>
        RecordedFounders is not { } founders || (founders.Contains(other) && founders.Contains(_environment.Node));

    private void BeginOrJoin()
    {
        // A folder that has deleted its copy is empty again, and the first entry still names it.
        if (IsEmpty && _records.Genesis.IsEmpty && _environment.Root!.FirstEntryOf(_settings.Id) is { } first
            && first.Position > _records.LeftOutBy)
        {
            StartWith(first);
            if (_views.Newest.Members[0] == Id)
                OnPeerHint(new PeerHint(default, Suspected: true));      // there is no primary to wait for
        }
        else if (_environment.Root!.HoldersOf(_settings.Id) is not null || !IsEmpty)
        {
            SendToOthers(JoinRequest());
        }
    }

    // A second process had a member's name for a while, and was refused. Its learner would keep the group from moving for ever.
    private void DropSecondFolder()
    {
        foreach (var learner in _environment.Root is null ? [] : _views.Newest.Learners)
        {
            var hasMember = _views.Newest.Members.Any(member => member.Node == learner.Node && Answers(member));
            if (hasMember && MayChangeMembers && (learner.Node == Id.Node || !HeardWithin(learner, _settings.KickAfter)))
                ChangeView(_views.Newest.Without(learner));
        }
    }

    // A new primary counts each member as alive for one time-out. A removal must not leave the group to one that is dead.
    private bool AwaitsFirstAnswers(MembersRequest request) => _environment.Root is not null && !request.Join
        && _views.Newest.Members.Any(member => member.Node != request.Node && FollowerOf(member) is { Match: 0 } && Answers(member));

    // All members that this replica knows may have been replaced. The present primary then tells it where it stands.
    private void LookForMovedGroup()
    {
        if (_role is ReplicaRole.Candidate && _environment.Root is { BeginsGroups: true })
            SendToOthers(JoinRequest());
    }
}
