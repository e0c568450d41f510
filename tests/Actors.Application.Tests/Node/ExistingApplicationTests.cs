using Actors.Clustering;
using Actors.TestKit;
using Actors.Typed;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Cluster.SBR;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Akka.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests;

/// <summary><c>AddReplication(configuration)</c> and <c>AddTestNode</c> beside an application's own <c>AddAkka</c>.</summary>
[Gate]
public sealed class ExistingApplicationTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actors-application-").FullName;
    private readonly int _port = Ports.Free();

    private string[] Node => DiaryApp.NodeSettings(0, [_port], _folder);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_application_keeps_its_settings_and_its_first_actor_finds_the_journal_whichever_call_is_first(bool isFirst)
    {
        var clustering = new ClusterOptions { Roles = ["web"], SplitBrainResolver = new KeepOldestOption() };
        await using var app = AppOf(Node, isFirst, akka => akka
            .WithActors((system, _) => WriteAsync(system))
            .WithRemoting("127.0.0.1", 0)
            .WithClustering(clustering)
            .AddHocon(Akka.Persistence.Persistence.DefaultConfig(), HoconAddMode.Prepend));
        app.Web.MapHealthChecks("/health");

        await app.StartAsync();

        var config = app.System.Settings.Config;
        Assert.Equal(JournalPlugins.Replicated.Journal, config.GetString("akka.persistence.journal.plugin"));
        Assert.Equal(_port, app.Cluster.SelfAddress.Port);
        Assert.Equal(["actors-node", "web"], app.Cluster.SelfRoles.Order());
        Assert.IsType<SplitBrainResolverProvider>(app.Cluster.DowningProvider);
        Assert.Equal("keep-oldest", config.GetString("akka.cluster.split-brain-resolver.active-strategy"));
        Assert.Equal("ddata", config.GetString("akka.cluster.sharding.remember-entities-store"));
        Assert.IsType<NewtonSoftJsonSerializer>(app.System.Serialization.FindSerializerFor(true));
        Assert.Contains("replication", (await app.Get<HealthCheckService>().CheckHealthAsync()).Entries.Keys);
        await Eventually.TrueAsync("the node has formed its cluster", () => app.Cluster.SelfMember.Status is MemberStatus.Up);
    }

    [Theory]
    [InlineData("akka.management.cluster.bootstrap.new-cluster-enabled = on", true)]
    [InlineData("akka.cluster.seed-nodes = [\"akka.tcp://diary@127.0.0.1:PORT\"]", true)]
    [InlineData("joins-by-itself = on", false)]
    public async Task The_node_leaves_the_forming_of_the_cluster_to_an_application_with_its_own_way(string way, bool hasAddress)
    {
        var settings = Node.Where(line => hasAddress || !(line.StartsWith("Actors:Address") || line.StartsWith("Actors:Seeds")));
        await using var app = AppOf([.. settings], isFirst: true, akka =>
            akka.WithRemoting("127.0.0.1", _port).WithClustering().AddHocon(way.Replace("PORT", $"{_port}"), HoconAddMode.Append));

        await app.StartAsync();

        await Assert.ThrowsAsync<ActorNotFoundException>(
            () => app.System.ActorSelection("/user/cluster-join").ResolveOne(DiaryApp.Patience));
        await app.Cluster.JoinAsync(app.Cluster.SelfAddress).WaitAsync(DiaryApp.Patience);
        Assert.Equal(["tea"], await WriteAsync(app.System));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_actor_system_that_is_created_early_has_its_node_or_fails_the_start(bool isFirst)
    {
        await using var app = AppOf(Node, isFirst, _ => { });

        _ = app.System;
        var failure = await Record.ExceptionAsync(app.StartAsync);

        Assert.Equal(isFirst, failure?.Message.EndsWith("call AddReplication after AddAkka", StringComparison.Ordinal) ?? false);
        Assert.Equal(isFirst, failure is not null);
    }

    [Theory]
    [InlineData("akka.actor.serializers.hyperion = \"Akka.Serialization.HyperionSerializer, Akka.Serialization.Hyperion\"")]
    [InlineData("akka.actor.serializers.json = \"Own.Json, Own\"")]
    public async Task Remoting_is_not_called_restricted_beside_a_serializer_that_reads_any_type(string hocon)
    {
        await using var app =
            AppOf(Node, isFirst: true, akka => akka.AddHocon(hocon, HoconAddMode.Append), all => all.RestrictRemoting = true);

        Assert.Contains("cannot be restricted", (await Assert.ThrowsAsync<ConfigurationException>(app.StartAsync)).Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Akkas_check_of_creators_passes_the_node_and_is_turned_off_only_for_an_Akka_cluster(bool hasCluster)
    {
        await using var app = AppOf(
            [.. Node.Where(line => hasCluster || !line.StartsWith("Actors:Address"))],
            isFirst: true,
            akka => akka.WithRemoting("127.0.0.1", _port).AddHocon("akka.actor.serialize-creators = on", HoconAddMode.Prepend),
            all => all.AddKeyspace<Visits>("pages").AddProjection<LineCount>("lines"));
        await app.StartAsync();

        Assert.Equal(["tea"], await WriteAsync(app.System));
        Assert.Equal("1!", await app.Get<TypedKeyspace<string, string>>().Of("ann").SubmitAsync("home"));
        Assert.Equal(!hasCluster, app.System.Settings.SerializeAllCreators);
        Assert.Equal(hasCluster, Warnings.Of(app.System).Any(line => line.Contains("serialize-creators is turned off")));
    }

    [Fact]
    public async Task A_development_node_keeps_the_downing_of_an_application_with_a_cluster()
    {
        await using var app = new DiaryApp("Development", [$"Actors:DataDirectory={_folder}", $"Actors:Http:Port={_port}"], builder =>
            builder.Services.AddReplication(builder.Configuration, app => app.KeepAkkasWays())
                .AddAkka("diary", akka => akka.WithClustering()));

        await app.StartAsync();

        Assert.IsType<SplitBrainResolverProvider>(app.Cluster.DowningProvider);
    }

    [Fact, Gate]
    public async Task A_list_of_more_than_256_nodes_runs_on_the_remoting_of_the_application()
    {
        // This node is the only member of the journal, and the others are only listed.
        var others = Ports.Free(RootRules.MaxNodes).Select(port => $"Actors:Nodes:x{port}=127.0.0.1:{port}");
        string[] settings =
            ["Actors:Cluster=diary", "Actors:Node=n1", $"Actors:DataDirectory={_folder}", $"Actors:Nodes:n1=127.0.0.1:{_port}", .. others];
        await using var app = AppOf(settings, isFirst: true, akka => akka.WithRemoting("127.0.0.1", _port), all =>
            all.ConfigureJournal(group => group with { InitialMembers = [new("n1")], MinInView = 1 }));

        await app.StartAsync();

        Assert.Equal(["tea"], await WriteAsync(app.System));
    }

    [Fact, Gate]
    public async Task A_node_ends_when_the_journal_has_remembered_entities_that_sharding_would_not_start()
    {
        await using (var earlier = AppWith("akka.cluster.sharding.remember-entities-store = eventsourced"))
        {
            await earlier.StartAsync();
            await earlier["ann"].Ask(new Write("tea"), DiaryApp.Patience);
        }

        await using var app = AppWith("unused = on");
        await app.StartAsync();

        await app.LogsAsync("is refused, and ends: the journal has remembered entities of 'diaries'");
        await app.Web.WaitForShutdownAsync().WaitAsync(DiaryApp.Patience);
        Assert.Equal(1, Environment.ExitCode);
        Environment.ExitCode = 0;

        DiaryApp AppWith(string hocon) => AppOf(
            Node,
            isFirst: true,
            akka => akka.AddHocon(hocon, HoconAddMode.Prepend).ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory()),
            all => all.AddEntity<Diary>("diaries", new ShardOptions { RememberEntities = true }));
    }

    // Akka.Hosting.TestKit builds its host like this.
    [Fact]
    public async Task Hosts_of_tests_run_side_by_side_with_one_call()
    {
        using var first = await StartAsync();
        using var second = await StartAsync();

        Assert.Equal(["tea"], await WriteAsync(first.Services.GetRequiredService<ActorSystem>()));
        Assert.Equal(["tea"], await WriteAsync(second.Services.GetRequiredService<ActorSystem>()));
        await Task.WhenAll(first.StopAsync(), second.StopAsync());

        Task<IHost> StartAsync() => new HostBuilder().ConfigureServices(services => services.AddTestNode().AddAkka("test", akka => akka
            .AddHocon(Warnings.Settings, HoconAddMode.Prepend).WithRemoting("127.0.0.1", _port)
            .WithClustering(new ClusterOptions { SeedNodes = ["akka.tcp://test@127.0.0.1:1"], MinimumNumberOfMembers = 3 }))).StartAsync();
    }

    [Fact]
    public async Task An_application_with_entities_does_not_start_until_it_has_set_three_switches()
    {
        await using var app = new DiaryApp("Development", [$"Actors:DataDirectory={_folder}", $"Actors:Http:Port={_port}"], builder =>
            builder.Services.AddReplication(builder.Configuration, all => all.AddEntity<Diary>("diaries")).AddAkka("diary", _ => { }));

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => app.StartAsync());

        Assert.Matches("set these to true or false .* FastFailover, .* RequireNames, .* RestrictRemoting, ", refusal.Message);
    }

    private static Task<string[]> WriteAsync(ActorSystem system) =>
        system.ActorOf(Props.Create(() => new Diary(new Signature(""), "ann"))).Ask<string[]>(new Write("tea"), DiaryApp.Patience);

    private static DiaryApp AppOf(
        string[] settings, bool isFirst, Action<AkkaConfigurationBuilder> own, Action<ActorsBuilder>? more = null) =>
        new("Production", settings, builder =>
        {
            if (isFirst)
                builder.Services.AddReplication(builder.Configuration, Declare);
            builder.Services.AddHealthChecks();
            builder.Services.AddAkka("diary", akka => own(akka.AddHocon(Warnings.Settings, HoconAddMode.Prepend)));
            if (!isFirst)
                builder.Services.AddReplication(builder.Configuration, Declare);

            void Declare(ActorsBuilder app)
            {
                app.KeepAkkasWays();
                more?.Invoke(app);
            }
        });
}
