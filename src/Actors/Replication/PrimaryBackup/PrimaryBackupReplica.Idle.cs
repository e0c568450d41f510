using Actors.Membership;
using Akka.Actor;

namespace Actors.Replication.PrimaryBackup;

/// <summary>Replica → node: the group goes idle while these nodes are alive. Their heartbeats take the place of the group's own.</summary>
/// <param name="Group">The group.</param>
/// <param name="On">The nodes whose heartbeats count.</param>
/// <param name="Run">The run of the node under which a backup goes idle. It is 0 for a primary, and the node then answers with <see cref="IdleUnder"/>.</param>
/// <param name="Limit">The silence of a node that wakes the group.</param>
internal sealed record GoesIdle(GroupId Group, IReadOnlyList<NodeId> On, long Run, TimeSpan Limit) : INoSerializationVerificationNeeded;

/// <summary>Node → primary: backups may go idle under this run of the node.</summary>
internal sealed record IdleUnder(long Run) : INoSerializationVerificationNeeded;

/// <summary>Replica → node: the group has its own heartbeats again.</summary>
internal sealed record EndsIdleness(GroupId Group) : INoSerializationVerificationNeeded;

/// <summary>Node → replica: <paramref name="Node"/> is silent or was restarted. It was last heard at <paramref name="HeardAt"/>.</summary>
internal sealed record WakeUp(NodeId Node, TimeSpan HeardAt) : INoSerializationVerificationNeeded
{
    /// <summary>True when this process lacks processor time. An idle replica has no ticks that would show it.</summary>
    public bool IsStarved { get; init; }
}

/// <summary>Node → backup that something else has woken: its primary's node is late already, so the silence counts from then.</summary>
internal sealed record PrimaryIsLate(NodeId Node, TimeSpan HeardAt) : INoSerializationVerificationNeeded;

/// <summary>An idle group sends no messages. One heartbeat between two nodes replaces the heartbeats of all their idle groups.</summary>
/// <remarks>
/// Idleness changes nothing about votes, the log and commits, so a group that goes idle wrongly loses time but never safety. Every message except an idle heartbeat and its answer wakes
/// the group. So does the silence of a node that it relies on.
/// Stale reads become older, because the heartbeats of a node say nothing about a group's writes.
/// A read behind a barrier wakes nobody while its round is answered in time, because the messages of that round are idle heartbeats.
/// </remarks>
internal sealed partial class PrimaryBackupReplica
{
    private readonly Idleness _idleness = new();

    /// <summary>Called by the primary at each heartbeat: true when there is nothing left to send.</summary>
    private bool GoIdleIfQuiet()
    {
        if (_idleness.HasWork(_log.Last.Index, UsesLeases ? _reads.Round : 0) || !HasNothingToDo())
            EndIdleness();
        if (Now - _idleness.BusyAt < _settings.QuietHeartbeats * _settings.HeartbeatInterval)
            return false;
        if (!_idleness.HasAsked)
        {
            _idleness.Ask();
            Context.Parent.Tell(new GoesIdle(_settings.Id, [.. _followers.All.Select(f => f.Id.Node).Distinct()], 0, _settings.ElectionTimeout));
        }

        if (!_followers.All.All(f => _idleness.Knows(f.Answered)))
            return false;
        _idleness.Begin();
        StopHeartbeat();
        MeasureLease();
        return true;
    }

    private bool HasNothingToDo()
        => !IsClosed && _pending.Count == 0 && _reads.Count == 0 && _successor.IsNone && !_reads.IsDue && _commit == _log.Last.Index && _log.Durable == _log.Last.Index
        && _views.Newest.Trailing.Count == 0
        && _views.MembersSettled && _views.Newest.Learners.Count == 0 && _views.Newest.IsMember(Id) && _followers.Count > 0
        && _followers.All.All(f => f.Match == _log.Last.Index && !f.Suspected && !f.LacksState && _views.Newest.IsMember(f.Id) && HeardWithin(f.Id, _settings.ElectionTimeout));

