using System.Buffers;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.StateTransfer;
using Actors.Swarms;
using Actors.TestKit;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>In these stories, each sync and each read of a disk takes milliseconds.</summary>
public sealed class CloudDiskStoryTests
{
    private const int Keys = 400;

    private static readonly TimeSpan Sync = Ms(10);
    private static readonly LinkFaults OneRoundTripPerMs = new() { MinDelay = Ms(0.5), MaxDelay = Ms(0.5) };

    [Theory]
    [InlineData(Protocol.PrimaryBackup, ReadGuard.Barrier, ReadMode.Linearizable)]
    [InlineData(Protocol.PrimaryBackup, ReadGuard.Barrier, ReadMode.Stale)]
    [InlineData(Protocol.PrimaryBackup, ReadGuard.Lease, ReadMode.Linearizable)]
    [InlineData(Protocol.Chain, ReadGuard.Barrier, ReadMode.Linearizable)]
    [InlineData(Protocol.Chain, ReadGuard.Any, ReadMode.Linearizable)]
    public void Hundreds_of_cold_reads_wait_for_the_disk_side_by_side_and_delay_no_write(Protocol protocol, ReadGuard guard, ReadMode mode)
    {
        var authority = protocol is Protocol.Chain ? ViewAuthority.Directory : ViewAuthority.Self;
        using var story = BeginCold(Ms(2), s => s with { Protocol = protocol, Authority = authority, Reads = guard });
        var epoch = story.Epoch;

        var reads = Enumerable.Range(0, Keys).Select(key => story.Get(story.Primary, $"k{key}", mode)).ToList();
        var writes = new List<Answer>();
        while (!reads.TrueForAll(read => read.HasCome))
            writes.Add(story.Ended(story.Put(story.Primary, "busy", "1")));

        Assert.Equal(Enumerable.Range(0, Keys).Select(key => $"{key}"), reads.Select(story.Value));
        Assert.InRange(reads.Max(read => read.Took), Ms(2), Keys * Ms(2) / 5);
        Assert.InRange(writes.Max(write => write.Took), TimeSpan.Zero, Ms(15));
        Assert.Equal(epoch, story.Epoch);
    }

    [Theory]
    [InlineData(ReadMode.Linearizable, 0)]
    [InlineData(ReadMode.Stale, 0)]
    [InlineData(ReadMode.Linearizable, 1)]
    public void A_hundred_long_scans_take_turns_with_the_writes(ReadMode mode, int readMs)
    {
        var (scanTime, scanner) = (Ms(15), (Simulation?)null);
        using var story = new Story(3, wiring: new SimGroupOptions { Machine = NewMachine }).Begin();
        Fill(story, Keys, key => $"{key}");
        scanner = story.Simulation;
        story.Node(story.Primary).Disk.ColdReadsTake = Ms(readMs);
        var query = KeyValueCodec.WriteQuery(new KeyValueQuery { Op = KeyValueOp.Scan, Prefix = "k"u8, Limit = Keys });

        var scans = Enumerable.Range(0, 100).Select(_ => story.Ask(story.Primary, query, mode)).ToList();
        var writes = new List<Answer>();
        while (!scans.TrueForAll(scan => scan.HasCome))
            writes.Add(story.Ended(story.Put(story.Primary, "busy", "1")));

        Assert.All(scans, scan => Assert.Equal(Outcome.Ok, scan.Outcome));
        Assert.InRange(scans.Max(scan => scan.Took), 100 * scanTime, Seconds(3));
        Assert.InRange(writes.Max(write => write.Took), TimeSpan.Zero, 6 * scanTime);

        IStateMachine NewMachine() => new LongScans(() => scanner?.World.Block(scanTime.Ticks));
    }

    [Fact]
    public void A_parked_read_is_prefetched_once_however_often_its_client_asks()
    {
        using var story = BeginCold(Ms(30));
        var orders = new HashSet<PrefetchOrder>(ReferenceEqualityComparer.Instance);
        story.Simulation.World.OnTold += (_, message) => orders.UnionWith(message is PrefetchOrder order ? [order] : []);

        var reads = Enumerable.Range(0, Keys).Select(key => story.Get(story.Primary, $"k{key}")).ToList();
        reads.ForEach(read => story.Ended(read));

        Assert.True(reads[^1].Took > Ms(500));
        Assert.InRange(orders.Count, Keys - 5, Keys);
    }

    [Fact]
    public void Reads_beyond_the_limit_are_refused_at_once()
    {
        using var story = BeginCold(Ms(2), s => s with { MaxPendingEntries = 100 });

        var reads = Enumerable.Range(0, Keys).Select(key => story.Get(story.Primary, $"k{key}", ReadMode.Stale)).ToList();

        var refused = reads.ConvertAll(story.Ended).FindAll(read => read.Outcome is not Outcome.Ok);
        Assert.InRange(refused.Count, Keys - 110, Keys - 100);
        Assert.All(refused, read => Assert.True(read.Outcome is Outcome.Overloaded && read.Took < Ms(10)));
    }

    [Fact]
    public void Under_load_a_write_waits_for_the_running_sync_and_its_own()
    {
        using var story = BeginWithSlowSyncs();
        var random = new Random(1);

        var writes = new List<Answer>();
        for (; writes.Count < 300; story.Simulation.RunFor(random.NextDouble() * Sync))
            writes.Add(story.Put(story.Backup, "k", "1"));

        var times = writes.ConvertAll(write => story.Ended(write).Took).Order().ToList();
        Assert.InRange(times[times.Count * 95 / 100], Sync, (2 * Sync) + Ms(2.5));
    }

