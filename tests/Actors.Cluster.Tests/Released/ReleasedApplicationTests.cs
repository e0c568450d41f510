namespace Actors.Cluster.Tests;

/// <summary>An application with one primary-backup group has no system group in a release. The root is its first one.</summary>
public sealed class ReleasedApplicationTests(ITestOutputHelper output)
{
    private const string HasRoot = "belongs to cluster";

    [LongTheory]
    [InlineData(ReleasedCommit.First)]
    [InlineData(ReleasedCommit.Second)]
    public async Task An_application_without_system_groups_gets_its_root_although_a_node_returns_and_the_last_one_is_wiped(string release)
    {
        var (released, current) = (await ReleasedCommit.BuildCountingAsync(release), CountingProcess.Current);
        var list = Ports.Free(3).Select((port, i) => $"n{i + 1}=127.0.0.1:{port}").ToList();
        using CountingProcess n1 = new("n1", list, output), n2 = new("n2", list, output), n3 = new("n3", list, output);
        List<CountingProcess> nodes = [n1, n2, n3];
        await StartAsync(released, nodes);
        Assert.All(nodes, node => Assert.DoesNotContain("[actors.", node.Log, StringComparison.Ordinal));

        await StartAsync(current, n2);
        await StartAsync(current, n3);
        await StartAsync(released, n2);
        await StartAsync(current, n2);
        Assert.All(nodes, node => Assert.DoesNotContain(HasRoot, node.Log, StringComparison.Ordinal));

        // The first node by name draws the id, and it must not take the cluster for a new one.
        n1.Wipe();
        await StartAsync(current, n1);
        await RealCluster.UntilAsync("the root", () => nodes.All(node => node.Log.Contains(HasRoot, StringComparison.Ordinal)));

        // Only a root that has adopted the old group begins a new one.
        nodes.ForEach(node => node.Start(current, "stock", "prices"));
        await Task.WhenAll(nodes.Select(node => node.ProgressAsync("stock", "prices")));

        async Task StartAsync(IReadOnlyList<string> program, params List<CountingProcess> started)
        {
            started.ForEach(node => node.Start(program, "stock"));
            await Task.WhenAll(nodes.Select(node => node.ProgressAsync("stock")));
        }
    }
}
