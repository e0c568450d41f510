using System.Globalization;

namespace Actors.Cluster.Tests;

/// <summary><c>actors restart</c>: restarts nodes of an <c>up</c> while clients work at all of them.</summary>
[Collection(nameof(Undisturbed))]
public class RollingRestartTests(ITestOutputHelper output)
{
    private const int Lines = 20_000;

    [LongFact]
    public Task All_nodes_are_restarted_one_after_the_other_without_a_failed_write() => WithUpAsync(async (up, folder) =>
    {
        var before = await up.WholeAsync();
        await File.WriteAllLinesAsync(folder.File("lines"), Enumerable.Range(1, Lines).Select(n => string.Create(CultureInfo.InvariantCulture, $"line-{n}")));
        await Workload.RunAsync(output, up.Nodes, async work =>
        {
            var loading = up.CommandAsync("load", folder.File("lines"), "--parallel", "4");
            var restarted = await up.CommandAsync("restart", "--rolling");
            output.WriteLine($"{restarted}");
            Assert.Equal(0, restarted.ExitCode);
            Assert.Equal(3, restarted.Error.Split('\n').Count(line => line.Contains("a member again", StringComparison.Ordinal)));

            var loaded = await loading;
            output.WriteLine($"load: {loaded}; the most attempts of a step: {work.MostAttempts}");
            Assert.Equal(0, loaded.ExitCode);
            Assert.InRange(work.MostAttempts, 1, up.Nodes.Count);       // a client that knows all nodes needed at most one round for every write
        });

        var after = await up.WholeAsync();
        Assert.Equal(before.Nodes.Count, after.Nodes.Select(node => node.Pid).Except(before.Nodes.Select(node => node.Pid)).Count());
    });

    [LongFact]
    public Task A_cluster_with_a_missing_node_is_not_restarted() => WithUpAsync(async (up, _) =>
    {
        var before = await up.WholeAsync();
        await up.CommandAsync("stop", "n2").SucceedsAsync();
        var refused = await up.CommandAsync("restart", "--rolling");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("n2 is not running (stopped)", refused.Error, StringComparison.Ordinal);
        await up.CommandAsync("start", "n2").SucceedsAsync();
        var after = await up.WholeAsync();
        Assert.Equal(before.Nodes.Where(node => node.Name != "n2"), after.Nodes.Where(node => node.Name != "n2"));

        await up.CommandAsync("restart").FailsAsync(2);
        await up.CommandAsync("restart", "n3").SucceedsAsync();
    });

    private Task WithUpAsync(Func<RealUp, Scratch, Task> test) => RealUp.WithAsync(output, test);
}
