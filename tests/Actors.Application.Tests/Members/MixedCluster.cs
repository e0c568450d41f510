using Akka.Cluster;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests;

/// <summary>One node with a disk and some client nodes in one Akka cluster. Each has its own program.</summary>
internal sealed class MixedCluster : IAsyncDisposable
{
    // On a busy machine, a member could lose its lease. The other settings only save time.
    private const string Hocon = """
        akka.actor.ask-timeout = 60 s
        akka.cluster { fast-failover.timeout = 60 s, gossip-interval = 200 ms, leader-actions-interval = 200 ms }
        akka.cluster.periodic-tasks-initial-delay = 100 ms
        akka.cluster { singleton.hand-over-retry-interval = 200 ms, sharding.retry-interval = 500 ms }
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("actors-mixed-").FullName;
    private readonly int[] _seed = Ports.Free(1);
    private readonly List<DiaryApp> _apps = [];

    /// <summary>All programs have it among their services.</summary>
    public object Service { get; init; } = new();

    /// <summary>Each program that starts from now on gets them. They win over its other settings.</summary>
    public string[] MoreSettings { get; set; } = [];

    public string Folder => _folder;

    public static Task UpAsync(DiaryApp app) =>
        Eventually.TrueAsync("the member is up", () => app.Cluster.SelfMember.Status is MemberStatus.Up);

    public static async Task<HealthReportEntry> HealthAsync(DiaryApp app, string check = "entities") =>
        (await app.Get<HealthCheckService>().CheckHealthAsync(each => each.Name == check)).Entries[check];

    public static Task HealthIsAsync(DiaryApp app, HealthStatus status) =>
        Eventually.TrueAsync($"the entities are {status}", async () => (await HealthAsync(app)).Status == status);

    public Task<DiaryApp> StartNodeAsync(Action<ActorsBuilder> declare) =>
        StartAsync(DiaryApp.NodeSettings(0, _seed, _folder), declare, "");

    /// <summary>Starts one of several initial nodes.</summary>
    public Task<DiaryApp> StartNodeAsync(Action<ActorsBuilder> declare, int node, int[] ports) =>
        StartAsync(DiaryApp.NodeSettings(node, ports, _folder), declare, "");

    /// <summary>Starts the node of a new cluster at the same address.</summary>
    public Task<DiaryApp> StartEmptyNodeAsync(Action<ActorsBuilder> declare) =>
        StartAsync(DiaryApp.NodeSettings(0, _seed, Path.Combine(_folder, "empty")), declare, "");

    public Task<DiaryApp> StartDevelopmentNodeAsync(Action<ActorsBuilder> declare) => StartAsync(
        [$"Actors:Address=127.0.0.1:{_seed[0]}", $"Actors:DataDirectory={_folder}", $"Actors:Http:Port={Ports.Free()}"],
        builder => builder.AddActors("diary", declare),
        "Development");

    /// <summary>Starts a further node with a disk.</summary>
    public Task<DiaryApp> StartLateNodeAsync(Action<ActorsBuilder> declare)
    {
        string[] own = ["Actors:Node=late", $"Actors:Address=127.0.0.1:{Ports.Free()}", $"Actors:DataDirectory={_folder}/late"];
        return StartAsync([.. DiaryApp.SeedsAt(_seed), "Actors:InitialNodes:0=n0", .. own], declare, "");
    }

    public Task<DiaryApp> StartClientAsync(Action<ActorsBuilder> declare, string hocon = "") =>
        StartAsync([.. DiaryApp.SeedsAt(_seed), $"Actors:Address=127.0.0.1:{Ports.Free()}"], declare, hocon);

    public Task<DiaryApp> StartThinClientAsync(Action<ActorsBuilder>? declare = null, string name = "diary") =>
        StartAsync([$"Actors:Seeds:0=127.0.0.1:{_seed[0]}"], builder => builder.AddActorsClient(name, all =>
        {
            all.ConfigureAkka(akka => akka.WithActorAskTimeout(DiaryApp.Patience));
            declare?.Invoke(all);
        }));

    /// <summary>Starts a program that makes its own calls.</summary>
    public Task<DiaryApp> StartProgramAsync(bool isNode, Action<WebApplicationBuilder> add) =>
        StartAsync(isNode ? DiaryApp.NodeSettings(0, _seed, _folder) : [.. DiaryApp.SeedsAt(_seed), "FrontEnd=true"], add);

    public async Task StopAsync(DiaryApp app)
    {
        _apps.Remove(app);
        await app.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_apps.Skip(1).Select(client => client.DisposeAsync().AsTask()));
        await Task.WhenAll(_apps.Take(1).Select(node => node.DisposeAsync().AsTask()));
        Directory.Delete(_folder, recursive: true);
    }

    private Task<DiaryApp> StartAsync(string[] settings, Action<ActorsBuilder> declare, string hocon) =>
        StartAsync(settings, builder => builder.AddActors("diary", all =>
            declare(all.ConfigureAkka(akka => akka.AddHocon($"{Hocon}\n{hocon}", HoconAddMode.Prepend))))
            .Services.AddSingleton(Service.GetType(), Service));

    private async Task<DiaryApp> StartAsync(string[] settings, Action<WebApplicationBuilder> add, string environment = "Production")
    {
        var app = new DiaryApp(environment, [.. settings, .. MoreSettings], add);
        _apps.Add(app);
        await Task.Run(app.StartAsync);
        return app;
    }
}
