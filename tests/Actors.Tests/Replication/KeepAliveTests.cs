using Actors.Replication;

namespace Actors.Tests.ReplicationTests;

public sealed class KeepAliveTests
{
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
            keepAlive.Begin(() => signals++);
            for (var i = 0; i < seconds; i++)
                PassSecond();

            Assert.Equal(seconds > 0, keepAlive.End());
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
