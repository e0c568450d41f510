using Actors.Carts;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Membership;
using Actors.Replication.KeyValue;
using Actors.Storage;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Actors.Application.Tests.PluginOptionsTests;
using AkkaCluster = Akka.Cluster.Cluster;

namespace Actors.Application.Tests;

public sealed class DevelopmentNodeTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actors-development-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact, Gate]
    public async Task Groups_keyspaces_sharding_projections_and_the_page_work_and_keep_their_data_over_a_restart()
    {
        foreach (var (run, items) in new[] { (1, "tea"), (2, "tea tea") })
        {
            var port = Ports.Free();
            var shards = new ShardOptions { RememberEntities = true };
            using var host = NodeOf(app =>
            {
                app.Dashboard = true;
                AddShop(app.AddGroup<KeyValueMachine>("stock").AddKeyspace<KeyValueMachine>("orders"), shards);
                app.ConfigureAkka(akka => akka.AddHocon($"actors.http.port = {port}", HoconAddMode.Prepend));
            });
            await host.StartAsync();
            var system = host.Services.GetRequiredService<ActorSystem>();
            Assert.Equal(items, await AddAsync(ActorRegistry.For(system).Get<Cart>(), "tea"));
            await AwaitCountAsync(host.Services, run);
            var replication = system.GetReplication();
            foreach (var map in new[] { replication.Group(new GroupId("stock")), replication.Keyspace("orders").Keys })
                Assert.Equal(run, (await new KeyValueClient(map).TryIncrementAsync("runs"u8.ToArray(), timeout: Patience)).Number);
            using var http = new HttpClient();
            Assert.Contains("<html", await http.GetStringAsync($"http://127.0.0.1:{port}/"));
            Assert.Contains("stock", await http.GetStringAsync($"http://127.0.0.1:{port}/v1/status"));
            await Eventually.TrueAsync(
                "the node is ready", async () => (await HostParts.Of(system).Health.ReadyAsync()).Description is null);
            Assert.All(Warnings.Of(system, source => !WarnsOfDelays(source)), Assert.Fail);
            await host.StopAsync();
        }
    }

    [Fact, Gate]
    public async Task It_stands_in_for_all_regions()
    {
        using var host = NodeOf(app => app.ConfigureNode(options =>
        {
            options.AddKeyspace("eu", () => new KeyValueMachine(), keyspace => keyspace with { HomeRegion = "eu" });
            options.AddKeyspace("key", () => new KeyValueMachine(), keyspace => keyspace with { HasHomes = true });
            options.AddKeyspace("all", () => new KeyValueMachine(), keyspace => keyspace with { SurvivesRegion = true });
        }));
        await host.StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();

        foreach (var keyspace in system.GetReplication().Keyspaces)
        {
            var keys = new KeyValueClient(system.GetReplication().Keyspace(keyspace).Keys);
            Assert.Equal(1, (await keys.TryIncrementAsync("eu/ann"u8.ToArray(), timeout: Patience)).Number);
            Assert.Equal(1, (await keys.TryIncrementAsync("us/bob"u8.ToArray(), timeout: Patience)).Number);
        }

        Assert.Null(HostParts.Of(system).Health.Placement().Description);
        await host.StopAsync();
    }

    [Fact, Gate]
    public async Task A_node_of_a_cluster_is_degraded_but_ready_while_its_copies_break_a_promise()
    {
        var options = new ReplicationOptions { Cluster = "shop", Node = "n1", DataDirectory = _folder, InitialNodes = ["n1"] };
        options.AddKeyspace("orders", () => new KeyValueMachine(), keyspace => keyspace with { Copies = 3 });
        using var host = HostOf(akka => akka.WithRemoting("127.0.0.1", 0).WithClustering().WithNodePart(options));
        await host.StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();

        await Eventually.TrueAsync("the node is ready", async () => (await HostParts.Of(system).Health.ReadyAsync()).Description is null);

        var health = HostParts.Of(system).Health.Placement();
        Assert.Equal("Degraded", $"{health.Status}");
        Assert.Equal("keyspace 'orders' breaks its promise copies = 3: orders.s1 has 1 of 3 copies", health.Description);
        await host.StopAsync();
    }

    [Theory, Gate]
    [InlineData("Production")]
    [InlineData("Staging")]
    public Task Another_environment_is_refused_before_a_file_is_written(string environment) =>
        RefusedAsync($"is refused in the environment '{environment}'", _ => { }, environment);

    [Fact]
    public Task Options_that_name_nodes_are_refused() =>
        RefusedAsync("remove Nodes, Seeds and InitialNodes", app => app.ConfigureNode(options => options.InitialNodes = ["n1"]));

    [Fact, Gate]
    public async Task Another_seed_node_is_refused()
    {
        using var other = HostOf(akka => akka.WithRemoting("127.0.0.1", 0).WithClustering());
        await other.StartAsync();
        var seed = $"{ClusterOf(other).SelfAddress}";
        await RefusedAsync($"names {seed}", app => app.ConfigureAkka(akka => akka.WithClustering(new() { SeedNodes = [seed] })));
        await other.StopAsync();
    }

    [Theory]
    [InlineData(null, "Development", null)]
    [InlineData(null, null, "'Production': set DOTNET_ENVIRONMENT=Development")]
    [InlineData("Production", "Development", "'Production': remove the host's setting that overrides DOTNET_ENVIRONMENT")]
    public void A_host_that_reads_no_variables_follows_the_variable_unless_it_sets_its_environment(
        string? set, string? variable, string? why)
    {
        using var host = (set is null ? new HostBuilder() : new HostBuilder().UseEnvironment(set)).Build();

        var refusal = Record.Exception(() => DevelopmentFeature.RequireDevelopment(host.Services, "become a node", variable));

        Assert.Equal(why is null, refusal is null);
        Assert.Contains(why ?? "", refusal?.Message ?? "", StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task A_front_end_joins_and_uses_the_entities()
    {
        using var front = HostOf(akka => akka.WithRemoting("127.0.0.1", 0).WithClustering()
            .WithShardRegionProxy<Cart>("carts", roleName: null!, new Cart.Extractor()));

        // The front end has no node, so it reads no names.
        using var host = NodeOf(app => AddShop(app.ConfigureNamedTypes(names => names.ReadOnly = true), new ShardOptions()));
        await Task.WhenAll(front.StartAsync(), host.StartAsync());

        await ClusterOf(front).JoinAsync(ClusterOf(host).SelfAddress).WaitAsync(Patience);

        Assert.Equal("tea", await AddAsync(front.Services.GetRequiredService<ActorRegistry>().Get<Cart>(), "tea"));
        Assert.Null(CoordinatedShutdown.Get(ClusterOf(host).System).ShutdownReason);
        await front.StopAsync();
        await host.StopAsync();
    }

    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_second_node_stops_the_application_although_it_has_no_role(bool hasBootstrap)
    {
        using var other = HostOf(akka => akka.WithRemoting("127.0.0.1", 0).WithNodePart(options =>
        {
            (options.Cluster, options.Node, options.InitialNodes) = ("shop", "n1", ["n1"]);
            options.DataDirectory = Path.Combine(_folder, "other");
        }).WithClustering());
        var bootstrap = hasBootstrap ? "akka.management.cluster.bootstrap.new-cluster-enabled = on" : "unused = on";
        using var host = NodeOf(app => app.ConfigureAkka(akka => akka.AddHocon(bootstrap, HoconAddMode.Append)));
        await Task.WhenAll(other.StartAsync(), host.StartAsync());
        var (first, second) = hasBootstrap ? (ClusterOf(other), ClusterOf(host)) : (ClusterOf(host), ClusterOf(other));
        await first.JoinAsync(first.SelfAddress).WaitAsync(Patience);
        second.Join(first.SelfAddress);

        await host.WaitForShutdownAsync().WaitAsync(Patience);
        Assert.NotEqual(0, Environment.ExitCode);
        Environment.ExitCode = 0;
        ClusterOf(other).System.Abort();
        await ClusterOf(other).System.WhenTerminated;
    }

    [Fact, Gate]
    public async Task A_host_that_Akka_refuses_to_start_releases_its_data_folder()
    {
        var options = new ReplicationOptions { Cluster = "shop", Node = "n1", DataDirectory = _folder, InitialNodes = ["n1"] };
        using (var host = HostOf(akka => akka.WithNodePart(options).AddHocon("akka.loglevel = LOUD", HoconAddMode.Prepend)))
        {
            Assert.Contains("LOUD", $"{await Record.ExceptionAsync(() => host.StartAsync())}");
            Assert.Throws<DataFolderException>(() => NodeStore.Open(options.Validated()));
        }

        NodeStore.Open(options.Validated()).Store.Dispose();
    }

    /// <summary>On a busy machine, actors and jobs warn of late heartbeats, shards and leaders. Settings must cause no warning.</summary>
    private static bool WarnsOfDelays(Type source) =>
        source.IsAssignableTo(typeof(ActorBase)) || source == typeof(ClusterNode) || source == typeof(ItemCount);

    private static AkkaCluster ClusterOf(IHost host) => AkkaCluster.Get(host.Services.GetRequiredService<ActorSystem>());

    private static IHost HostOf(Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("Shop", akka => configure(akka.AddHocon(Warnings.Settings, HoconAddMode.Prepend))).AddNodeServices();
        return builder.Build();
    }

    private IHost NodeOf(Action<ActorsBuilder> declare, string environment = "Development")
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = environment });
        builder.Services.AddAkka("Shop", akka => akka.AddHocon(Warnings.Settings, HoconAddMode.Prepend));
        builder.Services.AddReplication(builder.Configuration, app =>
        {
            app.Dashboard = false;
            declare(app.KeepAkkasWays().ConfigureNode(options => options.DataDirectory = Path.Combine(_folder, "dev")));
        });
        return builder.Build();
    }

    private async Task RefusedAsync(string why, Action<ActorsBuilder> declare, string environment = "Development")
    {
        using var host = NodeOf(declare, environment);
        Assert.Contains(why, (await Assert.ThrowsAsync<ConfigurationException>(() => host.StartAsync())).Message);
        Assert.Empty(Directory.GetFileSystemEntries(_folder));
    }
}
