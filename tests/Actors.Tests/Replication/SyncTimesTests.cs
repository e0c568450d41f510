using Actors.Storage;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

public sealed class SyncTimesTests
{
    private readonly SyncTimes _syncs = new();
    private TimeSpan _now;

    [Theory]
    [InlineData(1, 200, 0, false, true)]
    [InlineData(1, 19, 0, false, false)]
    [InlineData(50, 200, 0, false, false)]
    [InlineData(1, 90, 4 << 20, false, false)]
    [InlineData(1, 200, 0, true, false)]
    public void A_disk_is_slow_only_far_beyond_its_past_and_by_its_own_fault(int before, int after, int bytes, bool isStarved, bool isSlow)
    {
        Sync(before, seconds: 5);
        Sync(after, seconds: 5, bytes, isStarved);

        Assert.Equal(isSlow, _syncs.IsSlow);
    }

    [Fact]
    public void One_long_stall_lengthens_the_time_outs_for_a_moment_and_makes_no_disk_slow()
    {
        Sync(1, seconds: 1);
        Sync(8_000, seconds: 1);
        Assert.Equal(new DiskReport(Seconds(8), IsSlow: false), _syncs.At(_now)?.Report);

        Sync(1, seconds: 1);
        Assert.Equal(new DiskReport(Ms(1), IsSlow: false), _syncs.At(_now)?.Report);
    }

    [Fact]
    public void Each_relapse_doubles_the_time_for_which_a_disk_must_be_well()
    {
        Sync(1, seconds: 1);
        foreach (var probation in (int[])[10, 20, 40, 80, 80])
        {
            Sync(200, seconds: 5);
            Sync(1, probation - 1);
            Assert.True(_syncs.IsSlow);
            Sync(1, seconds: 2);
            Assert.False(_syncs.IsSlow);
        }
    }

    private void Sync(int milliseconds, int seconds, int bytes = 0, bool isStarved = false)
    {
        for (var until = _now + Seconds(seconds); _now < until;)
            _syncs.Add(Ms(milliseconds), bytes, _now += Ms(milliseconds), isStarved);
    }
}
