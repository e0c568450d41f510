using System.Diagnostics;

namespace Actors.Cluster.Tests;

/// <summary>A keyspace on five real nodes, of which three hold each shard.</summary>
public class KeyspaceTests(ITestOutputHelper output)
{
    private const int Shards = 10;
    private const int Copies = 3;
    private const int MinMoves = 3;
    private const int MinFaults = 4;
    private static readonly TimeSpan Overtime = TimeSpan.FromMinutes(5);
    private static readonly int[][] Regions = [[0, 1], [2, 3], [4]];

    [LongFact]
    public Task When_a_node_is_killed_others_take_its_place_until_it_returns_and_no_write_is_lost_or_repeated() => RealCluster.WithAsync(
        output,
        async cluster =>
        {
            await BeginAsync(cluster);
            await Workload.RunAsync(output, [.. cluster.Nodes.Select(node => node.Http)], async work =>
            {
                var killed = cluster.Nodes[4];
                killed.Kill();
                await work.ProgressAsync();
                await UntilAsync([.. cluster.Nodes.Where(node => node != killed)], "the others hold all copies", shard => shard.Members.All(member => member.Node != killed.Name));
                killed.Start();
                await RealCluster.UntilAsync("the node holds its share again", async () => (await ShardsAsync(killed)).Count(shard => shard.Members.Any(member => member.Node == killed.Name)) == Shards * Copies / cluster.Nodes.Count ? killed : null);
            });
        },
        settings: $"actors.keyspaces.orders {{ shards = {Shards}, copies = {Copies} }}\nactors.balance.replace-after = 3 s",
        spares: 2);

    /// <summary>Runs for at least <see cref="Chaos.Duration"/>.</summary>
    [LongFact]
    public async Task While_ranges_move_and_nodes_are_killed_paused_and_cut_off_no_write_is_lost_or_repeated()
    {
        Needs.RootAndNetworkNamespaces();
        var seed = Chaos.Seed(output);
        using var network = Network.Create(Network.OfThisProcess, 5);
        await RealCluster.WithAsync(
            output,
            async cluster =>
            {
                await BeginAsync(cluster);
                await Workload.RunAsync(output, [.. cluster.Nodes.Select(node => node.Http)], _ => MoveUnderFaultsAsync(cluster, network, seed));
            },
            network,
            settings: $"actors.regions {{ eu = [n1, n2], us = [n3, n4], asia = [n5] }}\nactors.keyspaces.orders {{ shards = {Shards}, copies = {Copies} }}",
            spares: 2);
    }

    /// <summary>Moves ranges and causes faults at the same time. On a busy machine both take longer, so this continues until there were enough of each.</summary>
    private async Task MoveUnderFaultsAsync(RealCluster cluster, Network network, int seed)
    {
        var (clock, moved, faults) = (Stopwatch.StartNew(), 0, 0);
        await Task.WhenAll(
            RepeatAsync(new Random(seed), async random => moved += await TryMoveAsync(cluster, random) ? 1 : 0),
            RepeatAsync(new Random(seed + 1), async random =>
            {
                await CauseFaultAsync(cluster, network, random);
                faults++;
            }));
        output.WriteLine(Counts());

        async Task RepeatAsync(Random random, Func<Random, Task> step)
        {
            while (clock.Elapsed < Chaos.Duration || moved < MinMoves || faults < MinFaults)
            {
                Assert.True(clock.Elapsed < Chaos.Duration + Overtime, $"only {Counts()}");
                await step(random);
            }
        }

        string Counts() => $"{faults} faults and {moved} moved ranges in {clock.Elapsed.TotalSeconds:f0} s";
    }

    /// <summary>Splits or merges a shard. False when that did not succeed.</summary>
    private static async Task<bool> TryMoveAsync(RealCluster cluster, Random random)
    {
        await Task.Delay(random.Next(500));
        var node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
        var (choice, change) = (random.Next(), random.Next(2) == 0 ? "split" : "merge");
        return await ShardsAsync(node) is { Count: > 0 } shards
            && await node.Http.SendAsync(HttpMethod.Post, $"/v1/keyspaces/orders/shards/{shards[choice % shards.Count].Name}/{change}") is { Status: 200 };
    }

