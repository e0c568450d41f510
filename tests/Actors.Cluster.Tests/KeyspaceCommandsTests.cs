using System.Text.Json.Nodes;

namespace Actors.Cluster.Tests;

/// <summary>The command line with a keyspace on three real nodes.</summary>
[Collection(nameof(MostlyWaiting))]
public class KeyspaceCommandsTests(ITestOutputHelper output)
{
    [LongFact]
    public async Task Commands_work_across_a_split_and_a_watch_continues_at_a_printed_position()
    {
        using var files = new Scratch();
        await File.WriteAllTextAsync(files.File("orders.conf"), "actors { cluster = test, nodes { n1 = any, n2 = any, n3 = any }, keyspaces.orders { shard-key = 2, shards = 1 } }");
        await RealUp.WithAsync(output, (up, _) => TryAsync(up), config: files.File("orders.conf"));
    }

    private static async Task TryAsync(RealUp up)
    {
        await up.WholeAsync();
        await RunAsync("put", "orders/1", "tea");
        var first = JsonNode.Parse(await RunAsync("watch", "--position", "orders:0:0", "--json", "--count", "1"))!;
        Assert.Equal("tea", (string?)first["value"]);

        await up.CommandAsync("shards", "split", "s1").SucceedsAsync();
        var revision = await RunAsync("cas", "orders/1", "tea", "coffee");
        Assert.Equal($"{revision}\tput\torders/1\tcoffee", await RunAsync("watch", "--position", (string)first["position"]!, "--count", "1"));
        Assert.Equal("1", await RunAsync("incr", "orders/2"));
        Assert.Equal(["orders/1\tcoffee", "orders/2\t1"], (await RunAsync("scan", "orders/")).Split('\n').Order(StringComparer.Ordinal));

        Assert.Equal("n2 has a copy of orders.s1 already", (await up.CommandAsync("shards", "move", "s1", "n1", "n2")).Error.Trim());

        async Task<string> RunAsync(params string[] command)
        {
            var result = await up.CommandAsync([.. command, "--keyspace", "orders"]).SucceedsAsync();
            return result.Output.Trim();
        }
    }
}
