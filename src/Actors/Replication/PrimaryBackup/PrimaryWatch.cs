using Actors.Membership;

namespace Actors.Replication.PrimaryBackup;

/// <summary>The primary that a replica follows, and the time at which it was last known to be alive.</summary>
internal sealed class PrimaryWatch
{
    private TimeSpan _vouchedAt;

    /// <summary>None while the replica knows of no primary.</summary>
    public NodeId Present { get; private set; }

    /// <summary>The last primary that this replica followed, in any epoch.</summary>
    public NodeId Last { get; private set; }

    /// <summary>When the last message of the primary arrived.</summary>
    public TimeSpan HeardAt { get; private set; }

    /// <summary>When the primary was last known to be alive, by its own message or by a heartbeat of its node.</summary>
    public TimeSpan AliveAt => _vouchedAt > HeardAt ? _vouchedAt : HeardAt;

    /// <summary>True when a membership event says that the primary is gone. This is only a hint.</summary>
    public bool IsSuspected { get; set; }

    /// <summary>Follows <paramref name="primary"/>, or no replica when that is none.</summary>
    public void Follow(NodeId primary, TimeSpan now)
    {
        Present = primary;
        if (primary.IsNone)
            return;
        Last = primary;
        Heard(now);
    }

    /// <summary>Names the primary to which clients are sent, without following it.</summary>
    public void Name(NodeId primary) => Present = primary;

    public void Heard(TimeSpan now) => (HeardAt, IsSuspected) = (now, false);

    /// <summary>Notes that the primary's node was heard at <paramref name="at"/>, while the group was idle or the primary busy.</summary>
    public void Vouched(TimeSpan at) => _vouchedAt = at;

    /// <summary>Forgets the last primary after it has handed over. Its silence is then no reason to leave it out of the view.</summary>
    public void HandedOver() => Last = default;
}
