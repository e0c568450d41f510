using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Application.Tests;

/// <summary>Akka's own scheduler is the oracle, so each test runs with both.</summary>
public sealed class SchedulerTests
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(30);

    public static TheoryData<Type> Schedulers => [typeof(HashedWheelTimerScheduler), typeof(TicklessScheduler)];

    [Theory]
    [MemberData(nameof(Schedulers))]
    public async Task Timers_fire_in_their_order_and_never_early_and_cancelled_ones_do_not(Type type)
    {
        using var owner = Create(type, out var scheduler);
        using var cancelled = new Cancelable(scheduler);
        cancelled.Cancel();
        ConcurrentQueue<int> fired = [];

        scheduler.Advanced.ScheduleOnce(TimeSpan.FromDays(100), () => fired.Enqueue(-1));
        foreach (var number in Enumerable.Range(0, 3_000))
        {
            var due = scheduler.HighResMonotonicClock + Short;
            scheduler.Advanced.ScheduleOnce(Short, () => fired.Enqueue(-1), cancelled);
            scheduler.Advanced.ScheduleOnce(Short, () => fired.Enqueue(scheduler.HighResMonotonicClock >= due ? number : -1));
        }

        await Eventually.TrueAsync("all have fired", () => fired.Count >= 3_000);
        Assert.Equal(Enumerable.Range(0, 3_000), fired);
    }

    [Theory]
    [MemberData(nameof(Schedulers))]
    public async Task A_periodic_timer_that_throws_ends_and_the_others_go_on(Type type)
    {
        using var owner = Create(type, out var scheduler);
        var failures = 0;
        var rounds = 0;

        scheduler.Advanced.ScheduleRepeatedly(Short, Short, () => throw new InvalidOperationException($"failure {++failures}"));
        scheduler.Advanced.ScheduleRepeatedly(Short, Short, () => rounds++);

        await Eventually.TrueAsync("the other timer repeats", () => rounds > 3);
        Assert.Equal(1, failures);
    }

    [Theory]
    [MemberData(nameof(Schedulers))]
    public void The_shutdown_runs_the_waiting_timers_and_refuses_new_ones(Type type)
    {
        var owner = Create(type, out var scheduler);
        var hasRun = false;
        scheduler.Advanced.ScheduleOnce(TimeSpan.FromDays(1), () => hasRun = true);

        owner.Dispose();

        Assert.True(hasRun);
        Assert.Throws<SchedulerException>(() => scheduler.Advanced.ScheduleOnce(Short, () => { }));
    }

    private static IDisposable Create(Type type, out IScheduler scheduler)
    {
        Config config = "akka.scheduler { tick-duration = 10 ms, ticks-per-wheel = 512, shutdown-timeout = 60 s }";
        scheduler = (IScheduler)Activator.CreateInstance(type, config, NoLogger.Instance)!;
        return (IDisposable)scheduler;
    }
}
