using Actors.Storage;

namespace Actors.Tests.StorageTests;

public sealed class VolumeTests
{
    [Theory]
    [InlineData(200, 80)]
    [InlineData(1_000, 256)]
    [InlineData(5_000, 500)]
    [InlineData(4_000_000, 1_024)]
    public void The_reserve_follows_the_size_of_the_volume(long size, long reserve) =>
        Assert.Equal(reserve << 20, Volume.DefaultReserve(size << 20));

    [Fact]
    public void A_level_ends_later_than_it_begins()
    {
        var free = 1_000L;
        var volume = new Volume(() => (free, 1_000), reserve: 100);
        var levels = new List<SpaceLevel>();
        foreach (var next in (long[])[200, 199, 99, 49, 74, 75, 112, 113, 299, 300])
        {
            free = next;
            volume.Measure();
            levels.Add(volume.Level);
        }

        Assert.Equal("Ample Scarce Full Exhausted Exhausted Full Full Scarce Scarce Ample", string.Join(' ', levels));
    }

    [Theory]
    [InlineData(450, false)]
    [InlineData(451, true)]
    public void A_volume_is_full_while_a_compaction_needs_its_space(long compaction, bool isFull)
    {
        var volume = new Volume(() => (500, 1_000), reserve: 100) { CompactionBytes = () => compaction };
        volume.Measure();
        Assert.Equal(isFull ? SpaceLevel.Full : SpaceLevel.Ample, volume.Level);
    }

    [Fact]
    public void A_file_system_that_reports_no_size_is_never_full() => Assert.Equal(SpaceLevel.Ample, new Volume(() => (0, 0)).Level);

    [Fact]
    public void A_volume_of_8_GiB_has_the_longest_log() =>
        Assert.Equal(new LogLimits(), new LogLimits().Within(new Volume(() => (4L << 30, 8L << 30)).LogBytes));
}
