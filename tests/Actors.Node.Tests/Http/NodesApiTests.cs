using System.Text.RegularExpressions;
using Actors.Hosting.Http;
using Actors.Tests.NodeTests;

namespace Actors.Tests.HttpHostingTests;

/// <summary>The routes and commands for the nodes of a cluster.</summary>
public sealed class NodesApiTests
{
    [Fact, Gate]
    public async Task The_only_node_is_listed_and_wrong_decommissions_are_refused_in_one_line()
    {
        await using var node = new WebNode();
        await StartAsync(node);
        var version = Regex.Escape(typeof(ActorsConfig).Assembly.GetName().Version!.ToString(3)) + @"(-[\w.]+)?(\+\w{7})?";

        Assert.Matches(
            $@"\nn1 +active +yes +\S*127\.0\.0\.1:\d+ +- +\d +- +{version} +\d\S+$",
            await WebNode.RunAsync("nodes", "--at", node.Url));
        Assert.Contains("start a new node first", await RunAsync(node, "nodes decommission n1", exitCode: 1));
        Assert.Contains("leave out --dead", await RunAsync(node, "nodes decommission n1 --dead", exitCode: 1));
        Assert.Equal("the cluster has no node 'n9': it has n1\n", await RunAsync(node, "nodes recommission n9", exitCode: 2));
        foreach (var line in (string[])["group create carts", "group delete carts --yes", "group create carts"])
            await RunAsync(node, line);
        Assert.Matches(
            @"^n1: [\d.]+ s of processor time in \d+ \w+, [\d.]+ .B of memory\n"
                + @"n1: [\d.]+ .B of [\d.]+ .B free, a sync takes [\d.]+ ms\n(the disk of n1 .*\n)*"
                + $@"n1: library {version}, application \d\S+\nthe weakest group, carts, survives 0 more failures\n$",
            await RunAsync(node, "status"));
        Assert.Equal("no group is stuck\n", await RunAsync(node, "accept-loss --all"));
        Assert.Contains("leave out --group", await RunAsync(node, "accept-loss --all --group stock", exitCode: 2));
        Assert.Contains("use --group", await RunAsync(node, "accept-loss --all --save a.backup", exitCode: 2));
        await (await node.SendAsync("POST /v1/groups/default/accept-loss?kind=empty")).ProblemAsync(409, "not-accepted");
        Assert.Contains("kind=\"no-quorum\"", await (await node.SendAsync("GET /metrics")).TextAsync());
        await (await node.SendAsync("GET /v1/decommissions/n1")).ProblemAsync(409, "refused");
        foreach (var body in (string[])["", "null", "{}", """{"nodes":[]}""", """{"nodes":[null]}""", """{"nodes":["a b"]}"""])
            await (await node.SendAsync("POST /v1/decommissions", body)).ProblemAsync(400, "bad-parameter");
    }

    [Fact, Gate]
    public async Task A_drain_without_another_node_says_that_nothing_moves()
    {
        await using var node = new WebNode();
        await StartAsync(node);
        await RunAsync(node, "keyspace create parcels copies=1");

        Assert.StartsWith("no other node can take 1 shard of n1: start a further node\n", await RunAsync(node, "balance drain n1"));
    }

    [LongFact]
    public async Task A_leaving_node_says_itself_when_it_may_be_turned_off_and_says_it_again()
    {
        var ports = Ports.Free(4);
        await using WebNode n1 = Node("n1"), n2 = Node("n2"), n3 = Node("n3"), n4 = Node("n4");
        await Task.WhenAll(StartAsync(n1), StartAsync(n2), StartAsync(n3), StartAsync(n4));

        Assert.Matches(
            "n1 keeps actors.cluster, stock; to retire the machine: actors nodes decommission n1\n$",
            await RunAsync(n2, "remove n1"));

        const string Done = "n1 is decommissioned: its machine may be turned off\n";
        Assert.EndsWith(Done, await RunAsync(n1, "nodes decommission n1"));
        Assert.EndsWith(Done, await RunAsync(n1, "nodes decommission n1"));
        Assert.Contains("is final", await RunAsync(n2, "nodes recommission n1", exitCode: 1));
        Assert.Matches(@"\nn1 +removed ", await WebNode.RunAsync("nodes", "--at", n2.Url));

        WebNode Node(string name) => new() { Name = name, Cluster = ports };
    }

    [LongFact]
    public async Task The_status_names_the_stuck_groups_and_one_command_serves_them_all()
    {
        var ports = Ports.Free(3);
        await using WebNode n1 = Node("n1"), n2 = Node("n2"), n3 = Node("n3");
        await Task.WhenAll(StartAsync(n1), StartAsync(n2), StartAsync(n3));
        await RunAsync(n1, "put a 1");
        await Task.WhenAll(n2.StopAsync(), n3.StopAsync());

        var status = await RunAsync(n1, "status");
        Assert.Contains("this is only the view of n1, which reaches 1 of 3 nodes", status);
        Assert.Contains("group actors.cluster has no quorum: bring back n2, n3\n", status);
        Assert.DoesNotContain("accept-loss", status);
        Assert.Contains("nothing was done", await RunAsync(n1, "accept-loss --all", exitCode: 2));
        Assert.Matches("(?s)'actors.cluster' continues.*'default' continues.*--dead", await RunAsync(n1, "accept-loss --all --yes"));
        Assert.Equal("1", await WebNode.RunAsync("get", "a", "--at", n1.Url));

        WebNode Node(string name) => new() { Name = name, Cluster = ports };
    }

    private static async Task StartAsync(WebNode node)
    {
        await node.StartWorkerAsync(akka => akka.WithReplicationApi(node.Port));
        await node.ReadyAsync("");
    }

    /// <summary>Runs a command, and returns what it says to a person.</summary>
    private static async Task<string> RunAsync(WebNode node, string line, int exitCode = 0)
    {
        var (code, _, error) = await TestTerminal.RunAsync([.. line.Split(' '), "--at", node.Url]).WaitAsync(TimeSpan.FromSeconds(90));
        Assert.True(code == exitCode, $"{line}: {code} {error}");
        return error;
    }
}
