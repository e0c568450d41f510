using System.Net;
using System.Net.Sockets;
using System.Text;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Storage;
using Actors.Tests.StorageTests;
using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Tests.HostingTests;

public sealed class ReplicatedNodeTests : IDisposable
{
    private static readonly Poller Poll = new(TimeSpan.FromSeconds(30));

    private static readonly byte[] Key = Encoding.UTF8.GetBytes("key");
    private static readonly byte[] Value = Encoding.UTF8.GetBytes("value");

    private readonly TemporaryFolder _folder = new();

    [Fact, Gate]
    public async Task An_application_forms_its_Akka_cluster_from_the_file_and_keeps_its_roles_resolver_and_serializer()
    {
        var ports = Ports.Free(1);
        var config = Config(ports, $"actors.seeds = [\"127.0.0.1:{ports[0]}\"]");
        var options = ReplicationOptions.Read(config);
        options.AddGroup("own", () => new KeyValueMachine());
        using var host = await StartedAsync(akka => akka
            .WithClustering(new ClusterOptions { Roles = ["web"], SplitBrainResolver = new KeepOldestOption() })
            .AddHocon(config, HoconAddMode.Prepend)
            .WithFeatures(AddressedNodeFeature.OfApplication(options, formsCluster: true).WithParts()));
        var cluster = Akka.Cluster.Cluster.Get(host.Services.GetRequiredService<ActorSystem>());
        var isUp = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster.RegisterOnMemberUp(isUp.SetResult);
        await isUp.Task.WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(["actors-node", "web"], cluster.SelfRoles.Order());
        Assert.Equal("keep-oldest", cluster.System.Settings.Config.GetString("akka.cluster.split-brain-resolver.active-strategy"));
        Assert.IsType<Akka.Cluster.SBR.SplitBrainResolverProvider>(cluster.DowningProvider);
        Assert.IsType<Akka.Serialization.NewtonSoftJsonSerializer>(cluster.System.Serialization.FindSerializerFor(new Version()));
        await ReadyAsync(host);
        (await cluster.System.GetReplication().KeyValue("own").TryPutAsync(Key, Value)).EnsureSuccess();
        await host.StopAsync();
    }

    [Fact, Gate]
    public async Task A_single_node_finds_its_data_again_after_a_restart()
    {
        var config = Config(Ports.Free(1));
        using (var host = await StartedAsync(config))
        {
            await ReadyAsync(host);
            await KeyValue(host).TryPutAsync(Key, Value);
            await host.StopAsync();
        }

        using (var host = await StartedAsync(config))
        {
            Assert.Equal(Value, (await KeyValue(host).TryGetAsync(Key)).Value!.ToArray());
            await host.StopAsync();
        }
    }

    [Theory, Gate]
    [InlineData("on")]
    [InlineData("off")]
    public async Task A_system_that_has_ended_has_released_its_data_folder(string isCoordinated)
    {
        using var host = await StartedAsync(
            Config(Ports.Free(1), $"akka.coordinated-shutdown.run-by-actor-system-terminate = {isCoordinated}"));
        await ReadyAsync(host);
        var system = host.Services.GetRequiredService<ActorSystem>();
        var opened = new TaskCompletionSource();
        system.RegisterOnTermination(() => opened.Task.Wait(TimeSpan.FromSeconds(30)));
        system.RegisterOnTermination(() => { });        // Akka waits only for this callback

        _ = system.Terminate();
        await system.WhenTerminated;

        RocksDbStore.Open(DataOf(1), new StoreIdentity("demo", new NodeId("n1")), Random.Shared).Dispose();
        opened.SetResult();
    }

    [SkippableFact, Gate]
    public async Task A_node_behind_a_port_mapping_listens_on_its_own_ports_and_gets_messages_through_the_public_ones()
    {
        Needs.MoreLoopbackAddresses();
        var ports = Ports.Free(5);
        var (remote, direct, publicRemote, publicDirect) = (ports[0], ports[1], ports[2], ports[3]);
        using var remoteMapping = new PortMapping(new IPEndPoint(IPAddress.Parse("127.0.0.2"), publicRemote), remote);
        using var directMapping = new PortMapping(new IPEndPoint(IPAddress.Parse("127.0.0.2"), publicDirect), direct);
        var common = $"actors.nodes.n1 = \"127.0.0.2:{publicRemote}\"";
        using var mapped = await StartedAsync(Config([publicRemote, ports[4]], $$"""
            {{common}}
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{remote}}, public-port = {{publicRemote}} }
            actors.direct { port = {{direct}}, public-port = {{publicDirect}} }
            """));
        using var other = await StartedAsync(Config([publicRemote, ports[4]], common, node: 2));

        await ReadyAsync(other);
        Assert.Equal(Outcome.Ok, (await KeyValue(other).TryPutAsync(Key, Value)).Outcome);
        await Poll.UntilAsync(() => directMapping.HasAnswered);
        await Task.WhenAll(mapped.StopAsync(), other.StopAsync());
    }

