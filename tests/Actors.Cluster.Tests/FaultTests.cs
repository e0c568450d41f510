namespace Actors.Cluster.Tests;

/// <summary>Kills, pauses and stops real processes while clients work at every node. No acknowledged write may be lost, none may be applied twice, and every history must be linearizable.</summary>
[Collection(nameof(Undisturbed))]
public class FaultTests(ITestOutputHelper output)
{
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(8);     // by then a stopping node ends requests that it can no longer answer

    [LongFact]
    public Task A_backup_that_missed_a_cut_of_the_log_gets_the_state_and_is_a_member_again() => Workload.RunAsync(output, async (cluster, work) =>
    {
        var primary = await cluster.WholeAsync();
        var backup = cluster.Nodes.First(node => node != primary);
        backup.Kill();
        for (var i = 0; i < 100; i++)
            Assert.Equal(204, (await primary.Http.PutAsync($"filler-{i % 10}", new string('x', 4_000))).Status);
        await work.ProgressAsync();

        backup.Start();
        await cluster.WholeAsync();
        await backup.LoggedAsync("fetches the state");
        await work.ProgressAsync();
    }, settings: "actors.groups.default.log-limit-bytes = 64 KiB");

    [LongFact]
    public Task Kill_9_of_a_backup_loses_nothing_and_applies_nothing_twice() => RunAsync(async (cluster, work) =>
    {
        var primary = await cluster.WholeAsync();
        var backup = cluster.Nodes.First(node => node != primary);
        backup.Kill();
        await work.ProgressAsync();
        backup.Start();
        await cluster.WholeAsync();
    });

    [Fact, Gate]
    public Task Kill_9_of_all_nodes_at_once_loses_nothing_and_applies_nothing_twice() => RunAsync(async (cluster, work) =>
    {
        Parallel.ForEach(cluster.Nodes, node => node.Kill());
        cluster.StartAll();
        await cluster.WholeAsync();
    });

    [LongFact]
    public Task A_primary_that_was_paused_for_5_seconds_gives_no_old_answers() => RunAsync(async (cluster, work) =>
    {
        var primary = await cluster.WholeAsync();
        var others = cluster.Nodes.Where(node => node != primary).ToArray();
        await work.AskWhilePausedAsync(primary, TimeSpan.FromSeconds(5));
        await cluster.WholeAsync();
        Assert.Contains(await RealCluster.PrimaryAsync(cluster.Nodes), others);
    });

    [SkippableFact, Gate]
    public Task After_SIGTERM_the_primary_hands_its_role_over_before_it_ends() => RunAsync(async (cluster, work) =>
    {
        var primary = await cluster.WholeAsync();
        var witness = cluster.Nodes.First(node => node != primary);
        await using var pauses = new PauseMeter(witness.Http);
        await work.ProgressAsync();

        Assert.Equal(0, await primary.TerminateAsync(StopLimit));
        var next = await RealCluster.PrimaryAsync([.. cluster.Nodes.Where(node => node != primary)]);
        await work.ProgressAsync();

        Assert.Contains($"{primary} hands over to {next}", next.Log, StringComparison.Ordinal);
        output.WriteLine($"{primary} handed over to {next}; longest pause between acknowledged writes at {witness}: {pauses.Longest.TotalMilliseconds:f0} ms");
        Assert.True(pauses.Longest < TimeSpan.FromSeconds(3), $"writes paused for {pauses.Longest}");
        primary.Start();
        await cluster.WholeAsync();
    });

    private Task RunAsync(Func<RealCluster, Workload, Task> test) => Workload.RunAsync(output, test);
}
