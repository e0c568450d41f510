namespace Actors.Cluster.Tests;

/// <summary>A released cluster grows, gets its root, and leaves its first machines. A client of that release knows only those.</summary>
public sealed class ReleasedGrownClusterTests(ITestOutputHelper output) : IDisposable
{
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(40);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(150);

    private readonly RealCluster _cluster = RealCluster.Stopped(nodes: 6);
    private string _release = "";
    private Func<Task> _progress = () => Task.CompletedTask;

    private bool HasKeyspace => _release != ReleasedCommit.First;

    [LongTheory]
    [InlineData(ReleasedCommit.First)]
    [InlineData(ReleasedCommit.Second)]
    public Task A_grown_cluster_whose_lists_differ_is_upgraded_and_moves_while_a_released_client_continues(string release) =>
        _cluster.PrintingLogsAsync(output, async () =>
        {
            _release = release;
            var (released, counting) = (await ReleasedCommit.BuildAsync(release), await ReleasedCommit.BuildCountingAsync(release));
            await BeginAsync(released);
            using var client = new CountingProcess("client", Enumerable.Range(1, 3).Select(n => $"n{n}={Address(n)}"), output);
            string[] groups = HasKeyspace ? ["prices", "ledger", CountingProgram.Keyspace] : ["prices", "ledger"];
            client.Start(counting, groups);
            using var work = new Workload([Node(2).Http, Node(3).Http], output, Random.Shared.Next(), Pause);
            var counters = HasKeyspace ? [.. groups, "watch"] : groups;     // a client of the first release cannot watch either
            _progress = () => Task.WhenAll(work.ProgressAsync(steps: 10), client.ProgressAsync(counters));
            await ServesAsync("the cluster has begun");

            await GrowAsync(released);
            await UpgradeAsync(released);
            await MoveToListedNodeAsync();
            await MoveBySeedsAsync();

            client.Start(counting, groups);
            await ServesAsync("the client has started again");
            await work.FinishAsync();
            await Node(6).CommandAsync("verify").SucceedsAsync();
        });

    public void Dispose() => _cluster.Dispose();

    private async Task BeginAsync(NodeBuild released)
    {
        for (var n = 1; n <= 3; n++)
        {
            Configure(n, ListOf(3));
            Node(n).Start(released);
        }

        await Task.WhenAll(_cluster.Nodes.Take(3).Select(node => node.Http.ReadyAsync()));
        if (HasKeyspace)
            await Node(1).CommandAsync("balance", "off").SucceedsAsync();       // no released node passes requests on
    }

    // n4 takes the place of n1 in one group. Only n3 lists n5, which has no groups.
    private async Task GrowAsync(NodeBuild released)
    {
        for (var n = 1; n <= 4; n++)
        {
            Configure(n, ListOf(n == 3 ? 5 : 4));
            await RestartAsync(n, released);
        }

        Configure(5, ListOf(5));
        Node(5).Start(released);
        await Node(2).CommandAsync("join", "n4", "--group", "default").SucceedsAsync();
        await Node(2).CommandAsync("remove", "n1", "--group", "default").SucceedsAsync();
        await ServesAsync("the cluster has grown");
    }

    private async Task UpgradeAsync(NodeBuild released)
    {
        await RestartAsync(1, NodeBuild.Current);
        await RestartAsync(4, NodeBuild.Current);
        await RestartAsync(1, released);
        await Task.WhenAll(_cluster.Nodes.Take(4).Select(node => node.Http.ReadyAsync()));      // a view of two cannot lose a disk yet
        Node(2).Kill();
        Directory.Delete(Node(2).DataFolder, recursive: true);
        foreach (var n in (int[])[2, 3, 1])
            await RestartAsync(n, NodeBuild.Current);

        await RealCluster.UntilAsync("n1 waits for the node that it does not list", async () =>
            (await Node(1).CommandAsync("nodes")).ToString().Contains(" runs on n5;", StringComparison.Ordinal) ? "" : null);
        Assert.All(_cluster.Nodes, node => Assert.DoesNotContain("belongs to cluster", node.Log, StringComparison.Ordinal));
        await RestartAsync(5, NodeBuild.Current);

        await PlacedAsync("default", "n2 n3 n4");
        await PlacedAsync("prices", "n1 n2 n3");
        await PlacedAsync("ledger", "n1 n2 n3");
        await PlacedAsync("actors.directory", "n1 n2 n3 n4 n5");
        await ServesAsync("the root has adopted the groups");
    }

    private async Task MoveToListedNodeAsync()
    {
        await Node(3).CommandAsync("nodes", "decommission", "n1").SucceedsAsync();
        Assert.Equal(0, await Node(1).TerminateAsync(StopLimit));
        var added = (await NodesOfAsync("prices")).Except(["n2", "n3"]).Single();
        await Node(3).CommandAsync("transfer", added, "--group", "prices").SucceedsAsync();
        await ServesAsync($"{added} leads, which the client does not know");
    }

    private async Task MoveBySeedsAsync()
    {
        for (var n = 2; n <= 6; n++)
        {
            Configure(n, $"""address = "{Address(n)}", seeds = ["{Address(4)}", "{Address(5)}"], initial-nodes = [n1, n2, n3, n4, n5]""");
            await RestartAsync(n, NodeBuild.Current);
        }

        await Node(6).CommandAsync("nodes", "decommission", "n2", "n3").SucceedsAsync();
        foreach (var group in (await SeededCluster.GroupsAsync(Node(4))).Values.SelectMany(groups => groups).Distinct())
            await PlacedAsync(group, "n4 n5 n6");
        await ServesAsync("all groups have left the nodes that the client knows");
    }

    private async Task RestartAsync(int n, NodeBuild build)
    {
        if (Node(n).IsRunning)
            Assert.Equal(0, await Node(n).TerminateAsync(StopLimit));
        Node(n).Start(build);
        await Node(n).Http.ReadyAsync();
        await ServesAsync($"n{n} runs {(build == NodeBuild.Current ? "this version" : _release)}");
    }

    private Task ServesAsync(string moment)
    {
        output.WriteLine($"{DateTime.UtcNow:T} {moment}");
        return _progress();
    }

    private async Task PlacedAsync(string group, string nodes) => await RealCluster.UntilAsync(
        $"{group} is on {nodes}", async () => string.Join(' ', await NodesOfAsync(group)) == nodes ? nodes : null);

    private async Task<IEnumerable<string>> NodesOfAsync(string group) =>
        (await SeededCluster.GroupsAsync(Node(4))).Where(node => node.Value.Contains(group)).Select(node => node.Key).Order();

    private void Configure(int n, string nodes) => File.WriteAllText(Node(n).ConfigFile, $$"""
        akka.log-dead-letters = off
        actors {
          cluster = demo, node = n{{n}}, data-directory = "{{Node(n).DataFolder.Escaped()}}"
          http { host = "127.0.0.1", port = {{new Uri(Node(n).Http.Url).Port}} }
          {{nodes}}
          groups.default { members = [n1, n2, n3] }
          groups.prices { members = [n1, n2, n3] }
          groups.ledger { members = [n1, n2, n3], protocol = chain }
          {{(HasKeyspace ? $"keyspaces.{CountingProgram.Keyspace}.shards = 2" : "")}}
        }
        """);

    private string ListOf(int count) => string.Join('\n', Enumerable.Range(1, count).Select(n => $"nodes.n{n} = \"{Address(n)}\""));

    private string Address(int n) => $"127.0.0.1:{_cluster.RemotingPortOf(n - 1)}";

    private RealNode Node(int n) => _cluster.Nodes[n - 1];
}
