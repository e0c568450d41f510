using System.Net;
using System.Text.Json;
using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Import;
using Akka.Actor;
using Akka.Cluster;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Sql;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests;

/// <summary>The move of three nodes, with the call and the settings of the manual.</summary>
public sealed class ImportClusterTests : IAsyncLifetime
{
    private const int Events = 120;
    private const int ClientNode = 3;

    private readonly string _folder = Directory.CreateTempSubdirectory("actors-import-").FullName;
    private readonly (int Remote, int Http)[] _ports = [.. Enumerable.Range(0, 4).Select(_ => (Ports.Free(), Ports.Free()))];
    private readonly IHost?[] _hosts = new IHost?[4];

    private TestDatabase Database => field ??= TestDatabase.Sqlite(Path.Combine(_folder, "sql.db"));

    private IEnumerable<int> Running => Enumerable.Range(0, _hosts.Length).Where(node => _hosts[node] is not null);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(Running.ToList().Select(StopAsync));
        Directory.Delete(_folder, recursive: true);
    }

    [Fact, Gate]
    public async Task Another_node_continues_the_import_and_the_switch_waits_for_the_last_node_on_SQL()
    {
        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => StartAsync(node, switches: false)));
        await SqlOf(0).LoadSnapshotAsync("cart");
        await SqlOf(0).WriteAsync([.. Enumerable.Range(1, Events).Select(number => new Persistent("event", number, "cart"))], after: 0);
        await Eventually.TrueAsync("the copy has begun", () => Running.Any(node => ReportOf(node) is { Runs: true, Events: > 0 }));
        var first = Running.First(node => ReportOf(node) is { Runs: true, Events: > 0 });
        await StopAsync(first);
        await Eventually.TrueAsync("another node has all", () => Running.Any(node => ReportOf(node) is { Runs: true, Events: Events }));

        await StartAsync(first, switches: true);
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{_ports[Running.First(node => node != first)].Http}") };
        await Eventually.TrueAsync("the status names a node on SQL", async () =>
            (await http.GetStringAsync(new Uri("/v1/application", UriKind.Relative))).Contains(
                "SQL is still in use on", StringComparison.Ordinal));
        await SqlOf(Running.First(node => node != first)).WriteAsync([new Persistent("last", Events + 1, "cart")], after: Events);

        await Task.WhenAll(Running.ToList().Select(StopAsync));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => StartAsync(node, switches: true)));
        await Eventually.TrueAsync("the journal has switched", () => ReportOf(0).State == ImportStates.Switched);
        Assert.Equal(Events + 1, (await SqlOf(0).ReplayAsync("cart", 1, long.MaxValue, long.MaxValue)).Events.Count);
        using var verified = await http.PostAsync(new Uri("/v1/journals/persistence/verify", UriKind.Relative), null);
        var sides = await verified.Content.ReadFromJsonAsync<JsonElement>();
        Assert.Equal(Events + 1, sides.GetProperty("sql").GetProperty("events").GetInt32());
        Assert.Equal($"{sides.GetProperty("sql")}", $"{sides.GetProperty("journal")}");
        using var unknown = await http.PostAsync(new Uri("/v1/journals/other/verify", UriKind.Relative), null);
        Assert.Equal(HttpStatusCode.NotFound, unknown.StatusCode);
        using var inUse = await http.DeleteAsync(new Uri($"/v1/journals/persistence/import?events={Events + 1}", UriKind.Relative));
        Assert.Contains("is in use", await inUse.Content.ReadAsStringAsync());
        var metrics = await http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        Assert.All(["failing", "diverged"], name => Assert.Contains($"\nactors_import_{name}{{", metrics));
    }

    [Fact, Gate]
    public async Task The_first_node_of_a_roll_out_uses_SQL_beside_a_member_with_the_old_program()
    {
        var old = ActorSystem.Create("shop", $$"""
            akka { loglevel = OFF, actor.provider = cluster, remote.dot-netty.tcp { hostname = 127.0.0.1, port = {{_ports[1].Remote}} } }
            """);
        try
        {
            await Cluster.Get(old).JoinAsync(Cluster.Get(old).SelfAddress);
            await StartAsync(0, switches: false, $"akka.cluster.seed-nodes = [\"{Cluster.Get(old).SelfAddress}\"]");

            await SqlOf(0).WriteAsync([new Persistent("event", 1, "cart")], after: 0);

            Assert.Single((await SqlOf(0).ReplayAsync("cart", 1, 1, 1)).Events);
            await StopAsync(0);
        }
        finally
        {
            await old.Terminate();
        }
    }

    [LongFact]
    public async Task The_actors_wait_until_the_journal_exists_and_use_SQL_after_it_has_lost_its_quorum()
    {
        await StartAsync(0, switches: false);
        var first = SqlOf(0).WriteAsync([new Persistent("alone", 1, "cart")], after: 0);
        await Task.WhenAll(Enumerable.Range(1, 3).Select(node => StartAsync(node, switches: false)));
        await first;
        await SqlOf(ClientNode).WriteAsync([new Persistent("together", 2, "cart")], after: 1);
        await Eventually.TrueAsync("the events are copied", () => ReportOf(0).Events == 2);

        await Task.WhenAll(StopAsync(1), StopAsync(2));
        await Eventually.TrueAsync("the import fails", () => ReportOf(0).Trouble.Length > 0);
        await SqlOf(0).WriteAsync([new Persistent("without a quorum", 3, "cart")], after: 2);
        await SqlOf(ClientNode).WriteAsync([new Persistent("without a quorum", 4, "cart")], after: 3);
    }

    [LongFact]
    public async Task A_client_node_a_node_that_was_down_and_one_with_a_new_folder_learn_of_the_switch_before_they_use_SQL()
    {
        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => StartAsync(node, switches: false)));
        await SqlOf(0).WriteAsync([new Persistent("event", 1, "cart")], after: 0);
        await Eventually.TrueAsync("the event is copied", () => Running.All(node => ReportOf(node).Events == 1));
        await Task.WhenAll(Running.ToList().Select(StopAsync));
        await Task.WhenAll(StartAsync(0, switches: true), StartAsync(1, switches: true));
        await Eventually.TrueAsync("the journal has switched", () => ReportOf(0).State == ImportStates.Switched);
        await Task.WhenAll(Running.ToList().Select(StopAsync));

        await Task.WhenAll(StartAsync(2, switches: false), StartAsync(ClientNode, switches: false));
        var recoveries = Running.Select(node => SqlOf(node).ReplayAsync("cart", 1, 1, 1)).ToList();
        await Assert.ThrowsAsync<TimeoutException>(() => Task.WhenAny(recoveries).WaitAsync(TimeSpan.FromSeconds(8)));
        Assert.All(Running, node => Assert.Equal(ImportStates.Waiting, ReportOf(node).State));

        Directory.Delete(Path.Combine(_folder, "n2"), recursive: true);
        await Task.WhenAll(StartAsync(0, switches: false), StartAsync(1, switches: false));
        recoveries.Add(SqlOf(1).ReplayAsync("cart", 1, 1, 1));
        await Eventually.TrueAsync("all are refused", () => Running.All(node => ReportOf(node).State == ImportStates.Refused));
        Assert.DoesNotContain(recoveries, recovery => recovery.IsCompleted);

        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{_ports[0].Http}") };
        using var discarded = await http.DeleteAsync(new Uri("/v1/journals/persistence/import?events=1", UriKind.Relative));
        Assert.Equal(HttpStatusCode.OK, discarded.StatusCode);
        await Task.WhenAll(recoveries);
    }

    [LongFact]
    public async Task An_initial_node_without_its_folder_and_its_peers_writes_nothing_to_SQL_after_the_switch()
    {
        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => StartAsync(node, switches: false)));
        await SqlOf(0).WriteAsync([new Persistent("event", 1, "cart")], after: 0);
        await Task.WhenAll(Running.ToList().Select(StopAsync));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(node => StartAsync(node, switches: true)));
        await Eventually.TrueAsync("the journal has switched", () => ReportOf(0).State == ImportStates.Switched);
        await Task.WhenAll(Running.ToList().Select(StopAsync));

        Directory.Delete(Path.Combine(_folder, "n1"), recursive: true);
        await StartAsync(0, switches: false);
        var write = SqlOf(0).WriteAsync([new Persistent("lost", 2, "cart")], after: 1);
        await Assert.ThrowsAsync<TimeoutException>(() => write.WaitAsync(TimeSpan.FromSeconds(10)));
        Assert.Equal(ImportStates.Waiting, ReportOf(0).State);

        await Task.WhenAll(StartAsync(1, switches: true), StartAsync(2, switches: true));
        await Eventually.TrueAsync("the node is refused", () => ReportOf(0).State == ImportStates.Refused);
        Assert.False(write.IsCompletedSuccessfully);
    }

    private ActorSystem SystemOf(int node) => _hosts[node]!.Services.GetRequiredService<ActorSystem>();

    private ImportReport ReportOf(int node) => HostParts.Of(SystemOf(node)).Imports.Report().Imports.Single();

    private PluginClient SqlOf(int node) => new(SystemOf(node), SqlPlugins.Stock, CancellationToken.None);

    private async Task StartAsync(int node, bool switches, string hocon = "")
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([new("Actors:Cluster", "shop")]);
        builder.Configuration["Actors:Address"] = $"127.0.0.1:{_ports[node].Remote}";
        builder.Configuration.AddInMemoryCollection(node == ClientNode ? [] : new Dictionary<string, string?>
        {
            ["Actors:Node"] = $"n{node + 1}",
            ["Actors:DataDirectory"] = Path.Combine(_folder, $"n{node + 1}"),
            ["Actors:Http:Port"] = $"{_ports[node].Http}",
            ["Actors:Insecure"] = "true",
        });
        foreach (var (index, ports) in _ports[..ClientNode].Index())
        {
            builder.Configuration[$"Actors:Seeds:{index}"] = $"127.0.0.1:{ports.Remote}";
            if (node != ClientNode)
                builder.Configuration[$"Actors:InitialNodes:{index}"] = $"n{index + 1}";
        }

        var options = new SqlImportOptions { Switch = switches, RowsPerSecond = 40 };
        builder.Services.AddReplication(builder.Configuration, actors => actors.KeepAkkasWays().ImportFromSql(Database.Source, options));
        builder.Services.AddAkka("shop", akka => akka
            .AddHocon($"akka.loglevel = OFF\n{Database.Hocon()}\n{hocon}", HoconAddMode.Prepend)
            .AddHocon(SqlPersistence.DefaultConfiguration, HoconAddMode.Append));
        await (_hosts[node] = builder.Build()).StartAsync();
    }

    private async Task StopAsync(int node)
    {
        using var host = _hosts[node]!;
        _hosts[node] = null;
        await host.StopAsync();
    }
}
