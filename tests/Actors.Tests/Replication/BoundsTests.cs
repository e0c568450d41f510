using Actors.Replication;
using Actors.Replication.Client;
using Actors.Storage;
using CsCheck;
using static Actors.Testing.Entries;

namespace Actors.Tests.ReplicationTests;

/// <summary>The rules that bound the memory and the disk space of a replica.</summary>
public sealed class BoundsTests
{
    private const long MiB = 1 << 20;

    private static readonly Gen<long> Budgets = Gen.Long[MemoryBudget.Least, 1L << 40];

    [Fact]
    public void The_parts_of_a_budget_never_exceed_it() => Gen.Select(Budgets, Gen.Int[1, 5_000]).Sample((bytes, groups) =>
    {
        var budget = new MemoryBudget(bytes);
        var (history, logCache, changes, transfers) = budget.ShareOf(groups);
        var all = budget.BlockCache + budget.WriteBuffers + budget.LogIndex + groups * (history + logCache + changes + transfers);
        return all <= bytes && all > bytes * 0.99;
    });

    [Theory]
    [InlineData(384, true, 96)]
    [InlineData(12_288, true, 3_072)]
    [InlineData(12_288, false, 1_024)]
    [InlineData(64, true, 32)]
    public void The_default_budget_is_a_quarter_of_the_limit(long available, bool isLimited, long budget) =>
        Assert.Equal(budget * MiB, MemoryBudget.For(available * MiB, isLimited).Bytes);

    [Fact]
    public void A_history_keeps_the_latest_changes_that_fit() => Gen.Select(Gen.Int[0, 3_000].List[1, 60], Gen.Int[0, 20_000]).Sample(
        (sizes, limit) =>
        {
            var ring = new EventRing(1_000) { BytesLimit = limit };
            var changes = sizes.Select((size, i) => new GroupEvent(i + 1, "key"u8.ToArray(), new byte[size])).ToList();
            foreach (var change in changes)
            {
                ring.Add(change);
                Assert.Equal(change.Index, Assert.Single(ring.After(change.Index - 1, default)).Index);      // a running watch gets it
                ring.Trim();
            }

            var first = Enumerable.Range(0, changes.Count + 1).First(n => changes.Skip(n).Sum(c => EventRing.BytesOf(c)) <= limit);
            Assert.Equal(first, ring.CompleteAfter);
            Assert.Equal(changes.Skip(first).Select(change => change.Index), ring.After(0, default).Select(change => change.Index));
        });

    [Fact]
    public async Task A_watcher_that_stands_still_loses_its_waiting_changes_and_learns_that_its_watch_has_ended()
    {
        var (ring, buffer) = (new EventRing(1_000), new WatchBuffer(maxBytes: 10_000));
        var watchers = new Watchers(ring);
        watchers.Add(new Subscribe(default, 0, buffer));
        await using var changes = buffer.ReadAllAsync(default).GetAsyncEnumerator();
        for (var index = 1; index <= 200; index++)
        {
            ring.Add(new GroupEvent(index, "key"u8.ToArray(), new byte[1_000]));
            watchers.Push();
            if (index <= 100)
                Assert.True(await changes.MoveNextAsync() && changes.Current.Index == index);
        }

        await Assert.ThrowsAsync<CompactedException>(async () => await changes.MoveNextAsync());
    }

    [Fact]
    public async Task A_position_that_finds_no_room_drops_no_waiting_change()
    {
        var buffer = new WatchBuffer(maxBytes: 100);
        Assert.True(buffer.TryWrite(new GroupEvent(1, "key"u8.ToArray(), new byte[1_000])));
        Assert.False(buffer.TryWrite(new GroupEvent(2, default, default) { IsPosition = true }));
        buffer.Complete();

        await using var changes = buffer.ReadAllAsync(default).GetAsyncEnumerator();
        Assert.True(await changes.MoveNextAsync() && changes.Current.Index == 1);
    }

    [Fact]
    public void After_a_transfer_the_log_is_kept_until_it_has_twice_its_bytes_however_few_entries_that_are()
    {
        var progress = new Progress(Member("n2"), 1, new Lag(SettingsTests.Valid(), default), default);
        progress.Acknowledged(1, 100, default);
        progress.TookState(last: 1_000_000, logBytes: 300 * MiB);
        Assert.Equal(100, progress.KeptFrom(1_005_000, 600 * MiB));
        Assert.Equal(long.MaxValue, progress.KeptFrom(1_005_001, 601 * MiB));
    }

    [Theory]
    [InlineData(15, 15, false)]
    [InlineData(16, 16, true)]
    [InlineData(99, 1_000, false)]
    [InlineData(100, 1_000, true)]
    public void A_deletion_is_large_from_16_MiB_and_a_tenth_of_the_state(long deleted, long state, bool isLarge) =>
        Assert.Equal(isLarge, new LargeDeletions().AreLarge(deleted * MiB, () => state * MiB));

    [Fact]
    public void Most_space_of_a_large_deletion_is_freed_within_a_minute_of_its_end_at_any_speed() =>
        Gen.Select(Gen.Long[16 * MiB, 5_000 * MiB], Gen.Int[1, 9]).Sample((bytes, intervals) =>
        {
            var (deletions, left, counted, isWatched) = (new LargeDeletions(), bytes, 0L, false);
            for (var interval = 0; interval < intervals + 6; interval++)
            {
                var now = interval < intervals ? left / (intervals - interval) : 0;
                (left, counted) = (left - now, counted + now);
                if (isWatched && deletions.IsDue(counted))
                    counted = 0;
                isWatched = deletions.AreLarge(counted, () => left + counted);
            }

            return counted <= bytes / 5;
        });
}