    /// <summary>Kills, pauses or cuts off one node, two nodes or a whole region, and ends that fault.</summary>
    private static async Task CauseFaultAsync(RealCluster cluster, Network network, Random random)
    {
        var (kind, isRegion) = (random.Next(3), random.Next(3) == 0);
        var hit = isRegion ? Regions[random.Next(Regions.Length)] : [.. Enumerable.Range(0, cluster.Nodes.Count).OrderBy(_ => random.Next()).Take(1 + random.Next(2))];
        Begin();
        await Task.Delay(random.Next(3_000));
        foreach (var node in hit)
            (kind switch { 0 => cluster.Nodes[node].Start, 1 => cluster.Nodes[node].Resume, _ => (Action)(() => network.Heal(node + 1)) })();

        // On a busy machine, a start takes longer than the pause between two faults. Without this wait, most nodes would be down for the whole test.
        foreach (var node in hit.Select(index => cluster.Nodes[index]))
            await RealCluster.UntilAsync($"{node} answers", node.Http.StatusAsync);
        await Task.Delay(random.Next(3_000));

        void Begin()
        {
            if (kind == 2 && isRegion)
            {
                network.CutOff(hit.Select(node => node + 1));
                return;
            }

            foreach (var node in hit)
                (kind switch { 0 => cluster.Nodes[node].Kill, 1 => cluster.Nodes[node].Pause, _ => (Action)(() => network.Cut(node + 1)) })();
        }
    }

    [LongFact]
    public Task When_the_home_region_is_down_near_reads_answer_with_copies_and_say_how_old_they_are() => RealCluster.WithAsync(
        output,
        async cluster =>
        {
            const string Key = "/v1/keyspaces/orders/keys/paper";
            var (home, away) = (cluster.Nodes.Take(3).ToList(), cluster.Nodes[4].Http);
            await UntilAsync(cluster.Nodes, "all shards have their copies", _ => true);
            for (var version = 1; version <= 3; version++)
            {
                Assert.Equal(204, (await home[0].Http.SendAsync(HttpMethod.Put, Key, $"{version}")).Status);
                await RealCluster.UntilAsync($"the copy is at version {version}", async () => await away.SendAsync(HttpMethod.Get, $"{Key}?read=near") is { Status: 200 } answer && answer.Body == $"{version}" ? answer : null);
            }

            var written = await away.SendAsync(HttpMethod.Put, Key, "3");
            Assert.Equal(written.ETag, (await away.SendAsync(HttpMethod.Get, $"{Key}?read=near&at-least={written.ETag.Trim('"')}")).ETag);
            foreach (var node in home)
                node.Kill();
            await RealCluster.UntilAsync("the copy is too old to be confirmed", async () => await away.SendAsync(HttpMethod.Get, $"{Key}?read=near") is { Status: 200, Body: "3" } answer && answer.Age > TimeSpan.FromSeconds(5) ? answer : null);
            Assert.Equal(503, (await away.SendAsync(HttpMethod.Get, Key)).Status);
            Assert.Equal(503, (await away.SendAsync(HttpMethod.Get, $"{Key}?read=near&max-age-ms=5000")).Status);
            foreach (var node in home)
                node.Start();
            await RealCluster.UntilAsync("the copy is fresh again", async () => await away.SendAsync(HttpMethod.Get, $"{Key}?read=near") is { Status: 200, Body: "3" } answer && answer.Age < TimeSpan.FromSeconds(5) ? answer : null);
        },
        settings: $$"""
            actors.regions { eu = [n1, n2, n3], us = [n4, n5] }
            actors.region-delay = 20 ms
            actors.keyspaces.orders { home = eu, shards = {{Shards}} }
            """,
        spares: 2);

    private static async Task BeginAsync(RealCluster cluster)
    {
        foreach (var node in cluster.Nodes)
            node.Http.Keys = "/v1/keyspaces/orders/keys";
        await UntilAsync(cluster.Nodes, "all shards have their copies", _ => true);
    }

    /// <summary>Waits until each of <paramref name="nodes"/> sees all shards with all copies, as <paramref name="expected"/>.</summary>
    private static async Task UntilAsync(IReadOnlyList<RealNode> nodes, string what, Func<GroupStatus, bool> expected)
    {
        foreach (var node in nodes)
            await RealCluster.UntilAsync($"{what}, as {node} sees it", async () => await ShardsAsync(node) is { Count: Shards } shards && shards.All(shard => shard.IsWhole(Copies) && expected(shard)) ? shards : null);
    }

    private static async Task<IReadOnlyList<GroupStatus>> ShardsAsync(RealNode node) =>
        [.. (await node.Http.StatusAsync())?.Groups.Where(group => group.Name.StartsWith("orders.s", StringComparison.Ordinal)) ?? []];
}