    [Fact]
    public void Many_writers_still_share_their_messages_on_slow_disks()
    {
        const int Writers = 256, Writes = 10 * Writers;
        using var story = BeginWithSlowSyncs();
        var messages = 0;
        story.Messages = m => messages += m is Requests ? 1 : 0;

        var open = Enumerable.Range(0, Writers).Select(_ => story.Put(story.Backup, "k", "1")).ToArray();
        for (var write = 0; write < Writes; write++)
        {
            story.Ended(open[write % Writers]);
            open[write % Writers] = story.Put(story.Backup, "k", "1");
        }

        Assert.InRange(messages, 1, Writes / 10);
    }

    [Theory]
    [InlineData(ReadMode.Stale)]
    [InlineData(ReadMode.Linearizable)]
    public void A_read_waits_for_no_sync_of_a_write_and_sees_each_answered_one(ReadMode mode)
    {
        using var story = BeginWithSlowSyncs();
        for (var value = 1; value < 30; value++)
        {
            var write = story.Put(story.Primary, "k", $"{value}");
            story.Simulation.RunFor(Ms(value % 3));

            var read = story.Get(story.Primary, "k", mode);

            Assert.Equal($"{value - 1}", story.Value(read));
            Assert.InRange(read.Took, TimeSpan.Zero, Ms(1));
            story.Ended(write);
        }
    }

    [Fact]
    public void Replies_tell_of_slow_syncs_after_all_that_older_clients_read()
    {
        var quick = new Replies(new GroupId("shop"), new NodeId("n1"), 1, []);
        var bytes = ReplicationCodec.Encode(quick with { SyncsSlowly = true });

        Assert.Equal(ReplicationCodec.Encode(quick), bytes[..^1]);
        Assert.True(ReplicationCodec.Decode(ReplicationCodec.Manifest(quick), bytes) is Replies { SyncsSlowly: true });
    }

    [Fact, Gate]
    public void A_state_transfer_needs_few_syncs_and_stays_within_its_window()
    {
        const int Chunks = 1_000;
        using var story = new Story(3, s => s with { LogLimitBytes = 20_000, TransferChunkBytes = 1_000 }).Begin();
        var away = story.Node(story.Backup);
        away.Crash();
        away.Disk.Wipe();
        Fill(story, Chunks, _ => new string('v', 900));
        var fetches = new List<FetchState>();
        story.Messages = m => fetches.AddRange(m is FetchState fetch ? [fetch] : []);
        var before = away.Disk.Syncs;
        away.Disk.SyncsTake = Sync;

        away.Restart();
        story.Whole();

        Assert.InRange(away.Disk.Syncs - before, 1, Chunks / 16);
        Assert.Equal((StateRange.ChunksPerFetch, FetchWindow.MostChunks), (fetches[0].Chunks, fetches.Max(fetch => fetch.Chunks)));
        Assert.Equal(900, story.Value(story.Get(away.Id, $"k{Chunks - 1}", ReadMode.Stale))?.Length);
    }

    private static TimeSpan Ms(double milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private static Story BeginWithSlowSyncs()
    {
        var story = new Story(3).Begin();
        story.Simulation.Network.Faults = OneRoundTripPerMs;
        foreach (var node in Members(story))
            story.Node(node).Disk.SyncsTake = Sync;
        for (var write = 0; write < 20; write++)
            story.Ended(story.Put(write % 2 == 0 ? story.Primary : story.Backup, "k", "0"));
        return story;
    }

    private static Story BeginCold(TimeSpan read, Func<GroupSettings, GroupSettings>? change = null)
    {
        var story = new Story(3, change).Begin();
        story.Simulation.Network.Faults = OneRoundTripPerMs;
        Fill(story, Keys, key => $"{key}");
        Fill(story, 1, _ => "0");       // the rows of the last flush stay in memory
        story.Ended(story.Get(story.Primary, "k0"));
        foreach (var node in Members(story))
            story.Node(node).Disk.ColdReadsTake = read;
        return story;
    }

    private static void Fill(Story story, int keys, Func<int, string> valueOf)
    {
        foreach (var some in Enumerable.Range(0, keys).Chunk(50))
            some.Select(key => story.Put(story.Primary, $"k{key}", valueOf(key))).ToList().ForEach(put => story.Ended(put));
        story.Simulation.RunFor(Seconds(1));
    }

    private static IEnumerable<NodeId> Members(Story story) => story.Settings.InitialMembers;

    /// <summary>A key-value machine that calls <paramref name="work"/> in each scan.</summary>
    private sealed class LongScans(Action work) : IStateMachine, IPrefetches
    {
        private readonly KeyValueMachine _inner = new();

        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) =>
            _inner.Apply(command, context, reply);

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
        {
            _inner.Query(query, state, reply);
            if (ReadsOf(query) is QueryReads.Scan)
                work();
        }

        public QueryReads ReadsOf(ReadOnlySpan<byte> query) => ((IPrefetches)_inner).ReadsOf(query);

        public Prefetch PrefetchOf(ReadOnlyMemory<byte> query, IStateReader state) => ((IPrefetches)_inner).PrefetchOf(query, state);
    }
}
