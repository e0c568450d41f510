using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Actors.Hosting;
using Actors.Membership;
using Actors.Node;
using Actors.Replication;
using Actors.Tests.StorageTests;
using Actors.Tests.TypedTests;
using Actors.Typed;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Event;
using Akka.Hosting;
using Akka.Remote;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Actors.Tests.HostingTests;

/// <summary>Replication in an application that has its own remoting, security and cluster.</summary>
public sealed partial class ExistingApplicationTests : IAsyncLifetime, IDisposable
{
    private const string FromCluster = ReplicationOptions.FromCluster;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly TemporaryFolder _folder = new();
    private readonly List<IHost> _hosts = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_hosts.Select(host => SystemOf(host).Terminate()));

    public void Dispose()
    {
        _hosts.ForEach(host => host.Dispose());
        _folder.Dispose();
    }

    [Fact, Gate]
    public async Task Nodes_on_port_0_find_each_other_in_the_cluster_also_after_a_crash()
    {
        var first = await JoinAsync(1);
        var second = await JoinAsync(2);
        Assert.Equal(1, await SubmitAsync(second));
        Assert.Contains("web", Akka.Cluster.Cluster.Get(SystemOf(second)).SelfRoles);

        await SystemOf(second).Terminate();     // the old member stays in the cluster
        Assert.Equal(2, await SubmitAsync(await JoinAsync(2)));
        Assert.Equal(3, await SubmitAsync(first));

        async Task<IHost> JoinAsync(int node)
        {
            var host = await StartAsync(akka => akka.WithRemoting("127.0.0.1", 0).WithClustering(new ClusterOptions { Roles = ["web"] }).WithNodePart(Options(node, FromCluster, FromCluster)));
            Akka.Cluster.Cluster.Get(SystemOf(host)).Join(Akka.Cluster.Cluster.Get(SystemOf(_hosts[0])).SelfAddress);
            return host;
        }
    }

    [Fact, Gate]
    public async Task An_address_from_the_cluster_needs_a_cluster()
    {
        var e = await Assert.ThrowsAsync<ConfigurationException>(() => StartAsync(akka => akka.WithRemoting("127.0.0.1", 0).WithNodePart(Options(1, FromCluster))));
        Assert.StartsWith("actors.nodes.n1 = cluster needs Akka.Cluster", e.Message, StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task A_node_behind_a_port_mapping_does_not_listen_on_its_public_address()
    {
        using var mapping = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        mapping.Start();
        var port = ((System.Net.IPEndPoint)mapping.LocalEndpoint).Port;

        Assert.Equal(1, await SubmitAsync(await StartAsync(akka => akka.WithRemoting("127.0.0.1", 0, "127.0.0.1", port).WithNodePart(Options(1, $"127.0.0.1:{port}")))));
    }

    [Fact, Gate]
    public async Task Nodes_replicate_over_the_TLS_of_the_application()
    {
        var (pem, key) = DevelopmentCertificates.SelfSigned("shop", [], DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var certificate = X509Certificate2.CreateFromPem(pem, key).ForTls();
        var ports = Ports.Free(2);
        foreach (var (index, port) in ports.Index())
        {
            await StartAsync(akka => akka
                .WithRemoting(new RemoteOptions { HostName = "127.0.0.1", Port = port, EnableSsl = true, Ssl = new SslOptions { X509Certificate = certificate, SuppressValidation = true } })
                .WithNodePart(Options(index + 1, [.. ports.Select(each => $"127.0.0.1:{each}")])));
        }

        Assert.True(HostParts.Of(SystemOf(_hosts[0])).Disk.Settings.MayBeReached);
        Assert.Equal(1, await SubmitAsync(_hosts[1]));
    }

    [Fact]
    public void The_TLS_of_the_application_allows_nodes_beyond_loopback_but_no_open_HTTP()
    {
        const string Node = """actors { cluster = shop, node = n1, data-directory = data, nodes.n1 = "10.0.0.1:4051", groups.default { } }""";
        const string Tls = "akka.remote.dot-netty.tcp.enable-ssl = on";

        Assert.Null(ReplicationOptions.Read($"{Node}\n{Tls}").Warning);
        Assert.Throws<ConfigurationException>(() => ReplicationOptions.Read(Node));
        Assert.Throws<ConfigurationException>(() => ReplicationOptions.Read($"{Node}\n{Tls}\nactors.http {{ host = 10.0.0.1, port = 8081 }}"));
    }

    [Fact, Gate, Trait("Part", "checks")]
    public async Task The_block_in_the_manual_undoes_every_change_to_the_settings_of_remoting()
    {
        var undo = UndoBlock().Match(ManualPage.Read("docs/develop/embedding.md")).Value;
        var host = await SingleAsync(undo);
        var original = ConfigurationFactory.FromResource<RemoteSettings>("Akka.Remote.Configuration.Remote.conf");

        Assert.All(Paths("akka.remote", ActorsConfig.Default.GetValue("akka.remote")), path => Assert.Equal(original.GetString(path), SystemOf(host).Settings.Config.GetString(path)));
        Assert.Equal(1, await SubmitAsync(host));

        static IEnumerable<string> Paths(string path, HoconValue value) => value.IsObject() ? value.GetObject().Items.SelectMany(item => Paths($"{path}.{item.Key}", item.Value)) : [path];
    }

    [Theory]
    [InlineData("keep-majority", ViewAuthority.Self, LogLevel.InfoLevel, "fits groups that need a majority")]
    [InlineData("lease-majority", ViewAuthority.Directory, LogLevel.WarningLevel, "could still serve stock.")]
    [InlineData("keep-oldest", ViewAuthority.Self, LogLevel.WarningLevel, "may end the majority")]
    public void The_log_says_whether_the_split_brain_resolver_fits(string strategy, ViewAuthority authority, LogLevel level, string text)
    {
        var options = Options(1, FromCluster, FromCluster, FromCluster);
        options.AddGroup("stock", () => new Mailer(), group => group with { Authority = authority });
        var advice = DowningAdvice.For(strategy, options.Validated());

        Assert.Equal(level, advice.Level);
        Assert.Contains(text, advice.Line, StringComparison.Ordinal);
    }

    [Fact]
    public void A_group_is_degraded_during_an_election_and_unhealthy_without_a_quorum()
    {
        using var nodes = new SimulatedNodes(seed: 1, Protocol.PrimaryBackup, _ => new Mailer());
        nodes.Simulation.RunFor(TimeSpan.FromSeconds(2));
        var primary = nodes.Status(SimulatedNodes.Names[0]).Primary;
        List<NodeId> backups = [.. SimulatedNodes.Names.Where(node => node != primary)];
        var voter = nodes.Status(backups[1]);
        Assert.Equal(HealthStatus.Healthy, Health(voter));

        nodes.Simulation.Node(primary).Crash();
        nodes.Simulation.Node(backups[1]).Pause(TimeSpan.FromMinutes(1));       // so the election lasts
        nodes.Simulation.RunFor(TimeSpan.FromSeconds(3));
        Assert.Equal(HealthStatus.Degraded, Health(voter));
        Assert.Equal(HealthStatus.Unhealthy, Health());

        HealthStatus Health(params ReplicaStatus[] others) => ReplicationHealth.OfGroup(voter.Group, backups[0], [nodes.Status(backups[0]), .. others]).Status;
    }

    private static ActorSystem SystemOf(IHost host) => host.Services.GetRequiredService<ActorSystem>();

    /// <summary>Submits a command as soon as the node is ready.</summary>
    private static async Task<long> SubmitAsync(IHost host)
    {
        await new Poller(Limit)
            .UntilAsync(async () => (await HostParts.Of(SystemOf(host)).Health.ReadyAsync()).Status is HealthStatus.Healthy);
        return await new TypedGroup<string, long>(SystemOf(host).GetReplication().Group("mails")).SubmitAsync("mail", timeout: Limit);
    }

    private ReplicationOptions Options(int node, params string[] addresses)
    {
        var options = new ReplicationOptions { Cluster = "shop", Node = $"n{node}", DataDirectory = Path.Combine(_folder.Root, $"n{node}") };
        foreach (var (index, address) in addresses.Index())
            options.Nodes[$"n{index + 1}"] = address;
        options.AddGroup("mails", () => new Mailer());
        return options;
    }

    private Task<IHost> SingleAsync(string hocon)
        => StartAsync(akka => akka.WithRemoting("127.0.0.1", 0).WithClustering().WithNodePart(Options(1, FromCluster)).AddHocon(hocon, HoconAddMode.Prepend));

    private async Task<IHost> StartAsync(Action<AkkaConfigurationBuilder> configure)
    {
        const string Hocon = """akka { loglevel = OFF, cluster.downing-provider-class = "", coordinated-shutdown.run-by-actor-system-terminate = off }""";
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddAkka("shop", akka => configure(akka.AddHocon(Hocon, HoconAddMode.Prepend))).AddNodeServices();
        var host = builder.Build();
        _hosts.Add(host);
        await host.StartAsync();
        return host;
    }

    [GeneratedRegex(@"(?ms)^akka\.remote \{.*?^\}")]
    private static partial Regex UndoBlock();
}
