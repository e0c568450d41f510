using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.StateTransfer;
using Actors.Storage;

namespace Actors.Tests.ReplicationTests;

/// <summary>Prefetches and state transfers leave the disk and the network to the log.</summary>
public sealed class DiskSharingTests
{
    private static readonly GroupSettings Settings = new()
    {
        Id = new("shop"),
        InitialMembers = [new("n1")],
        StateMachine = () => new KeyValueMachine(),
    };

    [Theory]
    [InlineData(500, 2, 4)]
    [InlineData(3_000, 3, 8)]
    [InlineData(100_000, ReaderLimit.Most - 1, ReaderLimit.Most)]
    public void For_an_hour_the_readers_use_the_disk_and_delay_its_syncs_by_little(int iops, double least, double most)
    {
        var steps = Run(TimeSpan.FromHours(1), (readers, _) => 2 + Math.Max(0, (readers * 1000.0 / iops) - 1));

        Assert.InRange(steps.Average(), least, most);
        Assert.InRange(steps.TakeLast(1_000).Average(), least, most);
    }

    [Fact]
    public void A_disk_that_has_become_slower_for_another_reason_gets_its_readers_back()
    {
        var steps = Run(TimeSpan.FromSeconds(15), (_, now) => now < TimeSpan.FromSeconds(5) ? 2 : 20);

        Assert.Equal((ReaderLimit.Least, ReaderLimit.Most), (steps.Min(), steps[^1]));
    }

    [Fact]
    public void One_quick_sync_among_the_last_ones_shows_a_quick_disk()
    {
        var (syncs, now) = (new SyncTimes(), TimeSpan.Zero);
        bool SyncsSlowlyAfter(params double[] milliseconds)
        {
            foreach (var took in milliseconds.Select(each => TimeSpan.FromMilliseconds(each)))
                syncs.Add(took, bytes: 100, now += took);
            return syncs.At(now)!.Value.SyncsSlowly;
        }

        Assert.False(SyncsSlowlyAfter(0.2, 5, 5, 5, 5, 5, 5));
        Assert.True(SyncsSlowlyAfter(2));
        Assert.False(SyncsSlowlyAfter(0.2));
    }

    [Fact]
    public void The_transfers_of_a_node_share_one_window_which_shrinks_on_a_slow_link()
    {
        var downloads = new Downloads();
        var window = new FetchWindow(Settings with { TransferBytesPerSecond = 1 << 30 }, downloads, memory: long.MaxValue);
        downloads.Begin();
        Assert.Equal(FetchWindow.MostChunks, Grown(window));

        downloads.Begin();
        Assert.Equal(FetchWindow.MostChunks / 2, window.Chunks);

        window.OnArrived(Settings.HeartbeatInterval);
        Assert.Equal(FetchWindow.MostChunks / 4, window.Chunks);
    }

    [Theory]
    [InlineData(8 << 20, long.MaxValue, 16)]
    [InlineData(1 << 30, 1 << 20, 8)]
    [InlineData(64 << 10, 0, StateRange.ChunksPerFetch)]
    public void A_window_keeps_to_the_rate_and_to_the_memory(long rate, long memory, int chunks) =>
        Assert.Equal(chunks, Grown(new FetchWindow(Settings with { TransferBytesPerSecond = rate }, new Downloads(), memory)));

    private static int Grown(FetchWindow window)
    {
        for (var fetch = 0; fetch < 10; fetch++)
            window.OnArrived(TimeSpan.Zero);
        return window.Chunks;
    }

    /// <summary>The number of readers at each of 20 syncs a second. The readers begin after a second.</summary>
    private static List<int> Run(TimeSpan time, Func<int, TimeSpan, double> syncMs)
    {
        var (limit, syncs, steps) = (new ReaderLimit(), new SyncTimes(), new List<int>());
        for (var now = TimeSpan.Zero; now < time; now += TimeSpan.FromMilliseconds(50))
        {
            var isReading = now >= TimeSpan.FromSeconds(1);
            syncs.Add(TimeSpan.FromMilliseconds(syncMs(isReading ? limit.Value : 0, now)), bytes: 0, now);
            if (!isReading)
                continue;
            limit.Adapt(syncs.At(now), now);
            steps.Add(limit.Value);
        }

        return steps;
    }
}
