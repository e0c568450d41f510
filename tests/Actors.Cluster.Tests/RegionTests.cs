using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace Actors.Cluster.Tests;

/// <summary>Regions on real processes.</summary>
public sealed class RegionTests(ITestOutputHelper output)
{
    private const string Keys = "/v1/keyspaces/users/keys";
    private const string HotKey = "eu/hot/count";
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(40);

    [LongFact]
    public async Task Across_a_cut_between_regions_a_hot_key_loses_no_write_and_near_reads_say_their_age()
    {
        Needs.RootAndNetworkNamespaces();
        using var network = Network.Create(Network.OfThisProcess, 5);
        const string Settings = """
            actors.regions { eu = [n1, n2, n3], us = [n4, n5] }
            actors.region-delay = 20 ms
            actors.keyspaces.users { home = key, shard-key = 2, shards = 4, split-above-writes = 1 }
            """;
        await RealCluster.WithAsync(output, cluster => CutAsync(cluster, network), network, Settings, spares: 2);
    }

    [LongFact]
    public Task A_cluster_that_0_4_0_left_stuck_heals_by_the_upgrade_and_its_region_can_be_closed() =>
        SeededCluster.WithAsync(output, "actors.keyspaces { orders.shards = 1, users { home = key, shards = 1 } }", async cluster =>
        {
            var released = await ReleasedCommit.BuildAsync(ReleasedCommit.Sixth);
            List<RealNode> nodes = [Start(1, "eu"), Start(2, "eu"), Start(3, "eu")];
            var first = nodes[0];
            await PutAsync(first, "%2Fann");
            nodes.Add(Start(4, "us"));
            await RealCluster.UntilAsync("the hand-over is stuck", async () =>
                (await first.Http.SendAsync(HttpMethod.Get, "/v1/status")).Body.Contains("the hand-over from") ? first : null);
            await RealCluster.UntilAsync("the map has given it up", async () =>
                await first.CommandAsync("shards", "split", "users.s1") is { ExitCode: 0 } done ? done : null);
            nodes.Add(Start(5, "us"));
            await nodes[4].Http.ReadyAsync();
            Assert.Equal(409, (await first.Http.SendAsync(HttpMethod.Put, $"{Keys}/us/bob", "1")).Status);

            await PutAsync(first, "eu/ann");
            await Task.WhenAll(nodes.Select(node => node.TerminateAsync(StopLimit)));
            nodes.ForEach(node => node.Start(NodeBuild.Current));
            await Task.WhenAll(nodes.Select(node => node.Http.ReadyAsync()));
            await PutAsync(first, "us/bob");

            await KeepKeyWithoutRegionAsync(first, cluster.PathOf("backups"));
            await CloseAsync(first);

            RealNode Start(int number, string region) => cluster.Start($"n{number}", own: $"actors.zone = {region}", build: released);
        });

    [LongFact]
    public Task The_decommission_of_a_third_region_needs_force_and_warns() =>
        SeededCluster.WithAsync(output, "actors.keyspaces.orders { shards = 1, survive = region }", async cluster =>
        {
            string[] regions = ["eu", "us", "ap", "eu"];
            var nodes = regions.Select((region, i) => cluster.Start($"n{i + 1}", own: $"actors.zone = {region}")).ToList();
            await Task.WhenAll(nodes.Select(node => node.Http.ReadyAsync()));

            await RealCluster.UntilAsync("the decommission is refused", async () =>
                (await nodes[0].CommandAsync("nodes", "decommission", "n3")).Error.Contains("or add --force") ? nodes[0] : null);
            await nodes[0].CommandAsync("nodes", "decommission", "n3", "--force").SucceedsAsync("warning: without n3, keyspace 'orders'");

            await nodes[0].CommandAsync("status").SucceedsAsync("breaks its promise survive = region");
            Assert.Contains("orders: survive = region (not kept)", (await nodes[0].CommandAsync("regions")).Output);

            nodes[3].Kill();
            await RealCluster.UntilAsync("the region shows its node as down", async () =>
                (await nodes[0].CommandAsync("regions")).Output.Contains("n1 n4 (down)") ? nodes[0] : null);
        });

    private static async Task KeepKeyWithoutRegionAsync(RealNode node, string backups)
    {
        await RealCluster.UntilAsync("the levels have risen", async () =>
            await node.Http.SendAsync(HttpMethod.Get, "/v1/status") is { Status: 200 } status
            && status.Member("levelWaits") is "" ? status : null);
        await PutAsync(node, "%2Fann");
        var saved = await node.CommandAsync("backup", "--keyspace", "users", "--to", backups).SucceedsAsync();
        await node.CommandAsync("delete", "--keyspace", "users", "/ann").SucceedsAsync();
        await node.CommandAsync("put", "--keyspace", "users", "/ann", "2").FailsAsync(1, "a new key must begin with its region");
        var backup = saved.Output.Split('\n')[0];
        await node.CommandAsync("restore", "--keyspace", "users", "--from", backups, "--backup", backup, "--replace").SucceedsAsync();
        await PutAsync(node, "%2Fann");
    }

