using Actors.Hosting;
using Actors.Hosting.Connections;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Application.Tests;

/// <summary>What an application with its own <c>AddAkka</c> gets without a setting.</summary>
public sealed class HostedDefaultsTests : IDisposable
{
    private const string Hook = "akka.coordinated-shutdown.run-by-clr-shutdown-hook";

    private readonly string _folder = Directory.CreateTempSubdirectory("actors-hosted-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory, Gate]
    [InlineData("node")]
    [InlineData("client")]
    [InlineData("development")]
    [InlineData("links")]
    public async Task Akka_leaves_the_signal_to_the_host(string kind)
    {
        await using var app = Build(kind);

        Assert.False(SystemOf(app).Settings.Config.GetBoolean(Hook, true));
    }

    [Theory, Gate]
    [InlineData(HoconAddMode.Append)]
    [InlineData(HoconAddMode.Prepend)]
    public async Task The_application_can_keep_the_shutdown_hook(HoconAddMode mode)
    {
        await using var app = Build("node", akka => akka.AddHocon($"{Hook} = on", mode));

        Assert.True(SystemOf(app).Settings.Config.GetBoolean(Hook));
    }

    [Fact, Gate]
    public async Task The_web_server_has_stopped_when_Akka_begins_to_stop()
    {
        await using var app = Build("development");
        app.Urls.Add("http://127.0.0.1:0");
        app.MapGet("/", () => "open");
        await app.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
        Assert.Equal("open", await http.GetStringAsync("/"));
        Exception? refusal = null;
        CoordinatedShutdown.Get(SystemOf(app)).AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "ask", async () =>
        {
            refusal = await Record.ExceptionAsync(() => http.GetStringAsync("/"));
            return Akka.Done.Instance;
        });

        await app.StopAsync();

        Assert.IsType<HttpRequestException>(refusal);
    }

    [Theory, Gate]
    [InlineData("node")]
    [InlineData("client")]
    public async Task A_node_can_read_the_messages_of_its_peers_before_replication_has_started(string kind)
    {
        await using var app = Build(kind);
        var system = SystemOf(app);
        var (peer, question) = (new KeeperSerializer(system), new PortQuestion(7));

        Assert.Null(HostParts.Of(system).Existing<DirectConnections>());
        Assert.Equal(question, system.Serialization.Deserialize(peer.ToBinary(question), peer.Identifier, peer.Manifest(question)));
    }

    [Fact]
    public async Task A_node_warns_that_the_resolver_may_end_the_quorum_of_the_journal()
    {
        await using var app = Build("node", akka => akka.WithReplicatedLease());
        app.Urls.Add("http://127.0.0.1:0");
        await app.StartAsync();

        var advice = Warnings.Of(SystemOf(app)).Where(line => line.Contains("split brain resolver"));
        await Eventually.TrueAsync("the node warns", advice.Any);
        Assert.Contains("persistence, leases. Fast failover (FastFailover = true)", Assert.Single(advice));
        await app.StopAsync();
    }

    private static ExtendedActorSystem SystemOf(WebApplication app) => (ExtendedActorSystem)app.Services.GetRequiredService<ActorSystem>();

    private WebApplication Build(string kind, Action<AkkaConfigurationBuilder>? configure = null)
    {
        string[] client = ["Actors:Cluster=shop", "Actors:InitialNodes:0=n1"];
        string[] folder = [$"Actors:DataDirectory={_folder}"];
        var settings = kind switch { "client" => client, "node" => [.. client, .. folder, "Actors:Node=n1"], _ => folder };
        var builder = WebApplication.CreateSlimBuilder(["--environment=Development", .. settings]);
        builder.Logging.ClearProviders();
        builder.Services.AddAkka("shop", akka =>
        {
            akka.AddHocon(Warnings.Settings, HoconAddMode.Prepend);
            if (kind is "links")
                akka.WithReliableLinks(_ => { });
            else if (kind is not "development")
                akka.WithRemoting("127.0.0.1", kind is "node" ? Ports.Free() : 0).WithClustering();
            configure?.Invoke(akka);
        });
        if (kind is not "links")
            builder.Services.AddReplication(builder.Configuration, app => app.KeepAkkasWays().Dashboard = false);
        return builder.Build();
    }
}