    [Fact, Gate]
    public async Task The_directory_stays_on_its_node_when_the_names_of_new_nodes_come_first()
    {
        var ports = Ports.Free(2);
        foreach (var added in (string[])["", $"actors.nodes.a1 = \"127.0.0.1:{ports[1]}\""])
        {
            using var host = await StartedAsync(Config(ports[..1], $"actors.groups.default {{ protocol = chain, min-in-view = 1 }}\n{added}"));
            var replication = host.Services.GetRequiredService<IReplication>();
            await Poll.UntilAsync(
                () => replication.StatusAsync(GroupSettings.Directory, TimeSpan.FromMilliseconds(200)),
                replicas => replicas.Any(replica => replica.Role is ReplicaRole.Primary));
            await ReadyAsync(host);
            Assert.Equal(Outcome.Ok, (await KeyValue(host).TryPutAsync(Key, Value)).Outcome);
            await host.StopAsync();
        }
    }

    [Fact]
    public void New_edges_do_not_become_the_founders_of_the_directory()
    {
        var edges = Enumerable.Range(1, 5).Select(n => $"actors.nodes.e{n} = \"127.0.0.1:406{n}\"\nactors.edges.nodes.e{n}.viewers = \"127.0.0.1:809{n}\"\n");
        var settings = ReplicationOptions.Read(Config([4051, 4052, 4053, 4054, 4055], $"actors.groups.default.protocol = chain\n{string.Concat(edges)}")).Validated();

        Assert.Equal("n1 n2 n3 n4 n5", string.Join(' ', settings.Groups.Single(group => group.Id == GroupSettings.Directory).InitialMembers));
    }

    [Fact, Gate]
    public async Task A_node_joins_a_cluster_without_a_downing_provider()
    {
        using var host = await StartedAsync(Config(Ports.Free(1)));
        var cluster = Akka.Cluster.Cluster.Get(host.Services.GetRequiredService<ActorSystem>());

        Assert.IsType<NoDowning>(cluster.DowningProvider);
        Assert.Equal("demo", cluster.System.Name);
        await Poll.UntilAsync(() => cluster.IsUp);
        await host.StopAsync();
    }

    [Fact, Gate]
    public async Task A_single_node_founds_its_cluster_at_every_start()
    {
        var config = Config(Ports.Free(1));
        for (var start = 1; start <= 2; start++)
        {
            using var host = await StartedAsync(config);
            await ReadyAsync(host);
            await Poll.UntilAsync(() => Akka.Cluster.Cluster.Get(host.Services.GetRequiredService<ActorSystem>()).IsUp);
            await host.StopAsync();
        }
    }

    [Fact, Gate]
    public async Task The_status_of_a_node_has_its_process_and_its_HTTP_address()
    {
        using var host = await StartedAsync(Config(Ports.Free(1), "actors.http.port = 8085"));

        var status = Assert.Single(await host.Services.GetRequiredService<IReplication>().StatusAsync(TimeSpan.FromSeconds(5)));

        Assert.Equal(Environment.ProcessId.ToString(System.Globalization.CultureInfo.InvariantCulture), status.Labels["pid"]);
        Assert.Equal("http://127.0.0.1:8085", status.Labels["http"]);
        await host.StopAsync();
    }

