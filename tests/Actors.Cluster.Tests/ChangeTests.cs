namespace Actors.Cluster.Tests;

/// <summary><c>actors group change</c>, while clients at every node go on. <see cref="Workload"/> checks what they were told.</summary>
public class ChangeTests(ITestOutputHelper output)
{
    [LongFact]
    public Task A_group_becomes_a_chain_stays_one_after_a_restart_and_changes_back() => Workload.RunAsync(output, async (cluster, work) =>
    {
        await cluster.ChangeAsync("protocol=chain&reads=any");
        await work.ProgressAsync();
        Parallel.ForEach(cluster.Nodes, node => node.Kill());
        cluster.StartAll();
        await cluster.WholeAsync();
        Assert.All(cluster.Nodes, node => Assert.Contains("the stored settings (protocol = chain, commit = all, authority = directory, reads = any) win", node.Log, StringComparison.Ordinal));
        await RequireAsync(0, "default\tchain\tconfigured", "group list");
        await RequireAsync(1, "commit must be all with protocol = chain", "group change default --commit majority");
        await RequireAsync(2, "must be primary-backup or chain", "group change default --protocol ring");
        await RequireAsync(0, "  primary-backup  write ", "plan --watch --count 2");

        await cluster.ChangeAsync("protocol=primary-backup&commit=majority");
        await RequireAsync(0, "default: protocol = primary-backup, commit = majority, authority = self, reads = barrier", "group change default --commit majority");

        // The primary dies at some moment of a change. The group then serves in one protocol or the other.
        var primary = await cluster.WholeAsync();
        var changing = primary.Http.SendAsync(HttpMethod.Post, "/v1/groups/default/change?protocol=chain");
        await primary.Http.StatusAsync();
        primary.Kill();
        output.WriteLine($"{await changing}");
        await work.ProgressAsync();
        primary.Start();
        await cluster.WholeAsync();
        await RequireAsync(0, "", "verify");

        async Task RequireAsync(int exitCode, string text, string command)
        {
            var result = await cluster["n2"].CommandAsync(command.Split(' '));
            Assert.True(result.ExitCode == exitCode && $"{result}".Contains(text, StringComparison.Ordinal), $"actors {command}: {result}");
        }
    }, settings: "actors.directory.members = [n1, n2, n3]");
}
