using Actors.Membership;
using Actors.Replication.KeyValue;
using Actors.Sharding;
using CsCheck;

namespace Actors.Tests.ShardingTests;

public sealed class ShardSizesTests
{
    private static readonly KeyspaceSettings Settings = new() { Name = "orders", Shards = 2, SplitAboveBytes = 1_000, Nodes = [new("n1"), new("n2"), new("n3")], StateMachine = () => new KeyValueMachine() };

    private readonly ShardSizes _sizes = new(Settings);

    [Fact]
    public void The_largest_shard_is_split_when_it_is_above_the_limit()
    {
        Assert.Null(_sizes.Next([Shard(1, 1_000), Shard(2, 500)], TimeSpan.Zero));
        Assert.Equal((new GroupId("s3"), Reshaping.SplitData), _sizes.Next([Shard(1, 1_001), Shard(2, 500), Shard(3, 2_000)], TimeSpan.Zero));
    }

    [Fact]
    public void Two_small_neighbours_are_merged_after_an_hour_without_writes()
    {
        ShardSize[] shards = [Shard(1, 900), Shard(2, 100), Shard(3, 100)];
        Assert.Null(_sizes.Next(shards, TimeSpan.Zero));
        Assert.Null(_sizes.Next(shards, Settings.Pace.MergeAfter / 2));
        Assert.Equal((new GroupId("s3"), Reshaping.Merge), _sizes.Next(shards, Settings.Pace.MergeAfter));
    }

    [Fact]
    public void A_write_puts_a_merge_off()
    {
        _ = _sizes.Next([Shard(1, 900), Shard(2, 100), Shard(3, 100)], TimeSpan.Zero);
        _ = _sizes.Next([Shard(1, 900), Shard(2, 100, entriesPerSecond: 5), Shard(3, 100)], TimeSpan.FromMinutes(50));
        Assert.Null(_sizes.Next([Shard(1, 900), Shard(2, 100), Shard(3, 100)], Settings.Pace.MergeAfter));
    }

    [Fact]
    public void The_shards_with_which_a_keyspace_began_stay()
    {
        _ = _sizes.Next([Shard(1, 0), Shard(2, 0)], TimeSpan.Zero);
        Assert.Null(_sizes.Next([Shard(1, 0), Shard(2, 0)], 2 * Settings.Pace.MergeAfter));
    }

    [Theory]
    [InlineData(0, false, true)]
    [InlineData(2, false, false)]
    [InlineData(0, true, false)]
    public void The_widest_shard_is_split_for_a_further_node_unless_the_number_is_set_or_keys_are_sorted(int set, bool sorts, bool isSplit)
    {
        var sizes = new ShardSizes(Settings with { Shards = set, IsSorted = sorts });
        ShardSize[] shards = [Shard(1, 900) with { Width = 1 }, Shard(2, 0) with { Width = 2 }];
        Assert.Equal(isSplit ? (shards[1].Group, Reshaping.SplitForNode) : null, sizes.Next(shards, TimeSpan.Zero));
    }

    [Theory]
    [InlineData(1, 3, false)]
    [InlineData(1, 4, true)]
    [InlineData(24, 24, false)]
    public void Merges_leave_a_shard_for_each_node_and_those_of_the_beginning(int founded, int count, bool isMerged)
    {
        var sizes = new ShardSizes(Settings with { Shards = 0 }) { Founded = founded };
        var shards = Enumerable.Range(1, count).Select(number => Shard(number, 0)).ToList();
        Assert.Null(sizes.Next(shards, TimeSpan.Zero));
        Assert.Equal(isMerged ? Reshaping.Merge : null, sizes.Next(shards, Settings.Pace.MergeAfter)?.How);
    }

    [Fact]
    public void A_shard_that_cannot_be_split_does_not_hold_up_the_others()
    {
        ShardSize[] shards = [Shard(1, 5_000), Shard(2, 2_000)];
        _sizes.PutOff(_sizes.Next(shards, TimeSpan.Zero)!.Value, TimeSpan.Zero);
        Assert.Equal(shards[1].Group, _sizes.Next(shards, Settings.Pace.RetryAfter / 2)?.Group);
        Assert.Equal(shards[0].Group, _sizes.Next(shards, Settings.Pace.RetryAfter)?.Group);
    }

    [Theory]
    [InlineData(1_000, 3_000, 100, true)]
    [InlineData(1_000, 900, 0, false)]
    [InlineData(1_000, 3_000, 2_500, false)]
    [InlineData(0, 3_000, 100, false)]
    public void A_shard_is_split_when_its_writes_stay_above_the_limit_and_above_the_share_of_a_node(int limit, int writes, int ofOthers, bool isSplit)
    {
        var sizes = new ShardSizes(Settings with { SplitAboveWrites = limit });
        ShardSize[] shards = [Shard(1, 0, ofOthers), Shard(2, 0, writes), Shard(3, 0, ofOthers)];
        Assert.Null(sizes.Next(shards, TimeSpan.Zero));
        Assert.Equal(isSplit ? (shards[1].Group, Reshaping.SplitWrites) : null, sizes.Next(shards, Settings.Pace.SplitAfter));
    }

    [Fact]
    public void Short_bursts_of_writes_split_no_shard()
    {
        for (var i = 0; i < 10; i++)
            Assert.Null(_sizes.Next([Shard(1, 0, i % 2 * 5_000), Shard(2, 0)], i * Settings.Pace.SplitAfter));
    }

    [Fact]
    public void Under_constant_load_the_splits_end() => Gen.Select(Gen.Int[10, 100_000].Array[2, 6], Gen.Double[0.2, 0.8]).Sample((loads, share) =>
    {
        var (sizes, shards) = (new ShardSizes(Settings), loads.Select((load, i) => Shard(i, 0, load)).ToList());
        for (var look = 0; look < 50; look++)
        {
            if (sizes.Next(shards, look * Settings.Pace.SplitAfter) is not var (group, _))
                continue;
            var i = shards.FindIndex(shard => shard.Group == group);
            shards.Insert(i + 1, Shard(shards.Count, 0, (1 - share) * shards[i].EntriesPerSecond));
            shards[i] = shards[i] with { EntriesPerSecond = share * shards[i].EntriesPerSecond };
        }

        Assert.InRange(shards.Count - loads.Length, 0, 2 * Settings.Nodes.Count);
    });

    private static ShardSize Shard(int number, long bytes, double entriesPerSecond = 0) => new(new GroupId($"s{number}"), "", bytes, entriesPerSecond);
}
