using Actors.Membership;
using Akka.Event;

namespace Actors.Replication.PrimaryBackup;

/// <summary>A lossy group prefers availability to consistency. Its primary answers a command as soon as it has applied the command itself, and a failover reports how many entries are known to be lost.</summary>
/// <remarks>
/// Only commands run ahead of the quorum. Elections, views and the entries that backups apply work as in other groups. A node keeps its promises
/// on disk, so each epoch has one primary, and no epoch repeats. Log and state are in memory, so a replica gets a new member id at each start.
/// </remarks>
internal sealed partial class PrimaryBackupReplica
{
    private LogPosition _heardOf;       // the last entry that is known to have been answered, here or elsewhere
    private bool _handedOver;           // the primary has asked this candidate to take over, and answers nothing more

    protected override bool IsHandedOver => _handedOver && _role is ReplicaRole.Primary;

    private Epoch _misnamedIn;          // the epoch of a primary that sends to another incarnation of this node and not to this one

    // When most members of a lossy group have lost their memory, each primary may know only its own member ids, and none gets a quorum of answers.
    // The ids of a primary that was elected after this replica got its id are the valid ones.
    private bool KnowsAnotherHistory(Append m) => _settings.IsLossy && m.Epoch > Id.Joined.Epoch;

    /// <summary>Ends this incarnation when the primary has sent to another incarnation of this node, and nothing to this one, for an election time-out. The group goes on without its entries.</summary>
    private void EndIfMisnamed()
    {
        if (_misnamedIn > Epoch.Zero && _misnamedIn == Epoch)
            throw new SupersededException($"the primary of epoch {_misnamedIn} does not know {Id}: the entries that only this replica holds are lost");
    }

    /// <summary>Called by the primary: applies and answers the commands that it has ordered, before any other replica holds them.</summary>
    private void ApplyAhead()
    {
        if (!_settings.IsLossy || _applier.Position.Index == _log.Last.Index)
            return;
        var replies = new Dictionary<string, List<Reply>>();
        ApplyUpTo(_log.Last.Index, (entry, applied) => _clients.CollectReply(entry, applied, replies));
        _clients.SendReplies(replies);
    }

    private bool IsOwn(MemberId member) => member == Id || (_settings.IsLossy && member.Node == Id.Node);

    /// <summary>True when this replica may ask for votes. In a lossy group the view may name an earlier incarnation of the node, because all members may have lost their memory.</summary>
    private bool MayStand => IsVoter || (_settings.IsLossy && _views.IsSeat(Id.Node));

    /// <summary>Called by a learner that has no entries and hears no primary. The members that took it in may be gone, so it joins again, and the group may be founded anew with it.</summary>
    private void Forsake()
    {
        _records.LoseId();
        EnterJoining();
    }

    /// <summary>The follower that answers for a member. In a lossy group this is the present incarnation of the member's node, which the view may not name yet.</summary>
    private Progress? FollowerOf(MemberId member)
        => !_settings.IsLossy ? _followers.Find(member) : _followers.All.Where(p => p.Id.Node == member.Node).MaxBy(p => p.Id.Joined);

    private void HearOf(LogPosition answered)
    {
        if (answered > _heardOf)
            _heardOf = answered;
    }

    /// <summary>Called by a new primary: records that entries may be missing, and how many are known to be.</summary>
    private void NoteLoss()
    {
        if (!_settings.IsLossy || _handedOver || IsFirstEpoch)
            return;
        var known = _heardOf.Epoch >= _log.Last.Epoch ? _heardOf.Index - _log.Last.Index : 0;
        _losses = WithLoss(LossAt(new LogPosition(Epoch, _firstIndex), Math.Max(0, known)));
    }

    // An earlier primary would have had an epoch between the founding and this one, and one of the voters would have reported it.
    private bool IsFirstEpoch => !_records.Genesis.IsEmpty && Epoch == LogEntry.FromFrame(_records.Genesis).Epoch.Next();

    private Loss LossAt(LogPosition position, long entries)
    {
        _logger.Warning("[{0}] the lossy group goes on at {1} without the entries that no present member holds; at least {2} entries are lost", _settings.Id, position, entries);
        _meter.Loss(entries);
        return new Loss(position, entries);
    }
}
