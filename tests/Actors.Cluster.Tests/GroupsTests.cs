namespace Actors.Cluster.Tests;

/// <summary>Groups that are created while the cluster runs, as a user does it.</summary>
[Collection(nameof(MostlyWaiting))]
[Gate]
public sealed class GroupsTests(ITestOutputHelper output)
{
    [LongFact]
    public Task A_created_group_works_on_every_node_and_survives_a_restart_of_all() => RealCluster.WithAsync(output, async cluster =>
    {
        await cluster["n1"].CommandAsync("group", "create", "orders", "commit=majority", "election-timeout=400ms").SucceedsAsync();
        await cluster["n1"].CommandAsync("put", "--group", "orders", "o-1", "tea").SucceedsAsync();
        Assert.Equal("default\tprimary-backup\tconfigured\norders\tprimary-backup\tcreated\n", (await cluster["n1"].CommandAsync("group", "list").SucceedsAsync()).Output);
        var shown = (await cluster["n2"].CommandAsync("group", "show", "orders")).Output;
        Assert.StartsWith("orders: primary-backup, created\ncommit = majority\nelection-timeout = 400ms\n", shown, StringComparison.Ordinal);
        Assert.Equal(3, shown.Split('\n').Count(line => line.StartsWith("orders  ", StringComparison.Ordinal)));
        foreach (var node in cluster.Nodes)
        {
            // The others hear of it a moment later.
            var got = await RealCluster.UntilAsync($"'orders' at {node}", async () => await node.CommandAsync("get", "--group", "orders", "o-1") is { ExitCode: 0 } done ? done : null);
            Assert.Equal("tea", got.Output);
        }

        cluster["n3"].Kill();
        var waiting = await cluster["n1"].CommandAsync("group", "create", "later", "members=n1,n2,n3");
        Assert.Equal((0, "group 'later' begins when all of its members are up: n1, n2, n3\n"), (waiting.ExitCode, waiting.Error));
        cluster["n3"].Start();
        await RealCluster.UntilAsync("'later' with all members up", async () => await cluster["n3"].CommandAsync("put", "--group", "later", "k", "v") is { ExitCode: 0 } done ? done : null);

        foreach (var node in cluster.Nodes)
            node.Kill();
        cluster.StartAll();
        var again = await RealCluster.UntilAsync("'orders' after the restart", async () => await cluster["n3"].CommandAsync("get", "--group", "orders", "o-1") is { ExitCode: 0 } done ? done : null);
        Assert.Equal("tea", again.Output);
        await cluster["n1"].CommandAsync("group", "create", "orders").FailsInOneLineAsync(1, "group 'orders' exists already");
    });

    [Fact]
    public Task An_error_in_a_new_group_is_one_line_and_nothing_is_created() => RealCluster.WithAsync(output, async cluster =>
    {
        await cluster["n1"].CommandAsync("group", "create", "default").FailsInOneLineAsync(1, "group 'default' exists already");
        await cluster["n1"].CommandAsync("group", "create", "g", "protocol=paxos").FailsInOneLineAsync(2, "actors.groups.g.protocol = paxos is not known; known are primary-backup, chain");
        await cluster["n1"].CommandAsync("group", "create", "g", "comit=all").FailsInOneLineAsync(2, "actors.groups.g.comit is not a setting; did you mean commit?");
        await cluster["n1"].CommandAsync("group", "create", "g", "min-in-view=9").FailsInOneLineAsync(2, "group 'g': min-in-view must be from 1 to the number of members (3), is 9");
        await cluster["n1"].CommandAsync("group", "create", "g", "members=n1").FailsInOneLineAsync(2, "actors.groups.g.members names one node, and min-in-view is 2 unless set: name more nodes, or write min-in-view = 1");
        await cluster["n1"].CommandAsync("group", "create", "g", "members=n1,n9").FailsInOneLineAsync(2, "actors.groups.g.members = 'n9' is not one of actors.nodes");
        await cluster["n1"].CommandAsync("group", "create", "No Good").FailsInOneLineAsync(2, "group name 'No Good' is not valid");
        await cluster["n1"].CommandAsync("group", "create", "actors.mine").FailsInOneLineAsync(2, "choose a name that does not begin with 'actors.'");
        await cluster["n1"].CommandAsync("group", "create", "g", "commit=\"} include \"x").FailsInOneLineAsync(2, "the value may have only letters");
        await cluster["n1"].CommandAsync("group", "create", "g", "commit").FailsInOneLineAsync(2, "'commit' is not a setting: write for example commit=majority");
        await cluster["n1"].CommandAsync("group", "show", "g").FailsInOneLineAsync(2, "there is no group 'g'");
        Assert.Equal("default\tprimary-backup\tconfigured\n", (await cluster["n1"].CommandAsync("group", "list").SucceedsAsync()).Output);
    });
}
