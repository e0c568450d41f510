using Actors.Membership;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication.Backlog;

/// <summary>Runs a <see cref="Courier"/> at the leader once its group has a backlog. The steps take the way of any request.</summary>
/// <param name="replica">Gets <see cref="StepsAnswered"/> and <see cref="CourierTick"/>.</param>
internal sealed class BacklogScheduler(
    ReplicationEnvironment environment,
    GroupSettings settings,
    Applier applier,
    GroupClock clock,
    GroupSpace space,
    ReplicaMeter meter,
    IActorContext replica,
    ITimerScheduler timers)
{
    /// <summary>The leader looks at a backlog at least so often, because wall clocks may jump.</summary>
    private static readonly TimeSpan LongestSleep = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan ShortestSleep = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MeasureInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(30);

    private readonly string _owner = EffectWorker.NameFor(settings);
    private Courier? _courier;
    private (long Due, TimeSpan Until) _timersSleep;        // an earlier timer ends the sleep
    private TimeSpan? _wakesAt;
    private TimeSpan _measuresAt;
    private TimeSpan _warnsAt;

    /// <summary>Null while nothing waits.</summary>
    public BacklogStatus? Status => applier.Backlog is { HasItems: true } backlog ? backlog.StatusAt(clock.Estimate) : null;

    public void OnTick()
    {
        _wakesAt = null;
        _courier?.Effects.OnRoom();
    }

    public void OnClockReport() => _timersSleep = default;

    /// <summary>Called after each message of the replica.</summary>
    public void Run(bool isLeader)
    {
        if (applier.Backlog is not { } backlog || (backlog.IsEmpty && _courier is null && !backlog.Sweep.IsDue))
            return;
        if (!isLeader || !applier.TakesSteps)
        {
            _courier = null;
            backlog.Added = null;
            meter.Backlog = null;
            return;
        }

        var now = environment.Clock.Elapsed;
        if (_courier is null)
        {
            _courier = new Courier(settings.Id, backlog, applier.State, environment.FindDestination);
            backlog.Added = _courier.Add;
        }

        _courier.RetryIfDue(now);
        if (backlog.Sweep.IsDue && _courier.ContinueSweep(now) is { } sweepsAt)
            WakeAt(sweepsAt, now);
        if (backlog.CountOf(BacklogList.Effects) > 0 && environment.FindEffectWorker(_owner) is { } worker)
            OfferEffects(_courier.Effects, worker, now);
        TakeDueTimers(_courier, now);
        if (_courier.HasMessages)
            _courier.TakeMessages(now);
        if (space.WhyNoData() is { } full)
            _courier.Postpone(space.NeedsRoom, full, now);
        while (_courier.TryTakeBatch(out var group, out var batch))
            SubmitSteps(_courier, group, batch);
        if (!backlog.HasItems)
            meter.Backlog = null;
        else if (now >= _measuresAt)
            Measure(_courier, now);
        if (!backlog.IsEmpty)
            WakeAt(_courier.HasMessages ? now : _courier.RetryAt ?? (now + LongestSleep), now);
    }

    private void OfferEffects(EffectFeed effects, EffectWorker worker, TimeSpan now)
    {
        var self = replica.Self;
        effects.Offer(worker, () => self.Tell(CourierTick.Instance, ActorRefs.NoSender), now);
        WakeAt(effects.HasMore ? now : now + EffectFeed.RepeatAfter, now);
    }

    private void TakeDueTimers(Courier courier, TimeSpan now)
    {
        if (courier.NextTimer == BacklogFeed.Never)
            return;
        if (courier.NextTimer < _timersSleep.Due || now >= _timersSleep.Until)
        {
            var sleep = settings.HeartbeatInterval;
            if (clock.Read() is { Reached: var reached })
            {
                courier.TakeTimers(reached, now);
                var left = courier.NextTimer - reached;
                sleep = TimeSpan.FromMilliseconds(Math.Clamp(left, ShortestSleep.TotalMilliseconds, LongestSleep.TotalMilliseconds));
            }

            _timersSleep = (courier.NextTimer, now + sleep);
        }

        WakeAt(_timersSleep.Until, now);
    }

    private void SubmitSteps(Courier courier, GroupId group, Operation batch)
    {
        if (settings.Placing is Placing.Shard && ShardNames.OwnerOf(group) == ShardNames.OwnerOf(settings.Id))
            batch = Operation.BacklogSteps(batch.Content, applier.Revision);        // see OperationKind.FenceBacklog
        var self = replica.Self;
        replica.Parent.Tell(new ForClient(group, new Submit(batch.Encode(), default, null, Complete, IsOperation: true)));

        void Complete(GroupReply reply) => self.Tell(new StepsAnswered(courier, group, reply), ActorRefs.NoSender);
    }

    private void Measure(Courier courier, TimeSpan now)
    {
        if (applier.Backlog!.CountOf(BacklogList.Messages) + applier.Backlog.CountOf(BacklogList.Effects) > 0)
            clock.RenewEstimate();      // timers read the clocks anyway
        meter.Backlog = Status;
        _measuresAt = now + MeasureInterval;
        if (courier.RetryAt is null || now < _warnsAt)
            return;
        var age = applier.Backlog.AgeAt(clock.Estimate, BacklogList.Messages, BacklogList.Timers);
        if (age < LongestSleep)
            return;
        _warnsAt = now + WarningInterval;
        replica.GetLogger().Warning(
            "[{0}] a message or timer has waited for {1:f0} s: {2}", settings.Id, age.TotalSeconds, courier.Trouble);
    }

    private void WakeAt(TimeSpan time, TimeSpan now)
    {
        if (_wakesAt <= time)
            return;
        _wakesAt = time;
        timers.StartSingleTimer(CourierTick.Instance, CourierTick.Instance, time - now > ShortestSleep ? time - now : ShortestSleep);
    }
}

internal sealed record StepsAnswered(Courier Courier, GroupId Group, GroupReply Reply) : INoSerializationVerificationNeeded;

internal sealed class CourierTick : INoSerializationVerificationNeeded
{
    public static readonly CourierTick Instance = new();
}
