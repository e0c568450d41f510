using Actors.Membership;
using Actors.Replication.Directed;
using Akka.Actor;

namespace Actors.Replication.PrimaryBackup;

/// <summary>One replica of a primary-backup group whose views come from the directory: the first member of the view is the primary, and nobody votes.</summary>
/// <remarks>
/// An entry is committed when every member of the view holds it durably. So each member may be the next primary, and the last remaining member is enough for the group to go on.
/// A primary leads an epoch in one run only. The next run cannot rely on entries that the earlier one sent without holding them durably, or on answers to the earlier one's read rounds.
/// So the next run asks the directory for a later epoch.
/// </remarks>
internal sealed class DirectedPrimaryBackupReplica : DirectedReplica
{
    public DirectedPrimaryBackupReplica(ReplicationEnvironment environment, GroupSettings settings, IActorRef writer) : base(environment, settings, writer)
    {
    }

    public static Props Props(ReplicationEnvironment environment, GroupSettings settings, IActorRef writer)
        => LocalProps.Create(() => new DirectedPrimaryBackupReplica(environment, settings, writer));

    private IEnumerable<Progress> Backups => _followers.All.Where(f => _record!.View.IsMember(f.Id));

    // ---- Views ----

    protected override bool MayGoOn(GroupRecord record) => record.View.Members[0] != Id;

    // A primary that was restarted cannot lead its last view again. It asks for a later one, and gets the present view if that is later already.
    protected override AuthorityRequest WayOn() => IsHead ? new ChangeView(_settings.Id, _record!.Epoch, _record.View) : base.WayOn();

    protected override void Unlink()
    {
        base.Unlink();
        _followers.Clear();
        foreach (var client in _reads.Clear().Distinct())
            _clients.Redirect(client, 0);
    }

    protected override void Link(GroupRecord record, bool mayHaveServed)
    {
        if (!IsHead)
        {
            _predecessor = record.View.Members[0];
            return;
        }

        foreach (var id in record.View.Members.Concat(record.View.Learners).Where(id => id != Id))
            _followers.Put(NewFollower(id));
    }

    protected override void Serve(GroupRecord record)
    {
        if (IsHead)
            TakeRole(ReplicaRole.Primary);
        else
            TakeRole(ReplicaRole.Backup);
    }

    protected override void Beat()
    {
        ShipToAll(greet: true);
        AdvanceReads();
        UpdateGroupTerms();
        MeasureLag();
    }

    protected override MemberId SilentFollower => _followers.All.FirstOrDefault(IsSilent)?.Id ?? default;

    // ---- Entries and reads ----

    protected override void OnDurable()
    {
        AdvanceCommit();
        if (!_predecessor.IsNone)
            AcknowledgeSoon();
        AskDirectoryIfDue();
    }

    protected override void AdvanceCommit()
    {
        if (!_serving || !IsHead || !PromiseIsDurable)
            return;
        var index = Backups.Select(f => f.Match).Append(_log.Durable).Min();
        if (index > _commit)
            CommitAndAnswer(index);
    }

    protected override bool MayAnswerReads => _serving && _commit >= _entered;

    /// <summary>All members must answer a read round. One of them is in any later view, and would have joined that view before it served.</summary>
    protected override long AnsweredByQuorum => Backups.Select(f => f.Answered).Append(long.MaxValue).Min();

    protected override TimeSpan ConfirmedByMembers(TimeSpan now, Progress? receiver) =>
        HasLatest ? Backups.Where(f => f != receiver).Select(f => f.ConfirmedAt).Append(now).Min() : Freshness.Never;
}
