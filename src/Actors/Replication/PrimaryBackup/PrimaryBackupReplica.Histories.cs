using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication.PrimaryBackup;

/// <summary>After an operator has accepted a loss, the members that were given up may still be alive. Then two groups have the same name until they meet.</summary>
/// <remarks>
/// Every message between replicas carries the accepted losses that its sender knows. They are compared before epochs. A group that lacks a loss of the other one
/// steps down, even if its epoch is higher, and its members join the other group again. When each group lacks a loss of the other, both stop until an operator has chosen.
/// The primary of a group that has accepted a loss sends messages to all nodes outside its view, because no other replica may have a reason to contact them.
/// </remarks>
internal sealed partial class PrimaryBackupReplica
{
    private bool HasRivals => _history.Rivals.Count > 0;

    protected override string? ProtocolWait
        => HasRivals ? $"the group went on in two ways after accepted losses, at {_history.Known[^1].At} and at {_history.Rivals[^1].At}: nothing is served until an operator chooses one (accept-loss --from NODE)"
        : WhyWritesWait();

    protected override ReplicationMessage WithLosses(ReplicationMessage message)
        => _settings.IsLossy || message is not ReplicaMessage between || _history.Known.Count == 0 ? message : between with { Losses = _history.Known };

    // ---- Accepted losses are compared before epochs ----

    /// <summary>True when the sender belongs to the same group as this replica. Otherwise the rest of the message is ignored.</summary>
    private bool IsOfThisGroup(ReplicaMessage m)
    {
        if (_settings.IsLossy || m is FetchState or StateChunk)      // these messages name a position that was offered
            return true;
        var kinship = AcceptedLosses.Compare(_history.Known, m.Losses ?? []);
        switch (kinship)
        {
            case Kinship.Same:
                return !HasRivals;
            case Kinship.Ahead:
                if (m is not NotMember && !m.From.IsNone)
                    Send(m.From.Node, new NotMember(_settings.Id, Epoch, Id, m.From, _history.Known[^1].At));
                return false;
            case Kinship.Behind when IsJoining:
                _history.Heed(m.Losses!);
                return true;
            case Kinship.Behind:
                GiveWay(m);
                return false;
            default:
                StopServing(m);
                return false;
        }
    }

    /// <summary>Steps down and joins again, because the group went on without this member. The log stays as it is until the group's log shows where the two differ.</summary>
    private void GiveWay(ReplicaMessage m)
    {
        _logger.Warning("[{0}] an operator accepted a loss, and the group went on without {1} at {2}; {1} steps down and joins again", _settings.Id, _environment.Node, m.Losses![^1].At);
        _history.Heed(m.Losses);
        JoinAnew(m.Losses[^1].At);
    }

    // ---- Two accepted losses ----

    private void StopServing(ReplicaMessage m)
    {
        if (!_history.AddRivals(m.Losses!))
            return;
        _logger.Error("[{0}] {1} and {2}: {3}", _settings.Id, _environment.Node, m.From.Node, ProtocolWait);
        EnterParted();
    }

    private void EnterParted()
    {
        Timers.Cancel(ElectionTick.Instance);
        Timers.Cancel(ProbeTick.Instance);
        EndIdleness();
        _quorumLost = true;
        SetRole(ReplicaRole.Sealed);
        _primary.Name(default);
        _store.Save();
        Timers.StartPeriodicTimer(MeetTick.Instance, MeetTick.Instance, _settings.KickAfter);
    }

    // ---- Meeting again ----

    private void OnMeetTick()
    {
        if (_role is not (ReplicaRole.Primary or ReplicaRole.Sealed))
        {
            Timers.Cancel(MeetTick.Instance);
            return;
        }

        var present = _role is ReplicaRole.Primary ? _views.Newest.Members.Concat(_views.Newest.Learners).Select(id => id.Node).ToHashSet() : [];
        foreach (var node in _environment.Nodes)
        {
            if (node != _environment.Node && !present.Contains(node))
                Send(node, new Stale(_settings.Id, Epoch, Id));
        }
    }

    /// <summary>Called by a new primary: looks for members that were given up, as long as a node is missing.</summary>
    private void LookForOthers()
    {
        if (!_settings.IsLossy && _losses.Count > 0)
            Timers.StartPeriodicTimer(MeetTick.Instance, MeetTick.Instance, TimeSpan.Zero, _settings.KickAfter);
    }

    private sealed class MeetTick : INoSerializationVerificationNeeded
    {
        public static readonly MeetTick Instance = new();
    }
}
