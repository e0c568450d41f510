using Actors.Clustering;
using Actors.Hosting;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Tests.NodeTests;
using Actors.Tests.StorageTests;
using Actors.Tests.TypedTests;
using Actors.Typed;
using Akka.Configuration;

namespace Actors.Tests.HostingTests;

/// <summary>How an application gets its groups: from its services, or from a connection.</summary>
public sealed class ConnectionTests
{
    private static readonly ConnectionOptions Impatient = new() { Client = new() { RequestTimeout = TimeSpan.FromMilliseconds(300) } };

    [Fact, Gate]
    public async Task A_connection_reads_what_the_services_wrote_and_outlives_its_only_seed()
    {
        await using var nodes = await new EmbeddedNodes(3, AddGroups).StartAsync();
        await nodes.Service<TypedGroup<Stock.Receive, long>>(1).SubmitAsync(new("apples", 3));
        await nodes.Service<TypedKeyspace<Stock.Receive, long>>(2).Of("köln").SubmitAsync(new("pears", 4));
        foreach (var name in (string[])["default", "orders"])
            (await nodes[3].KeyValue(name).TryPutAsync("k", name)).EnsureSuccess();

        await using var cluster = await ReplicationClient.ConnectAsync($" {nodes.AddressOf(1)}, ");
        var depots = cluster.Keyspace<Stock.Receive, long>("depots", Stock.Codec);
        Assert.Equal(3, await cluster.Group<Stock.Receive, long>("stock", Stock.Codec).QueryAsync(new Stock.CountOf("apples")));
        Assert.Equal(["pears"], await depots.Of("köln").QueryAsync(new Stock.Items()));
        Assert.Empty(await depots.Of("bonn").QueryAsync(new Stock.Items()));
        await nodes.Service<IClusterAdmin>(1).HandOverAsync("default", "n2");
        await nodes.StopAsync(1);
        foreach (var name in (string[])["default", "orders"])
            Assert.Equal(name, (await cluster.KeyValue(name).TryGetAsync("k")).EnsureSuccess().Value.ToText());

        await cluster.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => cluster.KeyValue("default").TryGetAsync("k"));
    }

    [Fact, Gate]
    public async Task A_wrong_name_or_type_is_refused_and_a_map_of_a_connection_serves_once_it_is_created()
    {
        await using var nodes = await new EmbeddedNodes(1, options => options.AddGroup<Stock, Stock.Receive, long>("stock")).StartAsync();
        Assert.Equal(
            "no group or keyspace 'stock' with the state machine key-value is known on n1. It knows: default",
            Assert.Throws<KeyNotFoundException>(() => nodes[1].KeyValue("stock")).Message);
        Assert.Equal(
            "there is no TypedGroup<Receive, Int32>: call AddGroup<YourMachine>(name) in AddActors or AddReplication, "
            + "or options.AddGroup<YourMachine, Receive, Int32>(name)",
            Assert.Throws<ConfigurationException>(() => nodes.Service<TypedGroup<Stock.Receive, int>>(1)).Message);

        await using var cluster = await ReplicationClient.ConnectAsync(nodes.AddressOf(1));
        var map = cluster.KeyValue("later");
        var early = await map.TryPutAsync("k", "v", timeout: TimeSpan.FromMilliseconds(50));
        Assert.Equal("no group has this name, and the cluster has no keyspace 'later'", early.Error);
        (await nodes.Catalog(1).TryCreateAsync("later", new Dictionary<string, string>(), CancellationToken.None)).EnsureSuccess();
        Assert.True((await map.TryPutAsync("k", "v")).Changed);
        Assert.Equal(1, (await map.TryDeletePrefixAsync("k")).EnsureSuccess().Deleted);

        var other = await Assert.ThrowsAsync<OperationFailedException>(
            () => ReplicationClient.ConnectAsync(nodes.AddressOf(1), Impatient with { Cluster = "shop" }));
        Assert.StartsWith("no node of cluster 'shop' serves: ", other.Message, StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task A_cluster_with_TLS_serves_only_a_connection_with_a_certificate()
    {
        using var certs = new TemporaryFolder();
        Assert.Equal(0, (await TestTerminal.RunAsync("certs", "new", certs.Data, "n1=127.0.0.1", "client=127.0.0.1")).ExitCode);
        await using var nodes = await new EmbeddedNodes(1, options => options.TlsFolder = certs.Data).StartAsync();

        using var cluster = await ReplicationClient.ConnectAsync(nodes.AddressOf(1), new ConnectionOptions { TlsFolder = certs.Data });
        Assert.True((await cluster.KeyValue("default").TryPutAsync("k", "v")).Changed);
        await Assert.ThrowsAsync<OperationFailedException>(() => ReplicationClient.ConnectAsync(nodes.AddressOf(1), Impatient));
    }

    [Fact, Gate]
    public async Task A_connection_to_a_stopped_cluster_fails_with_the_address_or_is_cancelled()
    {
        var address = $"127.0.0.1:{Ports.Free(1)[0]}";
        var e = await Assert.ThrowsAsync<OperationFailedException>(() => ReplicationClient.ConnectAsync(address, Impatient));
        Assert.Contains(address, e.Message, StringComparison.Ordinal);

        using var cancellation = new CancellationTokenSource();
        var connecting = ReplicationClient.ConnectAsync(address, cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connecting);
    }

    [Theory]
    [InlineData(" , ")]
    [InlineData("127.0.0.1")]
    [InlineData("http://127.0.0.1:8081")]
    public Task Seeds_that_are_no_addresses_are_refused(string seeds) =>
        Assert.ThrowsAsync<ArgumentException>(() => ReplicationClient.ConnectAsync(seeds));

    [Fact]
    public async Task A_seed_beyond_loopback_is_refused_with_the_options_that_allow_it()
    {
        var e = await Assert.ThrowsAsync<ArgumentException>(() => ReplicationClient.ConnectAsync("127.0.0.1:4051,0.0.0.0:4051"));

        Assert.StartsWith("0.0.0.0:4051 is beyond loopback: set ConnectionOptions.TlsFolder, or ConnectionOptions.Insecure", e.Message);
    }

    private static void AddGroups(ReplicationOptions options)
    {
        options.AddGroup<Stock, Stock.Receive, long>("stock");
        options.AddKeyspace<Stock, Stock.Receive, long>("depots", keyspace => keyspace with { Shards = 2 });
        options.AddKeyspace("orders", () => new KeyValueMachine(), keyspace => keyspace with { Shards = 2 });
    }
}
