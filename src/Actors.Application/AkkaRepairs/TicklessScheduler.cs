using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Actors;

/// <summary>Akka's scheduler without idle ticks: it sleeps until the next tick that has a timer.</summary>
/// <remarks>As with Akka's own, timers fire at the end of a tick, in the order of their start, and once more at the shutdown.</remarks>
internal sealed class TicklessScheduler : SchedulerBase, IDateTimeOffsetNowTimeProvider, IDisposable
{
    private const int FirstPurge = 1_024;
    private const int GridTicks = 5;
    private const long Never = long.MaxValue;
    private const long Awake = long.MinValue;

    private static readonly TimeSpan LongestSleep = TimeSpan.FromSeconds(10);

    /// <summary>The timers of .NET have a coarse clock. An early alarm would cost a second wake.</summary>
    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(3);

    private readonly Lock _lock = new();
    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly long _tickLength;
    private readonly Timer _alarm;
    private PriorityQueue<Entry, (long Tick, long Order)> _timers = new();
    private long _alarmTick = Never;
    private long _order;
    private int _purgeAt = FirstPurge;
    private bool _isDisposed;

    public TicklessScheduler(Config config, ILoggingAdapter log) : base(config, log)
    {
        _tickLength = Math.Max(TimeSpan.TicksPerMillisecond, config.GetTimeSpan("akka.scheduler.tick-duration").Ticks);
        using (ExecutionContext.SuppressFlow())
            _alarm = new Timer(_ => RunDue(), state: null, Timeout.Infinite, Timeout.Infinite);
    }

    public override TimeSpan MonotonicClock => Stopwatch.GetElapsedTime(_start);

    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    protected override DateTimeOffset TimeNow => DateTimeOffset.UtcNow;

    private long Elapsed => MonotonicClock.Ticks;

    public void Dispose()
    {
        List<Entry> left = [];
        lock (_lock)
        {
            _isDisposed = true;
            _alarm.Dispose();
            while (_timers.TryDequeue(out var entry, out _))
                left.Add(entry);
        }

        left.ForEach(Run);      // dispatchers end their threads in such a timer
    }

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Add(delay, TimeSpan.Zero, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Add(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Add(delay, TimeSpan.Zero, action, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Add(delay, TimeSpan.Zero, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Add(initialDelay, interval, action, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        Add(initialDelay, interval, action.Run, cancelable);

    // A periodic timer slips by one tick at a time, until it shares its wakes with the others.
    private static long NextAfter(long tick, long interval) =>
        tick + interval + (interval % GridTicks == 0 && tick % GridTicks != 0 ? 1 : 0);

    private long TicksIn(Int128 time) => (long)((time + _tickLength - 1) / _tickLength);

    private void Add(TimeSpan delay, TimeSpan interval, Action action, ICancelable? cancelable)
    {
        lock (_lock)
        {
            if (_isDisposed)
                throw new SchedulerException("the scheduler has stopped, and takes no timer");
            if (_timers.Count > _purgeAt)
            {
                _timers = new(_timers.UnorderedItems.Where(item => !item.Element.IsCancelled));
                _purgeAt = (2 * _timers.Count) + FirstPurge;
            }

            var tick = TicksIn((Int128)Elapsed + delay.Ticks + 1);
            _timers.Enqueue(new Entry(action, TicksIn(interval.Ticks), cancelable), (tick, _order++));
            if (tick < _alarmTick)
                SleepUntil(tick);
        }
    }

    private void SleepUntil(long tick)
    {
        _alarmTick = tick;
        var wait = (long)Int128.Clamp(((Int128)tick * _tickLength) - Elapsed, 0, LongestSleep.Ticks);
        _alarm.Change(new TimeSpan(wait) + Slack, Timeout.InfiniteTimeSpan);
    }

    private void RunDue()
    {
        lock (_lock)
        {
            if (_alarmTick is Awake)
                return;
            _alarmTick = Awake;
        }

        while (TakeDue() is { } entry)
            Run(entry);
    }

    /// <summary>Sets the alarm when nothing is due.</summary>
    private Entry? TakeDue()
    {
        lock (_lock)
        {
            var now = Elapsed / _tickLength;
            if (!_timers.TryPeek(out var entry, out var due))
            {
                _alarmTick = Never;
                return null;
            }

            if (due.Tick > now && !entry.IsCancelled)
            {
                SleepUntil(due.Tick);
                return null;
            }

            _timers.Dequeue();
            if (entry.Interval > 0 && !entry.IsCancelled)
                _timers.Enqueue(entry, (NextAfter(due.Tick, entry.Interval), _order++));
            return entry;
        }
    }

    private void Run(Entry entry)
    {
        try
        {
            if (!entry.IsCancelled)
                entry.Action();
        }
        catch (SchedulerException)
        {
            // the timer has tried to start another one during the shutdown
        }
        catch (Exception e)
        {
            entry.HasFailed = true;
            Log.Error(e, "a timer of the scheduler has failed, and does not repeat");
        }
    }

    /// <param name="Interval">In ticks of the scheduler; 0 for a single timer.</param>
    private sealed record Entry(Action Action, long Interval, ICancelable? Cancelable)
    {
        public bool HasFailed { get; set; }

        public bool IsCancelled => HasFailed || Cancelable is { IsCancellationRequested: true };
    }
}
