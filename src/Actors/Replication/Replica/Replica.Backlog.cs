using Actors.Membership;
using Actors.Replication.Backlog;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>The leader runs a <see cref="Courier"/> once its group has a backlog. The steps take the way of any client's request.</summary>
internal abstract partial class Replica
{
    /// <summary>The leader looks at a backlog at least so often, because wall clocks may jump.</summary>
    private static readonly TimeSpan LongestSleep = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan ShortestSleep = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MeasureInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(30);

    private Courier? _courier;
    private (long Due, TimeSpan Until) _timersSleep;        // an earlier timer ends the sleep
    private TimeSpan? _courierWakesAt;
    private TimeSpan _measuresBacklogAt;
    private TimeSpan _warnsOfBacklogAt;

    private BacklogStatus? BacklogStatus =>
        IsLeader && _applier.Backlog is { IsEmpty: false } backlog ? backlog.StatusAt(_environment.Clock.UtcNow) : null;

    /// <summary>Called after each message.</summary>
    private void TendBacklog()
    {
        if (_applier.Backlog is not { } backlog || (backlog.IsEmpty && _courier is null))
            return;
        if (!IsLeader || _isChangingOver || !_applier.TakesSteps)
        {
            (_courier, backlog.Added, _meter.Backlog) = (null, null, null);
            return;
        }

        if (_courier is null)
            backlog.Added = (_courier = new Courier(_settings.Id, backlog, _applier.State, _environment.FindDestination)).Add;
        var now = Now;
        _courier.RetryIfDue(now);
        TakeDueTimers(_courier, now);
        if (_courier.HasMessages)
            _courier.TakeMessages(now);
        while (_courier.TryTakeBatch(out var group, out var batch))
            SubmitSteps(_courier, group, batch);
        if (now >= _measuresBacklogAt || backlog.IsEmpty)
            MeasureBacklog(_courier, now);
        if (!backlog.IsEmpty)
            WakeCourierAt(_courier.HasMessages ? now : _courier.RetryAt ?? (now + LongestSleep), now);
    }

    private void TakeDueTimers(Courier courier, TimeSpan now)
    {
        if (courier.NextTimer == BacklogFeed.Never)
            return;
        if (courier.NextTimer < _timersSleep.Due || now >= _timersSleep.Until)
        {
            var sleep = _settings.HeartbeatInterval;
            if (ReadClocks() is { Reached: var reached })
            {
                courier.TakeTimers(reached, now);
                var left = courier.NextTimer - reached;
                sleep = TimeSpan.FromMilliseconds(Math.Clamp(left, ShortestSleep.TotalMilliseconds, LongestSleep.TotalMilliseconds));
            }

            _timersSleep = (courier.NextTimer, now + sleep);
        }

        WakeCourierAt(_timersSleep.Until, now);
    }

    private void SubmitSteps(Courier courier, GroupId group, Operation batch)
    {
        if (_settings.Placing is Placing.Shard && ShardNames.OwnerOf(group) == ShardNames.OwnerOf(_settings.Id))
            batch = Operation.BacklogSteps(batch.Content, _applier.Revision);      // see OperationKind.FenceBacklog
        var self = Self;
        Context.Parent.Tell(new ForClient(group, new Submit(batch.Encode(), default, null, Complete, IsOperation: true)));

        void Complete(GroupReply reply) => self.Tell(new StepsAnswered(courier, group, reply), ActorRefs.NoSender);
    }

    private void MeasureBacklog(Courier courier, TimeSpan now)
    {
        (_meter.Backlog, _measuresBacklogAt) = (BacklogStatus, now + MeasureInterval);
        if (_meter.Backlog is not { } status || status.Age < LongestSleep || courier.RetryAt is null || now < _warnsOfBacklogAt)
            return;
        _warnsOfBacklogAt = now + WarningInterval;
        _logger.Warning("[{0}] a message or timer has waited for {1:f0} s: {2}", _settings.Id, status.Age.TotalSeconds, courier.Trouble);
    }

    private void WakeCourierAt(TimeSpan time, TimeSpan now)
    {
        if (_courierWakesAt <= time)
            return;
        _courierWakesAt = time;
        Timers.StartSingleTimer(CourierTick.Instance, CourierTick.Instance, time - now > ShortestSleep ? time - now : ShortestSleep);
    }

    private sealed record StepsAnswered(Courier Courier, GroupId Group, GroupReply Reply) : INoSerializationVerificationNeeded;

    private sealed class CourierTick : INoSerializationVerificationNeeded
    {
        public static readonly CourierTick Instance = new();
    }
}
