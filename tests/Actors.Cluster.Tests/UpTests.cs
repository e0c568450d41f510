namespace Actors.Cluster.Tests;

/// <summary>Tests <c>actors up</c>, and the commands that work with its nodes.</summary>
[Collection(nameof(MostlyWaiting))]
[Gate]
public class UpTests(ITestOutputHelper output)
{
    private static readonly TimeSpan OrphanLimit = TimeSpan.FromSeconds(30);

    [SkippableFact]
    public Task Kill_and_start_of_a_node_bring_it_back_as_a_member_and_SIGTERM_ends_all() => WithUpAsync(async up =>
    {
        var before = await up.WholeAsync();
        var primary = before.Groups.Single().Primary!;
        await up.CommandAsync("put", "greeting", "hello").SucceedsAsync();

        await up.CommandAsync("kill", primary).SucceedsAsync();
        await up.CommandAsync("kill", primary).FailsAsync(1);     // it does not run
        var read = await up.CommandAsync("get", "greeting").SucceedsAsync();
        Assert.Equal("hello", read.Output.Trim());

        await up.CommandAsync("start", primary).SucceedsAsync();
        var after = await up.WholeAsync();
        Assert.NotEqual(Pid(before, primary), Pid(after, primary));
        Assert.Equal(0, await up.EndAsync(Signal.Terminate));
        Assert.StartsWith("the data of this cluster is deleted at its end", up.Log, StringComparison.Ordinal);
        Assert.Contains("stopping all nodes\nthe data is deleted;", up.Log, StringComparison.Ordinal);
        Assert.All(after.Nodes, node => Assert.False(NodeProgram.IsAlive(node.Pid), $"{node.Name} still runs"));
    });

    [LongFact]
    public Task A_primary_that_was_just_killed_is_repaired_after_the_others_have_a_new_primary() => WithUpAsync(async up =>
    {
        var primary = (await up.WholeAsync()).Groups.Single().Primary!;
        await up.CommandAsync("put", "greeting", "hello").SucceedsAsync();
        await up.CommandAsync("kill", primary).SucceedsAsync();
        var repaired = await up.CommandAsync("repair", primary).SucceedsAsync();
        Assert.Contains("is a member again", repaired.Error, StringComparison.Ordinal);
        await up.WholeAsync();
        await up.CommandAsync("verify").SucceedsAsync();
    });

    [LongFact]
    public Task Ctrl_C_ends_all_nodes_and_exits_with_0() => WithUpAsync(async up =>
    {
        var status = await up.WholeAsync();
        Assert.Equal(0, await up.EndAsync(Signal.Interrupt));
        Assert.All(status.Nodes, node => Assert.False(NodeProgram.IsAlive(node.Pid), $"{node.Name} still runs"));
    });

    [LongFact]
    public Task The_end_of_a_terminal_stops_all_nodes_in_order() => RealUp.WithAsync(output, async (up, folder) =>
    {
        var status = await up.WholeAsync();
        foreach (var node in status.Nodes)
            Linux.Send(node.Pid, Signal.HangUp);
        Assert.Equal(0, await up.EndAsync(Signal.HangUp));
        foreach (var node in status.Nodes)
            Assert.Contains($"{node.Name} stops", await File.ReadAllTextAsync(folder.File($"data/{node.Name}.log")), StringComparison.Ordinal);
    });

    [LongFact]
    public async Task A_user_without_a_home_folder_can_run_a_cluster_and_learns_which_commands_do_not_work()
    {
        using var folder = new Scratch();
        using var up = new RealUp(folder.Path, program: ["env", "XDG_DATA_HOME=/proc/none", .. NodeProgram.Built]);
        await up.StartAsync();
        Assert.Contains("warning: /proc/none/actors/run cannot be written", up.Log, StringComparison.Ordinal);
        await up.CommandAsync("put", "greeting", "hello").SucceedsAsync();
        await up.CommandAsync("kill", "n1").FailsAsync(3);
        Assert.Equal(0, await up.EndAsync(Signal.Terminate));
    }

    [LongFact]
    public async Task Up_says_that_a_node_was_killed_during_its_start()
    {
        using var folder = new Scratch();
        using var up = new RealUp(folder.Path);
        Assert.Equal(3, await up.StartAndKillANodeAsync());
        Assert.Contains("n1 did not start: killed (log: ", up.Log, StringComparison.Ordinal);
    }

    [Fact]
    public Task Nodes_end_when_their_up_is_killed() => WithUpAsync(async up =>
    {
        var status = await up.WholeAsync();
        up.Kill();
        await new Poller(OrphanLimit, intervalMs: 50).UntilAsync(
            () => !status.Nodes.Any(node => NodeProgram.IsAlive(node.Pid)), "the nodes end after their 'up' was killed");
    });

    [LongFact]
    public Task One_cluster_can_have_groups_of_both_protocols_and_every_command_works_on_the_chain() => RealUp.WithAsync(output, async (up, folder) =>
    {
        var before = await up.WholeAsync();
        Assert.Equal(["chain", "primary-backup", "primary-backup"], before.Groups.Select(group => group.Protocol).Order());
        foreach (var group in before.Groups)
            await up.CommandAsync("put", "--group", group.Name, "k", group.Name).SucceedsAsync();
        var links = before.Groups.Single(group => group.Name == "ledger").Members.Select(member => member.Node).ToArray();
        Assert.Contains($"writes -> {links[0]} head -> {links[1]} middle -> {links[2]} tail -> answers\n", (await up.CommandAsync("group", "show", "ledger").SucceedsAsync()).Output, StringComparison.Ordinal);

        await up.CommandAsync("kill", links[0]).SucceedsAsync();
        await up.CommandAsync("put", "--group", "ledger", "k2", "v2").SucceedsAsync();
        Assert.Equal("ledger", (await up.CommandAsync("get", "--group", "ledger", "k").SucceedsAsync()).Output);
        await up.CommandAsync("start", links[0]).SucceedsAsync();
        var after = await up.WholeAsync();
        Assert.Equal([.. links[1..], links[0]], after.Groups.Single(group => group.Name == "ledger").Members.Select(member => member.Node));

        await up.CommandAsync("restart", links[1]).SucceedsAsync();
        await up.CommandAsync("verify", "--group", "ledger").SucceedsAsync();
        var backup = folder.File("ledger.backup");
        await up.CommandAsync("backup", "--group", "ledger", backup).SucceedsAsync();
        await up.CommandAsync("group", "create", "copy", "protocol=chain").SucceedsAsync();
        await up.CommandAsync("restore", "--group", "copy", backup).SucceedsAsync();
        Assert.Equal("k\tledger\nk2\tv2\n", (await up.CommandAsync("scan", "--group", "copy").SucceedsAsync()).Output);
        var refused = await up.CommandAsync("transfer", "--group", "ledger", links[0]).FailsAsync(1);
        Assert.Contains("it has no hand-over", refused.Error, StringComparison.Ordinal);
    }, config: "config/groups.conf");        // the folder of the start has no such file, so up uses the example that comes with the program

    private Task WithUpAsync(Func<RealUp, Task> test) => RealUp.WithAsync(output, (up, _) => test(up), keepsData: false);

    private static int Pid(ClusterStatus status, string name) => status.Nodes.Single(node => node.Name == name).Pid;
}
