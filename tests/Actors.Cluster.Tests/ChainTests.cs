namespace Actors.Cluster.Tests;

/// <summary>Kills and pauses processes of a chain of five while clients work at every node. No acknowledged write may be lost, none may be applied twice, and every history must be linearizable.</summary>
[Collection(nameof(Undisturbed))]
public class ChainTests(ITestOutputHelper output)
{
    private const int Links = 5;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(4);       // by then the others work without a paused member
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(20);     // the directory is down for much longer than every time-out of the chain

    [LongFact]
    public Task Kill_9_of_the_head_loses_nothing_and_its_machine_comes_back_as_the_tail() =>
        RunAsync((cluster, work) => KillAndRestartAsync(cluster, work, place: 0));

    [LongFact]
    public Task Kill_9_of_the_head_of_each_middle_and_of_the_tail_in_turn_loses_nothing_and_each_machine_comes_back_as_the_tail() => RunAsync(async (cluster, work) =>
    {
        for (var place = 0; place < Links; place++)
            await KillAndRestartAsync(cluster, work, place);
    });

    [LongFact]
    public Task After_kill_9_of_three_members_one_after_the_other_the_last_two_continue() => RunAsync(async (cluster, work) =>
    {
        await cluster.WholeAsync();
        RealNode[] victims = [cluster["n1"], cluster["n3"], cluster["n5"]];
        foreach (var victim in victims[..2])
        {
            victim.Kill();
            await work.ProgressAsync();
        }

        // The directory still has a majority. Without its third member it has none, and the chain continues only when one of them is back.
        victims[2].Kill();
        victims[0].Start();
        await work.ProgressAsync();
        victims[1].Start();
        victims[2].Start();
        await cluster.WholeAsync();
    });

    [LongFact]
    public Task Kill_9_of_all_nodes_at_once_loses_nothing_and_applies_nothing_twice() => RunAsync(async (cluster, work) =>
    {
        Parallel.ForEach(cluster.Nodes, node => node.Kill());
        cluster.StartAll();
        await cluster.WholeAsync();
    });

    [LongTheory]
    [InlineData("barrier")]
    [InlineData("lease")]
    [InlineData("any")]
    public Task A_tail_and_a_head_that_were_paused_give_no_old_answers(string reads) => RunAsync(async (cluster, work) =>
    {
        foreach (var place in (int[])[Links - 1, 0])
        {
            await cluster.WholeAsync();
            await work.AskWhilePausedAsync(cluster[await MemberAsync(cluster, place)], Pause);
        }

        await cluster.WholeAsync();
    }, $"actors.groups.default.reads = {reads}");

    [LongFact]
    public Task Without_the_directory_a_complete_chain_works_and_is_repaired_when_the_directory_is_back() => RunAsync(async (cluster, work) =>
    {
        foreach (var node in cluster.Nodes.Skip(Links + 1))
            node.Kill();
        await using (var pauses = new PauseMeter(cluster.Nodes[1].Http))
        {
            for (var outage = Task.Delay(Outage); !outage.IsCompleted;)
                await work.ProgressAsync();
            output.WriteLine($"longest pause between acknowledged writes: {pauses.Longest.TotalMilliseconds:f0} ms");
            Assert.True(pauses.Longest < TimeSpan.FromSeconds(2), $"writes paused for {pauses.Longest}");
        }

        var victim = cluster[await MemberAsync(cluster, 2)];
        victim.Kill();
        foreach (var node in cluster.Nodes.Skip(Links + 1))
            node.Start();
        await work.ProgressAsync();
        victim.Start();
        await cluster.WholeAsync();
    }, "actors.directory.members = [n6, n7, n8]", spares: 3);

    private static async Task KillAndRestartAsync(RealCluster cluster, Workload work, int place)
    {
        var victim = cluster[await MemberAsync(cluster, place)];
        victim.Kill();
        await work.ProgressAsync();
        victim.Start();
        await cluster.WholeAsync();
        Assert.Equal(victim.Name, await MemberAsync(cluster, Links - 1));
    }

    private static async Task<string> MemberAsync(RealCluster cluster, int place)
    {
        var status = await RealCluster.UntilAsync("a status", async () => await cluster.Nodes[0].Http.StatusAsync() ?? await cluster.Nodes[1].Http.StatusAsync());
        return status.Default.Members[place].Node;
    }

    private Task RunAsync(Func<RealCluster, Workload, Task> test, string settings = "", int spares = 0) => Workload.RunAsync(output, test, settings: settings, links: Links, spares: spares);
}
