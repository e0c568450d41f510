using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Sample;

namespace Actors.Tests.HttpHostingTests;

/// <summary>Commands that change a whole application, so each test has one of its own.</summary>
public sealed class ApplicationCommandsTests
{
    [Fact, Gate]
    public async Task The_commands_for_keys_groups_and_shards_work_below_a_prefix()
    {
        await using var node = new WebNode
        {
            Replication = options =>
            {
                options.AddKeyspace("depots", () => new Inventory(), keyspace => keyspace with { Shards = 1 });
                options.AddBroadcast("news");
                options.DirectoryMembers = ["n1"];
            },
        };
        await StartAsync(node);

        await File.WriteAllTextAsync(node.FileOf("words"), "a\nb\n");
        await RunAsync(node, "load", node.FileOf("words"), "--group", "default");
        await RunAsync(node, "cas", "a", "1", "5", "--group", "default");
        await RunAsync(node, "incr", "a", "--group", "default");
        await RunAsync(node, "delete", "b", "--group", "default");
        Assert.Equal("a\t6", await RunAsync(node, "scan", "--group", "default"));
        Assert.EndsWith("put\ta\t1", await RunAsync(node, "watch", "a", "--after", "0", "--count", "1", "--group", "default"));

        await RunAsync(node, "broadcast", "news", "hello");
        Assert.EndsWith("hello", await RunAsync(node, "listen", "news", "--after", "0", "--count", "1"));

        await RunAsync(node, "group", "create", "orders");
        await RunAsync(node, "group", "change", "stock", "--commit", "majority");
        Assert.Contains("majority", await RunAsync(node, "group", "show", "stock"));

        await RunAsync(node, "balance", "off");
        await RunAsync(node, "shards", "split", "s1");
        Assert.Contains("s2", await RunAsync(node, "shards", "--each"));
        await RunAsync(node, "shards", "merge", "s2");
        await RunAsync(node, "purge");
    }

    [Fact]
    public async Task The_status_has_the_address_of_the_mapped_routes_and_not_that_of_the_option_Http()
    {
        await using var node = new WebNode { Replication = options => options.Http = new NodeAddress("127.0.0.1", Ports.Free()) };
        await StartAsync(node);

        Assert.Contains($"{node.Url}/actors", await RunAsync(node, "status"));
    }

    private static async Task StartAsync(WebNode node)
    {
        await node.StartWebAsync(app => app.MapReplication("/actors"), options => options.AllowUnauthenticated = true);
        await node.ReadyAsync("/actors");
    }

    private static Task<string> RunAsync(WebNode node, params string[] arguments) =>
        WebNode.RunAsync([.. arguments, "--at", $"{node.Url}/actors"]);
}
