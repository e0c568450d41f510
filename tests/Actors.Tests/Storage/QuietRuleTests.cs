using Actors.Storage;

namespace Actors.Tests.StorageTests;

/// <summary>When a store gives back the files of its log.</summary>
public sealed class QuietRuleTests
{
    private const long Load = 10 << 20;

    private readonly QuietRule _rule = new();
    private long _written;
    private long _cut;
    private long _logBytes;

    [Theory]
    [InlineData(0)]
    [InlineData(20_000)]
    public void The_files_go_once_after_half_a_minute_also_beside_a_trickle_of_writes(long trickle)
    {
        Assert.Empty(Run(seconds: 100, Load));
        Assert.Equal([30], Run(seconds: 300, trickle));
    }

    [Fact]
    public void A_periodic_load_loses_its_files_only_in_its_first_pause_and_after_its_end()
    {
        Assert.Equal([30], BurstAndPause(120));
        for (var i = 0; i < 10; i++)
            Assert.Empty(BurstAndPause(120 + (5 * i)));
        Assert.Equal([240], BurstAndPause(3_600));
        Assert.Equal([30], BurstAndPause(120));
    }

    [Fact]
    public void A_short_log_stays_until_many_entries_are_cut_from_the_tables()
    {
        Assert.Empty(Run(seconds: 600, bytesPerSecond: 20_000));
        _cut = 50 << 20;
        Assert.Equal([5], Run(seconds: 600, bytesPerSecond: 0));
    }

    [Fact]
    public void Files_of_an_earlier_run_are_asked_for_once_even_if_they_stay() =>
        Assert.Single(Enumerable.Range(0, 100), _ => _rule.IsDue(written: 0, cut: 0, logBytes: 200 << 20));

    private List<int> BurstAndPause(int seconds) => [.. Run(seconds: 10, Load), .. Run(seconds, bytesPerSecond: 0)];

    /// <summary>Returns the seconds at which the files were given back.</summary>
    private List<int> Run(int seconds, long bytesPerSecond)
    {
        var step = QuietRule.Interval.Seconds;
        var times = new List<int>();
        for (var second = step; second <= seconds; second += step)
        {
            _written += step * bytesPerSecond;
            _logBytes += step * bytesPerSecond;
            if (!_rule.IsDue(_written, _cut, _logBytes))
                continue;
            times.Add(second);
            _logBytes = WriteAheadLog.SegmentBytes;
        }

        return times;
    }
}
