using Actors.Carts;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication.Client;
using Actors.Storage;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests;

/// <summary>Client nodes in the Akka cluster of a node with a disk. None has seeds for replication.</summary>
public sealed class SharedClusterTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly string _folder = Directory.CreateTempSubdirectory("actors-shared-").FullName;
    private readonly int _port = Ports.Free();

    [Fact, Gate]
    public async Task A_persistent_singleton_with_a_lease_moves_from_one_client_node_to_the_next()
    {
        using var node = await StartAsync(hasDisk: true, "store");
        Assert.Equal(["actors-node", "store"], Akka.Cluster.Cluster.Get(node.Services.GetRequiredService<ActorSystem>()).SelfRoles.Order());

        foreach (var items in (string[][])[["tea"], ["tea", "milk"]])
        {
            using var client = await StartAsync(hasDisk: false, "web");
            var cart = await client.Services.GetRequiredService<IRequiredActor<Cart>>().GetAsync();
            Assert.Equal(items, (await cart.Ask<Cart.Contents>(new Cart.Add("one", items[^1]), Patience)).Items);
            await client.StopAsync();
        }

        await node.StopAsync();
    }

    [Fact, Gate]
    public async Task A_node_gets_its_role_when_the_application_names_no_roles()
    {
        using var node = await StartAsync(hasDisk: true);

        Assert.Equal(["actors-node"], Akka.Cluster.Cluster.Get(node.Services.GetRequiredService<ActorSystem>()).SelfRoles);
        await node.StopAsync();
    }

    [Fact]
    public async Task A_client_node_limits_the_bytes_that_wait_for_a_watcher()
    {
        using var client = await StartAsync(hasDisk: false, "web");

        var group = client.Services.GetRequiredService<ActorSystem>().GetReplication().Group(new GroupId("default"));
        Assert.Equal(MemoryBudget.Default.Bytes / 4, Assert.IsType<GroupHandle>(group).WatchBytes);
        await client.StopAsync();
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task<IHost> StartAsync(bool hasDisk, params string[] roles)
    {
        var options = new ReplicationOptions { Cluster = "shop", InitialNodes = ["n1"] };
        if (hasDisk)
            (options.Node, options.DataDirectory) = ("n1", _folder);
        var singleton = new ClusterSingletonOptions { Role = "web", LeaseImplementation = new ReplicatedLeaseOption() };
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("shop", akka => WithCart(akka
            .AddHocon("akka { loglevel = ERROR, cluster.split-brain-resolver.keep-majority.role = actors-node }", HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", hasDisk ? _port : 0)
            .WithClustering(new ClusterOptions { SeedNodes = [$"akka.tcp://shop@127.0.0.1:{_port}"], Roles = roles })
            .WithNodePart(options)
            .WithJournalPart()
            .WithReplicatedLease()));
        var host = builder.Build();
        await host.StartAsync();
        return host;

        AkkaConfigurationBuilder WithCart(AkkaConfigurationBuilder akka) =>
            hasDisk ? akka : akka.WithSingleton<Cart>("cart", Props.Create(() => new Cart("one")), singleton);
    }
}