    [Fact, Gate]
    public async Task The_node_with_the_only_copy_cannot_stop_but_a_client_node_can()
    {
        var port = Ports.Free();
        using var node = await StartedAsync(
            akka => akka.WithRemoting("127.0.0.1", port).WithNodePart(InCode(port)).WithReplicationProbes());
        using var client = await StartedAsync(akka =>
            akka.WithNodePart(new ReplicationOptions { Cluster = "demo", Seeds = [$"127.0.0.1:{port}"] }).WithReplicationProbes());
        await ReadyAsync(node);

        var needed = await CanStopAsync(node);

        Assert.Equal(HealthStatus.Unhealthy, needed.Status);
        Assert.Contains("group own would stop without n1", needed.Description, StringComparison.Ordinal);
        Assert.Equal(HealthStatus.Healthy, (await CanStopAsync(client)).Status);
        await Task.WhenAll(client.StopAsync(), node.StopAsync());

        static async Task<HealthReportEntry> CanStopAsync(IHost host) =>
            (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Tags.Contains("can-stop")))
                .Entries["replication-can-stop"];
    }

    [Fact, Gate]
    public async Task A_client_node_that_asks_a_node_at_two_addresses_loses_no_answer()
    {
        const int Visits = 200;
        var port = Ports.Free();
        using var node = await StartedAsync(Config([port]));
        await ReadyAsync(node);
        using var system = ActorSystem.Create("client");
        var (inbox, jobs) = (Inbox.Create(system), new Jobs(TimeProvider.System, system.Log));
        var peers = system.NewClientPeers(null, jobs);
        var visit = new Request(Visit.Kind, 1, default, RootFields.Encode(new Visit("demo", 0, 0, false, []).Write));
        var message = new Requests(Greeting.Group, peers.AddressOf(inbox.Receiver), 1, default, 0, [visit]);

        peers.Place(new NodeId("n1"), $"127.0.0.1:{port}");
        for (var i = 0; i < Visits; i++)
            peers.At(i % 2 == 0 ? $"127.0.0.1:{port}" : $"localhost:{port}").Tell(message);

        for (var i = 0; i < Visits; i++)
            Assert.IsType<Replies>(await inbox.ReceiveAsync(TimeSpan.FromSeconds(10)));
        Assert.Equal(2, HostParts.Of(node.Services.GetRequiredService<ActorSystem>()).ClientConnections.Count);
        await Task.WhenAll(jobs.StopAsync(), node.StopAsync());
    }

    [Fact, Gate]
    public async Task A_node_without_a_quorum_is_live_but_not_ready()
    {
        using var host = await StartedAsync(Config(Ports.Free(3)));

        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

        Assert.Equal(HealthStatus.Healthy, report.Entries["replication-live"].Status);
        Assert.Equal(HealthStatus.Unhealthy, report.Entries["replication"].Status);
        Assert.Equal(
            "default: no primary is known; the first start of the cluster waits for n2, n3", report.Entries["replication"].Description);
        await host.StopAsync();
    }

    [Fact, Gate]
    public async Task A_primary_hands_its_role_over_before_it_stops()
    {
        var ports = Ports.Free(3);
        var hosts = new List<IHost>();
        try
        {
            for (var i = 1; i <= 3; i++)
                hosts.Add(await StartedAsync(Config(ports, node: i)));
            await Task.WhenAll(hosts.Select(ReadyAsync));
            var first = await PrimaryAsync(hosts[0]);
            var host = hosts.Single(h => h.Services.GetRequiredService<IReplication>().Node == first.Node);
            hosts.Remove(host);
            ReplicaStatus? second = null;
            CoordinatedShutdown.Get(host.Services.GetRequiredService<ActorSystem>()).AddTask(CoordinatedShutdown.PhaseServiceUnbind, "look", async () =>
            {
                second = await PrimaryAsync(host);
                return Done.Instance;
            });

            await host.StopAsync();

            Assert.NotEqual(first.Node, second!.Node);
            Assert.True(second.Epoch > first.Epoch);
            host.Dispose();
        }
        finally
        {
            await Task.WhenAll(hosts.Select(h => h.StopAsync()));
            hosts.ForEach(h => h.Dispose());
        }
    }

    [Fact]
    public async Task A_port_in_use_is_named_and_the_data_folder_is_not_touched()
    {
        var ports = Ports.Free(1);
        using var listener = new TcpListener(IPAddress.Loopback, ports[0]);
        listener.Start();

        var e = await Assert.ThrowsAsync<ConfigurationException>(() => StartedAsync(Config(ports)));

        Assert.Equal($"actors.nodes.n1 = 127.0.0.1:{ports[0]}: cannot listen there: {Portable.AddressInUse}", e.Message);
        Assert.False(Directory.Exists(DataOf(1)));
    }

    [Fact, Gate]
    public async Task Of_two_nodes_that_start_on_one_port_at_the_same_moment_one_runs()
    {
        var port = Ports.Free(1);
        var starts = new[] { 1, 2 }.Select(copy => Task.Run(() => StartedAsync(Config(port, $"actors.data-directory = \"{DataOf(1).Escaped()}-{copy}\"")))).ToList();

        await Task.WhenAll(starts.Select(start => start.ContinueWith(_ => { }, TaskScheduler.Default)));

        var refused = Assert.Single(starts, start => start.IsFaulted);
        Assert.IsType<ConfigurationException>(refused.Exception!.InnerException);
        using var host = await Assert.Single(starts, start => start != refused);
        await ReadyAsync(host);
        await host.StopAsync();
    }

    [Fact, Gate]
    public async Task A_node_starts_while_others_test_its_port()
    {
        var port = Ports.Free(1);
        var address = new NodeAddress("127.0.0.1", port[0]);
        using var started = new CancellationTokenSource();
        var looking = Enumerable.Range(0, 4).Select(looker => Task.Run(() =>
        {
            while (!started.IsCancellationRequested)
                address.CanListen(out _);
        })).ToList();

        using var host = await StartedAsync(Config(port));

        await started.CancelAsync();
        await Task.WhenAll(looking);
        await host.StopAsync();
    }

    [Fact, Gate]
    public async Task A_data_folder_in_use_is_named()
    {
        using var holder = RocksDbStore.Open(DataOf(1), new StoreIdentity("demo", new NodeId("n1")), new Random(1));

        var e = await Assert.ThrowsAsync<DataFolderException>(() => StartedAsync(Config(Ports.Free(1))));

        Assert.Contains(DataOf(1), e.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', e.Message);
    }

    [Theory]
    [InlineData("0.0.0.0")]
    [InlineData("example.com")]
    public async Task Unprotected_remoting_beyond_loopback_is_refused(string hostName)
    {
        var config = Config(Ports.Free(1), $"akka.remote.dot-netty.tcp.hostname = \"{hostName}\"");

        var e = await Assert.ThrowsAsync<ConfigurationException>(() => StartedAsync(config));

        Assert.Equal(
            $"akka.remote.dot-netty.tcp.hostname = {hostName} is refused: beyond loopback (127.0.0.1) nodes need TLS and a token (actors.tls.folder, which 'actors certs new' makes), or actors.insecure = on in a network that nobody else can reach",
            e.Message);
    }

    [Fact]
    public void An_empty_host_name_behind_a_public_loopback_name_needs_protection()
    {
        var config = ConfigurationFactory.ParseString("akka.remote.dot-netty.tcp.public-hostname = localhost")
            .WithFallback(ConfigurationFactory.FromResource<Akka.Remote.RemoteSettings>("Akka.Remote.Configuration.Remote.conf"));

        Listening.RequireHostName(config, isAllowed: true);
        var e = Assert.Throws<ConfigurationException>(() => Listening.RequireHostName(config, isAllowed: false));

        Assert.StartsWith("akka.remote.dot-netty.tcp.hostname = \"\" (all addresses) is refused", e.Message, StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task An_application_can_configure_its_own_group_in_code()
    {
        var port = Ports.Free();
        using var host = await StartedAsync(akka => akka.WithRemoting("127.0.0.1", port).WithNodePart(InCode(port)));

        await ReadyAsync(host);

        Assert.Equal([new GroupId("own")], host.Services.GetRequiredService<IReplication>().Groups);
        Assert.NotNull(await host.Services.GetRequiredService<IRequiredActor<IReplication>>().GetAsync());
        await host.StopAsync();
    }

    [Fact, Gate]
    public async Task HOCON_can_name_the_applications_own_state_machines()
    {
        var config = Config(Ports.Free(1), "actors.groups.default.state-machine = mine");
        var node = ReplicationOptions.Read(config, Mine).Validated();
        using var host = await StartedAsync(akka =>
            akka.AddHocon(config, HoconAddMode.Append).WithRemoting("127.0.0.1", node.Address.Port)
                .WithNodePart(ReplicationOptions.Read(config, Mine)));

        await ReadyAsync(host);

        await host.StopAsync();
    }

    [Fact, Gate]
    public async Task Replication_without_remoting_says_what_is_missing()
    {
        var port = Ports.Free();

        var e = await Assert.ThrowsAsync<ConfigurationException>(() => StartedAsync(akka => akka.WithNodePart(InCode(port))));

        Assert.Equal($"replication needs Akka.Remote: call WithRemoting(\"127.0.0.1\", {port})", e.Message);
    }

    [Fact]
    public async Task Remoting_at_another_address_than_the_nodes_is_refused()
    {
        var ports = Ports.Free(2);

        var e = await Assert.ThrowsAsync<ConfigurationException>(() => StartedAsync(akka => akka.WithRemoting("127.0.0.1", ports[1]).WithNodePart(InCode(ports[0]))));

        Assert.Equal($"actors.nodes.n1 = 127.0.0.1:{ports[0]}, but this system listens on 127.0.0.1:{ports[1]}: give Akka.Remote the same address", e.Message);
    }

    [Fact]
    public void A_system_without_replication_says_how_to_get_it()
    {
        using var system = ActorSystem.Create("plain");

        var e = Assert.Throws<ConfigurationException>(() => system.GetReplication());

        Assert.Equal("actor system 'plain' has no replication: call AddActors, or AddReplication beside AddAkka", e.Message);
    }

    public void Dispose() => _folder.Dispose();

    private static Dictionary<string, Func<IStateMachine>> Mine => new() { ["mine"] = () => new KeyValueMachine() };

    private string DataOf(int node) => Path.Combine(_folder.Root, $"n{node}");

    /// <summary>The configuration of a node as it stands in config/, with as many nodes as there are ports, and data in the test's folder.</summary>
    private Config Config(int[] ports, string more = "", int node = 1)
    {
        var names = ports.Select((_, i) => $"n{i + 1}");
        var nodes = ports.Select((port, i) => $"n{i + 1} = \"127.0.0.1:{port}\"\n");
        var text = $$"""
            actors {
              cluster = demo
              node = n{{node}}
              data-directory = "{{DataOf(node).Escaped()}}"
              nodes { {{string.Concat(nodes)}} }
              groups.default { members = [{{string.Join(", ", names)}}] }
            }
            {{more}}
            """;
        var akka = ConfigFile.Load(Path.Combine(AppContext.BaseDirectory, "config", "base.conf")).GetConfig("akka");
        return ConfigurationFactory.ParseString(text).WithFallback(akka.Root.AtKey("akka"));
    }

    private Action<ReplicationOptions> InCode(int port) => options =>
    {
        options.Cluster = "demo";
        options.Node = "n1";
        options.DataDirectory = DataOf(1);
        options.Nodes["n1"] = $"127.0.0.1:{port}";
        options.AddGroup("own", () => new KeyValueMachine());
    };

    private static Task<IHost> StartedAsync(Config config) =>
        StartedAsync(services => services.AddCheckedNode(config, ReplicationOptions.Read(config).Validated()));

    private static Task<IHost> StartedAsync(Action<AkkaConfigurationBuilder> akka) => StartedAsync(services => services.AddAkka("demo", akka).AddNodeServices());

    private static async Task<IHost> StartedAsync(Func<IServiceCollection, IServiceCollection> node)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Logging.ClearProviders();
        node(builder.Services);
        builder.Services.AddHealthChecks();
        var host = builder.Build();
        try
        {
            await host.StartAsync();
            return host;
        }
        catch
        {
            host.Dispose();
            throw;
        }
    }

    private static KeyValueClient KeyValue(IHost host) => new(host.Services.GetRequiredService<IReplication>().Group(new GroupId("default")));

    private static Task ReadyAsync(IHost host)
    {
        var health = host.Services.GetRequiredService<HealthCheckService>();
        return Poll.UntilAsync(async () =>
            (await health.CheckHealthAsync(check => check.Tags.Contains("ready"))).Status == HealthStatus.Healthy);
    }

    private static async Task<ReplicaStatus> PrimaryAsync(IHost host)
    {
        ReplicaStatus? primary = null;
        await Poll.UntilAsync(async () =>
        {
            var statuses = await host.Services.GetRequiredService<IReplication>().StatusAsync(TimeSpan.FromMilliseconds(200));
            primary = statuses.Where(s => s.Role is ReplicaRole.Primary).MaxBy(s => s.Epoch);
            return primary is not null;
        });
        return primary!;
    }
}
