using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Sharding;
using CsCheck;

namespace Actors.Tests.ShardingTests;

/// <summary>Reads of a keyspace whose shards are far away.</summary>
public sealed class NearCopiesTests
{
    private static readonly Poller Poll = new(Reads.Limit, intervalMs: 1);

    private static readonly byte[] Key = Encoding.UTF8.GetBytes("paper/7");

    private readonly Keyspace _keyspace;
    private readonly ShiftedTime _time = new();
    private readonly NearCopies _copies;
    private readonly ConcurrentQueue<TimeSpan> _ages = [];      // of the next answers of the shards
    private volatile bool _isCutOff;
    private int _refreshes;
    private Func<byte[], Task<GroupReply>> _fetch;
    private int _fetches;

    public NearCopiesTests()
    {
        var map = ShardMap.Found(new KeyspaceSettings { Name = "articles", Shards = 3, Copies = 1, Nodes = [new NodeId("n1")], StateMachine = () => new KeyValueMachine() }.Validated());
        _keyspace = new Keyspace("articles", new PlaceOrder(0), id => new FarGroup(this, new AppliedGroup(new ShardMachine(() => new KeyValueMachine(), map.FoundingRangeOf(id), new PlaceOrder(0)))), TimeSpan.FromSeconds(5))
        {
            Time = _time,
            Refresh = () => Interlocked.Increment(ref _refreshes),
        };
        _keyspace.Open(map);
        (_copies, _fetch) = (new NearCopies(_keyspace), FetchAsync);
    }

    private KeyValueClient Keys => new(_keyspace.Keys);

    [Fact]
    public async Task A_stale_page_is_as_old_as_the_oldest_shard_that_it_has_passed()
    {
        foreach (var seconds in (int[])[1, 60, 2])
            _ages.Enqueue(TimeSpan.FromSeconds(seconds));

        var page = await Keys.TryScanAsync(default, mode: ReadMode.Stale);

        Assert.Equal(TimeSpan.FromSeconds(60), page.Age);
    }

