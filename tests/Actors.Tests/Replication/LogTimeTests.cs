using Actors.Replication;
using CsCheck;

namespace Actors.Tests.ReplicationTests;

public sealed class LogTimeTests
{
    [Fact]
    public void Before_the_first_entry_log_time_is_the_wall_clock()
    {
        var clock = new HandClock();
        Assert.Equal(HandClock.Noon.ToUnixTimeMilliseconds(), new LogTime(clock).Now);
    }

    [Theory]
    [InlineData(25)]
    [InlineData(-25)]
    public void A_jump_of_the_wall_clock_only_changes_the_speed_of_log_time_by_a_tenth(int hours)
    {
        var clock = new HandClock();
        var time = new LogTime(clock);
        var start = time.Now;
        clock.Offset = TimeSpan.FromHours(hours);
        clock.Elapsed += TimeSpan.FromSeconds(10);
        Assert.Equal(start + 10_000 + Math.Sign(hours) * 1_000, time.Now);
        clock.Offset = TimeSpan.Zero;
        clock.Elapsed += TimeSpan.FromSeconds(10);
        Assert.Equal(start + 20_000, time.Now);
    }

    [Theory]
    [InlineData(-2, 21.8)]      // a group that was stopped for two days is behind and catches up
    [InlineData(1, 26.7)]       // entries of an earlier version may be a day ahead
    public void A_day_of_log_time_takes_at_least_21_8_and_at_most_26_7_hours(int daysAhead, double hours)
    {
        var clock = new HandClock();
        var time = new LogTime(clock);
        var start = HandClock.Noon.AddDays(daysAhead).ToUnixTimeMilliseconds();
        time.ContinueFrom(start);
        clock.Elapsed += TimeSpan.FromHours(hours);
        Assert.Equal(24, TimeSpan.FromMilliseconds(time.Now - start).TotalHours, 0.1);
    }

    [Fact]
    public void Log_time_never_goes_back_and_runs_at_nine_to_eleven_tenths_of_the_elapsed_time_whatever_the_wall_clock_does() =>
        Gen.Select(Gen.Int[0, 5_000], Gen.Int[-100_000, 100_000], Gen.Bool).Array[1, 100].Sample(steps =>
        {
            var clock = new HandClock();
            var time = new LogTime(clock);
            var (start, last) = (time.Now, time.Now);
            foreach (var (milliseconds, offset, isOften) in steps)
            {
                clock.Offset = TimeSpan.FromSeconds(offset);
                for (var reads = isOften ? 10 : 1; reads > 0; reads--)
                {
                    clock.Elapsed += TimeSpan.FromMilliseconds(milliseconds / 10.0);
                    Assert.True(time.Now >= last);
                    last = time.Now;
                }

                Assert.InRange(last - start, 0.9 * clock.Elapsed.TotalMilliseconds - 1, 1.1 * clock.Elapsed.TotalMilliseconds + 1);
            }
        });
}