    private static async Task CloseAsync(RealNode node)
    {
        await RealCluster.UntilAsync("the region has keys", async () =>
            (await node.CommandAsync("regions", "close", "us")).Error.Contains("has keys in keyspace 'users'") ? node : null);
        await node.CommandAsync("delete", "--keyspace", "users", "us/bob").SucceedsAsync();
        await node.CommandAsync("regions", "close", "us").SucceedsAsync("region us is closed");
        Assert.Matches(@"eu +open +n1 n2 n3 +\d+ +users: home = key\s+us +closed +n4 n5 ", (await node.CommandAsync("regions")).Output);
        await node.CommandAsync("nodes", "decommission", "n4", "n5").SucceedsAsync("n5 is decommissioned");
        Assert.Contains("is closed", (await node.Http.SendAsync(HttpMethod.Put, $"{Keys}/us/bob", "1")).Body);
        await node.CommandAsync("regions", "open", "us").SucceedsAsync("region us is open");
        Assert.Equal("region-not-found", (await node.Http.SendAsync(HttpMethod.Post, "/v1/regions/su/close")).Code);
    }

    private static async Task PutAsync(RealNode node, string key) => await RealCluster.UntilAsync($"{node} writes {key}", async () =>
        await node.Http.SendAsync(HttpMethod.Put, $"{Keys}/{key}", "1") is { Status: 204 } answer ? answer : null);

    private async Task CutAsync(RealCluster cluster, Network network)
    {
        var (home, away) = (cluster["n1"], cluster["n5"]);
        await PutAsync(home, "eu/ann/name");
        await PutAsync(away, "us/bob/name");
        using var hot = new HotCounter(cluster);

        // The balancer looks at a busy shard after 30 s. The reads until then give the far node its copy.
        await hot.ReadNearAsync(away, "the balancer leaves the hot shard whole", _ =>
            cluster.Nodes.Any(node => node.Log.Contains("no split would divide the writes")));

        network.CutOff([4, 5]);
        var oldest = await hot.ReadNearAsync(away, "the copy is old", read => read.Age > TimeSpan.FromSeconds(8));
        Assert.Equal(503, (await away.Http.SendAsync(HttpMethod.Get, $"{Keys}/{HotKey}?read=near&max-age-ms=5000")).Status);
        Assert.Equal(503, (await away.Http.SendAsync(HttpMethod.Get, $"{Keys}/{HotKey}")).Status);
        await PutAsync(home, "eu/ann/city");
        await PutAsync(away, "us/bob/city");
        await hot.ProgressAsync();

        network.Heal(4);
        network.Heal(5);
        await hot.ReadNearAsync(away, "the copy follows again", read => read.Age < TimeSpan.FromSeconds(5) && read.Body != oldest.Body);
        await PutAsync(home, "us/bob/street");
        output.WriteLine(await hot.FinishAsync());
        await RealCluster.UntilAsync("the status is clean", async () =>
            await home.Http.SendAsync(HttpMethod.Get, "/v1/status") is { Status: 200 } status
            && status.Member("stuck") is "" && !status.Body.Contains("breaks its promise") ? status : null);
    }

    /// <summary>Increments one key from both regions, and knows when each number was acknowledged.</summary>
    private sealed class HotCounter : IDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly Stopwatch _clock = Stopwatch.StartNew();
        private readonly ConcurrentDictionary<long, TimeSpan> _acknowledged = [];
        private readonly RealNode _home;
        private readonly Task _writers;
        private int _unknown;
        private int _nearReads;

        public HotCounter(RealCluster cluster)
        {
            _home = cluster["n1"];
            _writers = Task.WhenAll(cluster.Nodes.Take(4).Select(WriteAsync));
        }

        /// <summary>Each answer on the way must have all writes that were acknowledged before its age.</summary>
        public Task<Answer> ReadNearAsync(RealNode node, string what, Func<Answer, bool> isAwaited) =>
            RealCluster.UntilAsync(what, async () => await ReadNearAsync(node) is { } read && isAwaited(read) ? read : null);

        private async Task<Answer?> ReadNearAsync(RealNode node)
        {
            var sent = _clock.Elapsed;
            if (await node.Http.SendAsync(HttpMethod.Get, $"{Keys}/{HotKey}?read=near") is not { Status: 200 } read)
                return null;
            _nearReads++;
            var due = _acknowledged.Where(write => write.Value < sent - read.Age).Select(write => write.Key).DefaultIfEmpty().Max();
            Assert.True(NumberIn(read) >= due, $"{read} is {read.Age} old, and lacks {due}");
            return read;
        }

        public Task ProgressAsync()
        {
            var before = _acknowledged.Count;
            return RealCluster.UntilAsync("the hot key takes writes", () => _acknowledged.Count > before + 20);
        }

        public async Task<string> FinishAsync()
        {
            await _stop.CancelAsync();
            await _writers;
            var last = await RealCluster.UntilAsync("the count is read", async () =>
                await _home.Http.SendAsync(HttpMethod.Get, $"{Keys}/{HotKey}") is { Status: 200 } read ? read : null);
            Assert.InRange(NumberIn(last), _acknowledged.Count, _acknowledged.Count + _unknown);
            return $"{_acknowledged.Count} acknowledged and {_unknown} unknown writes, {_nearReads} near reads";
        }

        public void Dispose()
        {
            _stop.Cancel();
            _stop.Dispose();
        }

        private static long NumberIn(Answer answer) => long.Parse(answer.Body, CultureInfo.InvariantCulture);

        private async Task WriteAsync(RealNode node)
        {
            while (!_stop.IsCancellationRequested)
            {
                var answer = await node.Http.SendAsync(HttpMethod.Post, $"{Keys}/{HotKey}?op=incr");
                if (answer.Status == 200)
                    Assert.True(_acknowledged.TryAdd(NumberIn(answer), _clock.Elapsed), $"{answer.Body} was answered twice");
                else if (!answer.NotApplied)
                    Interlocked.Increment(ref _unknown);
                await Task.Delay(10);
            }
        }
    }
}
