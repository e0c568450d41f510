using System.Diagnostics;

namespace Actors.Cluster.Tests;

/// <summary>The effect of the settings <c>commit</c> and <c>min-in-view</c> when a backup is lost. <see cref="FaultTests"/> tests their defaults.</summary>
[Collection(nameof(Undisturbed))]
public class CommitRuleTests(ITestOutputHelper output)
{
    private static readonly TimeSpan PauseLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RequestTolerance = TimeSpan.FromSeconds(2);

    [LongFact]
    public Task With_commit_majority_writes_do_not_wait_for_a_killed_backup_which_stays_in_the_view() => RunAsync("actors.groups.default.commit = majority", async (cluster, work) =>
    {
        var primary = await cluster.WholeAsync();
        var backup = cluster.Nodes.First(node => node != primary);
        await using var pauses = new PauseMeter(primary.Http);

        backup.Kill();
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < 3 * RealCluster.KickAfter;)
            await work.ProgressAsync();
        var view = await primary.Http.StatusAsync();
        output.WriteLine($"{backup} of {primary} was killed; longest pause between acknowledged writes: {pauses.Longest.TotalMilliseconds:f0} ms");
        Assert.True(pauses.Longest < PauseLimit, $"writes paused for {pauses.Longest}");
        Assert.Equal("unreachable", view!.Groups.Single().Members.Single(member => member.Node == backup.Name).Role);

        backup.Start();
        await cluster.WholeAsync();
    });

    [LongFact]
    public Task Writes_stop_below_min_in_view_and_continue_when_the_backup_is_back() => RunAsync(FormattableString.Invariant($$"""
        actors.groups.default.min-in-view = 3
        actors.client.request-timeout = {{RequestTimeout.TotalSeconds}} s
        """), async (cluster, work) =>
    {
        var primary = await cluster.WholeAsync();
        var backup = cluster.Nodes.First(node => node != primary);
        var other = cluster.Nodes.First(node => node != primary && node != backup);

        backup.Kill();
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < 3 * RealCluster.KickAfter;)
        {
            foreach (var node in new[] { primary, other })
            {
                var write = await node.Http.PutAsync("below", "min-in-view");
                Assert.True(write.Status is 503 or 504, $"a write at {node}: {write}");
                Assert.True(write.Took < RequestTimeout + RequestTolerance, $"a write at {node}: {write}");
                var read = await node.Http.GetAsync("counter");
                Assert.True(read.Status is 200, $"a read at {node}: {read}");
            }
        }

        backup.Start();
        await cluster.WholeAsync();
    });

    private Task RunAsync(string settings, Func<RealCluster, Workload, Task> test) => Workload.RunAsync(output, test, settings: settings);
}
