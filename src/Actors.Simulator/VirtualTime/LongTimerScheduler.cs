using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Actors.Simulator;

/// <summary>The scheduler of <c>AddActors</c>. Long timers go to the machine, so that <see cref="QuietTime"/> sees them.</summary>
internal sealed class LongTimerScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log), IDisposable
{
    private readonly TicklessScheduler _inner = new(config, log);

    public override TimeSpan MonotonicClock => _inner.MonotonicClock;

    public override TimeSpan HighResMonotonicClock => _inner.HighResMonotonicClock;

    protected override DateTimeOffset TimeNow => DateTimeOffset.UtcNow;

    private IScheduler Inner => _inner;

    public void Dispose() => _inner.Dispose();

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        InternalScheduleOnce(delay, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        InternalScheduleRepeatedly(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        InternalScheduleOnce(delay, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        InternalScheduleRepeatedly(initialDelay, interval, action.Run, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable)
    {
        if (delay < QuietTime.LongTimer || Machine.Current is not { } machine)
        {
            Inner.Advanced.ScheduleOnce(delay, action, cancelable);
            return;
        }

        var work = machine.Post(machine.Owner, action, delay);
        cancelable?.Token.Register(() => work.IsCancelled = true);
    }

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable)
    {
        if (initialDelay < QuietTime.LongTimer && interval < QuietTime.LongTimer)
            Inner.Advanced.ScheduleRepeatedly(initialDelay, interval, action, cancelable);
        else
            InternalScheduleOnce(initialDelay, action + Repeat, cancelable);

        void Repeat() => InternalScheduleRepeatedly(interval, interval, action, cancelable);
    }
}
