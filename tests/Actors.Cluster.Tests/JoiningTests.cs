using System.Text.RegularExpressions;

namespace Actors.Cluster.Tests;

/// <summary>After any kind of restart, all nodes end in one Akka cluster. The tests read that from Akka's log.</summary>
[Collection(nameof(MostlyWaiting))]
public partial class JoiningTests(ITestOutputHelper output)
{
    /// <summary>Longer than the first node of a new cluster waits for an answer (2 s) before it founds the cluster alone.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(5);

    [LongFact]
    public Task The_first_node_restarts_while_the_others_are_silent_and_joins_them_later() => WithJoinedAsync(async cluster =>
    {
        var (first, before) = await RestartFirstInSilenceAsync(cluster, keepsData: true, async (first, before) =>
        {
            await first.LoggedAsync("Started up successfully", before);
            await Task.Delay(Silence);
        });

        await first.LoggedAsync("Welcome from", before);

        Assert.DoesNotMatch(Founding(), first.Log[before..]);
        await cluster.WholeAsync();
    });

    [LongFact]
    public Task The_first_node_without_its_data_founds_a_cluster_alone_and_later_joins_the_others() => WithJoinedAsync(async cluster =>
    {
        var (first, before) = await RestartFirstInSilenceAsync(cluster, keepsData: false, (first, before) => first.LoggedAsync("forming a new cluster", before));

        await first.LoggedAsync("Welcome from", before);

        Assert.True(first.IsRunning);
        await cluster.WholeAsync();
    });

    [LongFact]
    public Task All_nodes_restart_and_found_one_cluster() => WithJoinedAsync(async cluster =>
    {
        Parallel.ForEach(cluster.Nodes, node => node.Kill());
        var before = cluster.Nodes.ToDictionary(node => node, node => node.Log.Length);
        cluster.StartAll();

        await cluster.JoinedAsync(before);

        Assert.Single(cluster.Nodes, node => Founding().IsMatch(node.Log[before[node]..]));
        await cluster.WholeAsync();
    });

    [LongFact]
    public Task A_node_that_was_paused_while_all_others_restarted_joins_them_later() => WithJoinedAsync(async cluster =>
    {
        var (first, others) = (cluster.Nodes[0], cluster.Nodes.Skip(1).ToList());
        first.Pause();
        Parallel.ForEach(others, node => node.Kill());
        var before = cluster.Nodes.ToDictionary(node => node, node => node.Log.Length);
        others.ForEach(node => node.Start());
        await RealCluster.UntilAsync("a cluster of those that restarted", () =>
            others.Any(node => node.Log[before[node]..].Contains("Welcome from", StringComparison.Ordinal)));
        await RealCluster.UntilAsync("a write", async () => await others[0].Http.PutAsync("key", "value") is { Status: 204 } done ? done : null);
        first.Resume();

        await first.LoggedAsync("Welcome from", before[first]);

        Assert.Contains("most nodes are in another Akka cluster", first.Log, StringComparison.Ordinal);
        await cluster.WholeAsync();
    });

    [LongFact]
    public Task All_nodes_but_one_restart_and_join_the_remaining_one() => WithJoinedAsync(async cluster =>
    {
        var others = cluster.Nodes.Skip(1).ToList();
        Parallel.ForEach(others, node => node.Kill());
        var before = others.ToDictionary(node => node, node => node.Log.Length);
        others.ForEach(node => node.Start());

        foreach (var node in others)
            await node.LoggedAsync("Welcome from", before[node]);

        Assert.All(others, node => Assert.DoesNotMatch(Founding(), node.Log[before[node]..]));
        await cluster.WholeAsync();
    });

    [LongFact]
    public async Task In_a_rolling_upgrade_each_node_joins_the_running_ones()
    {
        var released = await ReleasedCommit.BuildAsync(ReleasedCommit.Latest);
        await WithJoinedAsync(async cluster =>
        {
            foreach (var node in cluster.Nodes)
            {
                Assert.Equal(0, await node.TerminateAsync(TimeSpan.FromSeconds(40)));
                var before = node.Log.Length;
                node.Start(NodeBuild.Current);

                await node.LoggedAsync("Welcome from", before);

                Assert.DoesNotMatch(Founding(), node.Log[before..]);
                await cluster.WholeAsync();
            }
        }, released);
    }

    /// <summary>Restarts the first node while the others are paused until <paramref name="until"/> ends. Returns the node, and the start of its new log.</summary>
    private static async Task<(RealNode First, int Before)> RestartFirstInSilenceAsync(RealCluster cluster, bool keepsData, Func<RealNode, int, Task> until)
    {
        var (first, others) = (cluster.Nodes[0], cluster.Nodes.Skip(1).ToList());
        first.Kill();
        others.ForEach(node => node.Pause());
        if (!keepsData)
            Directory.Delete(first.DataFolder, recursive: true);
        var before = first.Log.Length;
        first.Start();
        await until(first, before);
        others.ForEach(node => node.Resume());
        return (first, before);
    }

    private Task WithJoinedAsync(Func<RealCluster, Task> test, NodeBuild? build = null) => RealCluster.WithAsync(output, async cluster =>
    {
        await cluster.JoinedAsync();
        await test(cluster);
    }, settings: "akka.loglevel = DEBUG", build: build);

    [GeneratedRegex("is JOINING itself .* forming a new cluster")]
    private static partial Regex Founding();
}