    protected override long IdleRunToldBy(long number) => _idleness.ToldBy(number);

    /// <summary>Called by a backup: it goes idle with its primary, and relies on the heartbeats of the primary's node.</summary>
    private void GoIdleWith(Append m)
    {
        if (_idleness.IsIdle || m.IdleRun == 0 || m.Number < _upstream.Answering || _role is not ReplicaRole.Backup || _upstream.Matched != _log.Last.Index || _commit != _log.Last.Index)
            return;
        _idleness.Begin();
        StopHeartbeat();
        Timers.Cancel(ElectionTick.Instance);
        Context.Parent.Tell(new GoesIdle(_settings.Id, [m.From.Node], m.IdleRun, _settings.ElectionTimeout));
    }

    private bool EndsIdleness(object message)
        => message is ReplicaMessage and not (Append { IdleRun: not 0 } or Appended)
            || message is HandOverRequest or MembersRequest or ModeRequest or WakeUp or PeerHint { Suspected: true }
            || message is SpaceChanged or RoundIsLate or ContractGateOpened
            || (message is Requests requests && !NeedsOnlyRound(requests))
            || (message is Join join && _views.Newest.Nodes.Contains(join.Node));

    private bool NeedsOnlyRound(Requests m) =>
        _role is ReplicaRole.Primary && !UsesLeases && m.Items.All(item => item.Kind is RequestKind.Read or RequestKind.BarrierRead);

    /// <summary>No heartbeat repeats a lost round of an idle group. So the group wakes when reads have waited for that long.</summary>
    private void WatchIdleRound()
    {
        if (!_idleness.IsIdle)
            return;
        var isWatched = Timers.IsTimerActive(RoundIsLate.Instance);
        if (_reads.Count > 0 && !isWatched)
            Timers.StartSingleTimer(RoundIsLate.Instance, RoundIsLate.Instance, _settings.HeartbeatInterval);
        if (_reads.Count > 0 || !isWatched)
            return;
        Timers.Cancel(RoundIsLate.Instance);
        _idleness.FastestQuorum ??= Array.FindAll(_followers.All, follower => follower.Answered > _reads.Round);
    }

    protected override bool ConfirmsReads(Progress follower) => _idleness.FastestQuorum?.Contains(follower) ?? true;

    private void OnPrimaryIsLate(PrimaryIsLate m)
    {
        if (m.Node == _primary.Present && !_idleness.IsIdle && !_primary.IsSuspected)
            AwaitPrimarySince(m.HeardAt);
    }

    private void AwaitPrimarySince(TimeSpan heardAt)
    {
        _primary.Vouched(heardAt);
        Timers.StartSingleTimer(ElectionTick.Instance, ElectionTick.Instance, Later(_settings.ElectionTimeout - (Now - heardAt)));
    }

    /// <summary>Wakes the group before it handles <paramref name="message"/>. The group sends its own heartbeats again.</summary>
    private void Wake(object message)
    {
        var wasIdle = _idleness.IsIdle;
        EndIdleness();
        if (!wasIdle)
            return;
        var silent = message as WakeUp;
        if (silent is { IsStarved: true })
            _patience.Starved(Now);
        if (_role is ReplicaRole.Primary)
        {
            foreach (var follower in _followers.All)
                follower.Vouched(follower.Id.Node == silent?.Node ? silent.HeardAt : Now);
            _leadsSince = Now;      // gives the others time to answer
            StartHeartbeat();
            OnHeartbeatTick();
            return;
        }

        StartHeartbeat();
        AwaitPrimarySince(silent?.HeardAt ?? Now);
        if (message is not Append)
            Send(_primary.Present, new Awake(_settings.Id, Epoch, Id));
    }

    private void EndIdleness()
    {
        if (_idleness.HasAsked || _idleness.IsIdle)
            Context.Parent.Tell(new EndsIdleness(_settings.Id));
        _idleness.End(Now);
    }

    private sealed class RoundIsLate : INoSerializationVerificationNeeded
    {
        public static readonly RoundIsLate Instance = new();
    }
}
