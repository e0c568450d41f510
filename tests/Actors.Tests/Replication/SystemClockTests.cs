using Actors.Timing;

namespace Actors.Tests.ReplicationTests;

public sealed class SystemClockTests
{
    [Fact]
    public void The_clock_of_the_machine_advances()
    {
        var before = SystemClock.Instance.Elapsed;

        Assert.True(SpinWait.SpinUntil(() => SystemClock.Instance.Elapsed > before, TimeSpan.FromSeconds(10)));

        Assert.InRange(before, TimeSpan.Zero, TimeSpan.FromDays(365));
        Assert.InRange(SystemClock.Instance.Elapsed, before, before + TimeSpan.FromMinutes(1));
    }
}
