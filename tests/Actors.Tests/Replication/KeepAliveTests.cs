using Actors.Replication;

namespace Actors.Tests.ReplicationTests;

public sealed class KeepAliveTests
{
    [Fact]
    public void Short_work_gives_a_signal_when_the_heartbeat_waits_behind_it()
    {
        var timers = new Queue<Action>();
        var keepAlive = new KeepAlive(new HandClock(), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10), timers.Enqueue);
        var signals = 0;

        keepAlive.Begin(() => signals++, overdue: TimeSpan.FromSeconds(1));
        timers.Dequeue()();

        Assert.Equal(1, signals);
    }

    [Fact]
    public void A_stalled_member_is_excused_only_for_the_time_of_the_work()
    {
        var settings = new GroupSettings { Id = Entries.Group, InitialMembers = [], StateMachine = () => null! };
        var limit = settings.MaxLagTime;
        var lag = new Lag(settings, TimeSpan.Zero);
        lag.Observe(match: 0, held: 1, bytes: 1, limit);

        lag.Excuse(limit / 100, limit);

        Assert.Null(lag.Excess(limit));
        Assert.NotNull(lag.Excess(limit + (limit / 100)));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(3, 3)]
    [InlineData(60, 9)]
    public void Work_gives_a_signal_each_interval_until_it_ends_or_seems_to_hang(int seconds, int expected)
    {
        var clock = new HandClock();
        var timers = new Queue<Action>();
        var keepAlive = new KeepAlive(clock, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10), timers.Enqueue);
        for (var round = 0; round < 2; round++)
        {
            var signals = 0;
            keepAlive.Begin(() => signals++, TimeSpan.Zero);
            for (var i = 0; i < seconds; i++)
                PassSecond();

            Assert.Equal(seconds > 0, keepAlive.End() is not null);
            PassSecond();
            Assert.Equal(expected, signals);
            Assert.Empty(timers);
        }

        void PassSecond()
        {
            clock.Elapsed += TimeSpan.FromSeconds(1);
            if (timers.TryDequeue(out var tick))
                tick();
        }
    }
}
