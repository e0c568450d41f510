using Actors.Timing;
using CsCheck;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

public sealed class OwnPausesTests
{
    private static readonly TimeSpan Interval = Ms(50);

    [Fact]
    public void Time_in_which_the_process_was_not_scheduled_does_not_count_as_silence_of_others()
    {
        var pauses = new OwnPauses(Interval);
        pauses.Begin(Ms(0));
        pauses.Tick(Ms(50));
        Assert.Equal(Ms(50), pauses.SilenceSince(Ms(50), Ms(450), most: Ms(600)));     // this includes the time before the late tick
        pauses.Tick(Ms(450));
        Assert.Equal(Ms(50), pauses.SilenceSince(Ms(50), Ms(450), most: Ms(600)));
        Assert.Equal(Ms(300), pauses.SilenceSince(Ms(50), Ms(450), most: Ms(100)));
        Assert.Equal(Ms(30), pauses.SilenceSince(Ms(450), Ms(480), most: Ms(600)));
    }

    [Fact]
    public void On_a_quiet_machine_silence_is_the_time_that_passes() =>
        Gen.Int[0, 20].Array[1, 100].Sample(jitters =>
        {
            var pauses = new OwnPauses(Interval);
            var now = TimeSpan.Zero;
            pauses.Begin(now);
            foreach (var jitter in jitters)
            {
                now += Interval + Ms(jitter);
                pauses.Tick(now);
            }

            Assert.Equal(now, pauses.SilenceSince(TimeSpan.Zero, now, most: Ms(600)));
        });

    [Fact]
    public void Silence_is_never_longer_than_the_elapsed_time_and_at_most_the_allowed_time_shorter() =>
        Gen.Select(Gen.Int[1, 2_000].Array[1, 80], Gen.Int[0, 20_000]).Sample((steps, heard) =>
        {
            var pauses = new OwnPauses(Interval);
            var now = TimeSpan.Zero;
            pauses.Begin(now);
            foreach (var step in steps)
            {
                now += Ms(step);
                pauses.Tick(now);
            }

            var heardAt = Ms(Math.Min(heard, now.TotalMilliseconds));
            Assert.InRange(pauses.SilenceSince(heardAt, now, Ms(600)), Max(TimeSpan.Zero, now - heardAt - Ms(600)), now - heardAt);
        });

    [Fact]
    public void Three_pauses_within_five_seconds_are_frequent_even_when_the_ticks_begin_anew()
    {
        var pauses = new OwnPauses(Interval);
        pauses.Begin(Ms(0));
        pauses.Tick(Ms(100));
        pauses.Begin(Ms(200));
        Assert.False(pauses.AreFrequent(Ms(200)));
        pauses.Tick(Ms(300));
        Assert.True(pauses.AreFrequent(Ms(300)));
        Assert.False(pauses.AreFrequent(Ms(5_100)));
    }

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;
}
