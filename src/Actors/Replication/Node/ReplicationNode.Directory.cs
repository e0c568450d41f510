using Actors.Membership;
using Akka.Actor;

namespace Actors.Replication;

// The questions to the directory that all groups of this node share: they renew leases, and find records that are in doubt.
internal sealed partial class ReplicationNode
{
    private static readonly TimeSpan DoubtInterval = TimeSpan.FromSeconds(10);
    private readonly SortedSet<GroupId> _readers = [];      // this node reads by a lease in these chains

    private bool HasDirectory => _groups.ContainsKey(GroupSettings.Directory) && _environment.ViewAuthority is not null;

    private IViewAuthority Authority()
    {
        var self = Self;
        return _environment.ViewAuthority!(message => self.Tell(new ForClient(GroupSettings.Directory, message), ActorRefs.NoSender));
    }

    private void OnReadsByLease(ReadsByLease m)
    {
        if (m.Does)
            _readers.Add(m.Group);
        else
            _readers.Remove(m.Group);
        if (_readers.Count == 0)
            Timers.Cancel(RenewTick.Instance);
        else if (m.Does)
            Timers.StartPeriodicTimer(RenewTick.Instance, RenewTick.Instance, TimeSpan.Zero, ShortestLease / 3);       // three times in each lease, so that one lost question does not end it
    }

    private TimeSpan ShortestLease => _readers.Min(group => _groups[group].LeaseDuration);

    private void OnRenewTick()
    {
        var (self, askedAt, timeout) = (Self, Now, ShortestLease);
        foreach (var groups in _readers.Chunk(ReadEpochs.MaxGroups))
        {
            Authority().Ask(new ReadEpochs(groups), timeout, epochs =>
            {
                for (var i = 0; i < epochs?.Count; i++)
                    self.Tell(new LeaseRenewed(groups[i], epochs[i], askedAt), ActorRefs.NoSender);
            });
        }
    }

    /// <summary>Asks the directory about all groups at once. The directory may have lost its record of a group, and the group itself may not ask for a long time.</summary>
    private void OnDoubtTick()
    {
        var (self, askedAt) = (Self, Now);
        foreach (var groups in _groups.Values.Where(group => group.Authority is ViewAuthority.Directory).Select(group => group.Id).Chunk(ReadEpochs.MaxGroups))
        {
            Authority().Ask(new ReadEpochs(groups), DoubtInterval, epochs =>
            {
                for (var i = 0; i < epochs?.Count; i++)
                {
                    if (epochs[i] == ReadEpochs.InDoubt)
                        self.Tell(new LeaseRenewed(groups[i], epochs[i], askedAt), ActorRefs.NoSender);
                }
            });
        }
    }

    private sealed class RenewTick : INoSerializationVerificationNeeded
    {
        public static readonly RenewTick Instance = new();
    }

    private sealed class DoubtTick : INoSerializationVerificationNeeded
    {
        public static readonly DoubtTick Instance = new();
    }
}