    [Fact]
    public async Task A_key_is_fetched_once_and_its_copy_follows_the_changes()
    {
        await Keys.TryPutAsync(Key, "1"u8.ToArray());
        await FollowedAsync();
        Assert.Equal("1", await ReadAsync());
        var fetches = _fetches;
        for (var i = 2; i < 10; i++)
        {
            await Keys.TryPutAsync(Key, Encoding.UTF8.GetBytes($"{i}"));
            await UntilReadAsync($"{i}");
        }

        await Keys.TryDeleteAsync(Key);
        await UntilReadAsync(null);
        Assert.Equal(fetches, _fetches);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task First_reads_of_a_key_share_one_fetch_and_count_their_age_from_its_beginning(bool isFollowed)
    {
        var other = Encoding.UTF8.GetBytes("paper/8");
        await Keys.TryPutAsync(other, "1"u8.ToArray());
        if (isFollowed)
            await FollowedAsync();
        var (far, fetches) = (new TaskCompletionSource(), _fetches);
        var first = _copies.GetAsync(other, LateAsync, null);
        _time.Advance(TimeSpan.FromSeconds(2));
        var later = Enumerable.Range(0, 50).Select(_ => _copies.GetAsync(other, LateAsync, null)).ToList();
        far.SetResult();
        Assert.All(await Task.WhenAll([first, .. later]), reply => Assert.True(KeyValueCodec.ReadGetReply(reply).Value.ToText() == "1" && reply.Age >= TimeSpan.FromSeconds(2)));
        Assert.Equal(fetches + 1, _fetches);

        async Task<GroupReply> LateAsync(TimeSpan? timeout)
        {
            var reply = await FetchAsync(other);
            await far.Task;
            return reply;
        }
    }

    [Fact]
    public async Task A_fetch_that_ends_late_does_not_replace_a_newer_copy()
    {
        await Keys.TryPutAsync(Key, "old"u8.ToArray());
        await FollowedAsync();
        var other = Encoding.UTF8.GetBytes("paper/8");
        await Keys.TryPutAsync(other, "old"u8.ToArray());
        var late = new TaskCompletionSource();
        var reading = _copies.GetAsync(other, async _ =>
        {
            var old = await FetchAsync(other);
            await late.Task;
            return old;
        }, TimeSpan.FromMinutes(1));       // the other reads have another time-out, so they do not wait for this fetch
        await Keys.TryPutAsync(other, "new"u8.ToArray());
        await UntilReadAsync("new", other);
        late.SetResult();
        Assert.Equal("old", KeyValueCodec.ReadGetReply(await reading).Value.ToText());       // the answer was true when the read began
        Assert.Equal("new", KeyValueCodec.ReadGetReply(await _copies.GetAsync(other, _ => FetchAsync(other), null)).Value.ToText());
    }

    [Fact]
    public async Task A_value_that_was_fetched_in_place_of_an_old_copy_stays_when_the_shard_is_cut_off()
    {
        await Keys.TryPutAsync(Key, "1"u8.ToArray());
        await FollowedAsync();
        _isCutOff = true;
        await Keys.TryPutAsync(Key, "2"u8.ToArray());
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("2", await ReadAsync());
        _fetch = _ => CutOffAsync();
        Assert.Equal("2", await ReadAsync());
    }

    [Fact, Gate]
    public async Task Copies_become_older_while_a_shard_no_longer_serves_the_range_in_the_map_of_this_node()
    {
        await Keys.TryPutAsync(Key, "1"u8.ToArray());
        await FollowedAsync();
        var source = _keyspace.Map!.Shards[0].Group;
        var range = _keyspace.Map.RangeOf(0) is var whole ? whole with { From = whole.Middle([])! } : whole;
        Assert.Equal(Outcome.Ok, (await _keyspace.Group(source).TrySubmitAsync(new RangeStep(RangeStepKind.Give) { Number = 2, Range = range }.Encode())).Outcome);
        Assert.Equal(Outcome.Ok, (await _keyspace.Group(source).TrySubmitAsync(new RangeStep(RangeStepKind.Seal) { Number = 2 }.Encode())).Outcome);
        _time.Advance(TimeSpan.FromSeconds(4));
        var refreshes = _refreshes;
        await Poll.UntilAsync(() => _refreshes >= refreshes + 2, "two requests for a later map");
        Assert.InRange((await _copies.GetAsync(Key, _ => CutOffAsync(), null)).Age, TimeSpan.FromSeconds(4), TimeSpan.MaxValue);
    }

    [Fact, Gate]
    public async Task Copies_stay_fresh_when_the_map_changes_and_no_range_moves()
    {
        await Keys.TryPutAsync(Key, "1"u8.ToArray());
        await FollowedAsync();
        _keyspace.Open(_keyspace.Map!.Next());
        _time.Advance(TimeSpan.FromSeconds(4));
        await Poll.UntilAsync(
            () => _copies.GetAsync(Key, _ => CutOffAsync(), null),
            reply => reply.Outcome is Outcome.Ok && reply.Age <= TimeSpan.FromSeconds(4),
            "a fresh copy");
    }

    [Fact]
    public void Copies_are_kept_for_as_long_as_most_gaps_between_reads() =>
        Gen.Int[1, 100_000].Array[1, 300].Sample(seconds =>
        {
            var gaps = new ReadGaps(1);
            foreach (var gap in seconds)
                gaps.Note("paper/1"u8, TimeSpan.FromSeconds(gap));
            var kept = gaps.KeepFor("paper/2"u8);
            Assert.InRange(kept, TimeSpan.FromMinutes(1), TimeSpan.FromHours(24));
            Assert.True(kept == TimeSpan.FromHours(24) || seconds.Count(gap => TimeSpan.FromSeconds(gap) <= kept) >= 0.95 * seconds.Length);
            Assert.Equal(TimeSpan.FromMinutes(1), gaps.KeepFor("other"u8));
        });

    private async Task<string?> ReadAsync(byte[]? key = null)
    {
        var reply = KeyValueCodec.ReadGetReply(await _copies.GetAsync(key ?? Key, _ => _fetch(key ?? Key), null));
        return reply.Found ? reply.Value.ToText() : null;
    }

    private Task<GroupReply> FetchAsync(byte[] key)
    {
        _fetches++;
        return _keyspace.Keys.TryQueryAsync(KeyValueCodec.WriteQuery(new KeyValueQuery { Op = KeyValueOp.Get, Key = key }));
    }

    private static Task<GroupReply> CutOffAsync() => Task.FromResult(new GroupReply(Outcome.Unavailable, default, 0, default, "cut off"));

    /// <summary>Reads until a read needs no fetch, because the copies follow the changes.</summary>
    private Task FollowedAsync() => Poll.UntilAsync(async () =>
    {
        var fetches = _fetches;
        await ReadAsync();
        return fetches == _fetches;
    }, "a read without a fetch");

    private Task<string?> UntilReadAsync(string? value, byte[]? key = null) =>
        Poll.UntilAsync(() => ReadAsync(key), read => read == value, $"the value {value ?? "(none)"}");

    /// <summary>The system's time, which the test can put forward.</summary>
    private sealed class ShiftedTime : TimeProvider
    {
        private long _ahead;

        public override long GetTimestamp() => base.GetTimestamp() + Volatile.Read(ref _ahead);

        public void Advance(TimeSpan time) => Interlocked.Add(ref _ahead, (long)(time.TotalSeconds * TimestampFrequency));
    }

    /// <summary>A shard in another region. While that is cut off, no changes and positions come from it.</summary>
    private sealed class FarGroup(NearCopiesTests test, AppliedGroup inner) : IReplicatedGroup
    {
        public GroupId Id => inner.Id;

        public Task<GroupReply> TrySubmitAsync(ReadOnlyMemory<byte> command, ReadOnlyMemory<byte> token = default, TimeSpan? timeout = null) => inner.TrySubmitAsync(command, token, timeout);

        public async Task<GroupReply> TryQueryAsync(
            ReadOnlyMemory<byte> query, ReadMode mode = ReadMode.Linearizable, TimeSpan? timeout = null) =>
            await inner.TryQueryAsync(query, mode, timeout) with { Age = test._ages.TryDequeue(out var age) ? age : default };

        public IAsyncEnumerable<GroupEvent> WatchAsync(ReadOnlyMemory<byte> prefix, long? after, CancellationToken cancellation) => WatchWithPositionsAsync(prefix, after, cancellation);

        public async IAsyncEnumerable<GroupEvent> WatchWithPositionsAsync(ReadOnlyMemory<byte> prefix, long? after, [EnumeratorCancellation] CancellationToken cancellation)
        {
            await foreach (var change in inner.WatchWithPositionsAsync(prefix, after, cancellation))
            {
                while (test._isCutOff)
                    await Task.Delay(1, cancellation);
                yield return change;
            }
        }
    }
}
