using System.Text.RegularExpressions;
using Actors.Edge;
using Actors.Hosting;
using Actors.Hosting.Configuration;
using Actors.TestKit;
using Actors.Typed;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Persistence.Sql;
using Akka.Remote.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests.Composition;

/// <summary>What each call that adds a node makes of a host, for each kind of node.</summary>
[Gate]
public sealed class EntryPointTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actors-start-").FullName;
    private readonly int[] _ports = Ports.Free(3);
    private readonly StartRecord _record = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("AddActors", "node")]
    [InlineData("AddActors", "client")]
    [InlineData("AddActors", "development")]
    [InlineData("AddActors", "test")]
    [InlineData("AddActors", "tool")]
    [InlineData("AddReplication", "node")]
    [InlineData("AddReplication", "node-without-address")]
    [InlineData("AddReplication", "client-without-address")]
    [InlineData("AddReplication", "development")]
    [InlineData("AddReplication", "test")]
    [InlineData("ImportFromSql", "node")]
    [InlineData("AddAkka", "test")]
    [InlineData("AddEdge", "node")]
    public async Task An_entry_point_keeps_its_settings_its_services_and_its_order_of_start_and_stop(string call, string kind)
    {
        await using var app = new DiaryApp(kind is "development" ? "Development" : "Production", SettingsOf(kind), builder =>
        {
            if (kind is "tool")
                builder.Services.AddSingleton(DesignTimeTools.NodeFor("a generator"));
            Add(call, builder);
            if (kind is "test")
                builder.Services.AddTestNode();
        });

        var lines = await _record.StartAsync(app);

        Approved.Require($"Start/{call}.{kind}", lines.Select(WithoutPlaces), "Applications rely on what their call sets and starts.");
    }

    private static ActorsBuilder Declare(ActorsBuilder app) => app
        .AddEffectHandler<Mailer>("outbox").AddProjection<LineCount>("lines").AddEntity<Diary>("diaries").AddGroup<Outbox>("outbox");

    private string WithoutPlaces(string line) => _ports.Index()
        .Aggregate(line.Replace('\\', '/').Replace(_folder.Replace('\\', '/'), "FOLDER"), (text, port) =>
            Regex.Replace(text, $@"\b{port.Item}\b", $"PORT{port.Index}"));

    // The seed never answers, so nothing that depends on a cluster races with the record.
    private string[] SettingsOf(string kind)
    {
        string[] seeds = ["Actors:Cluster=diary", $"Actors:Seeds:0=127.0.0.1:{_ports[2]}"];
        string[] local = [$"Actors:DataDirectory={_folder}/data", $"Actors:Http:Port={_ports[1]}"];
        string[] node = [.. seeds, .. local, "Actors:Node=n1", "Actors:InitialNodes:0=n1", "Actors:InitialNodes:1=n2"];
        var address = $"Actors:Address=127.0.0.1:{_ports[0]}";
        return kind switch
        {
            "development" => local,
            "client" => [.. seeds, address],
            "client-without-address" => seeds,
            "node-without-address" => node,
            _ => [.. node, address],
        };
    }

    private void Add(string call, WebApplicationBuilder builder)
    {
        var services = builder.Services;
        var config = builder.Configuration.GetActorsConfig()!;
        _ = call switch
        {
            "AddActors" => builder.AddActors("diary", app => Declare(app).ConfigureAkka(akka => _record.Mark(akka, "own"))).Services,
            "AddReplication" => services.AddReplication(builder.Configuration, app => Declare(app).KeepAkkasWays())
                .AddAkka("diary", akka => _record.Mark(WithOwnCluster(akka), "own")),
            "ImportFromSql" => AddImport(builder),
            "AddAkka" => services.AddAkka("diary", akka => _record.Mark(akka, "own")),
            _ => services.AddEdge(config.WithFallback("actors.edges.control = [n1, n2]")),
        };
    }

    private IServiceCollection AddImport(WebApplicationBuilder builder)
    {
        var database = TestDatabase.Sqlite(Path.Combine(_folder, "sql.db"));
        var options = new SqlImportOptions { Switch = true };
        return builder.Services
            .AddReplication(builder.Configuration, app => Declare(app).KeepAkkasWays().ImportFromSql(database.Source, options))
            .AddAkka("diary", akka => _record.Mark(akka, "own")
                .AddHocon(database.Hocon(), HoconAddMode.Prepend).AddHocon(SqlPersistence.DefaultConfiguration, HoconAddMode.Append));
    }

    private AkkaConfigurationBuilder WithOwnCluster(AkkaConfigurationBuilder akka) =>
        akka.WithRemoting("127.0.0.1", _ports[0]).WithClustering(new ClusterOptions { Roles = ["web"] });

    private sealed class Outbox : MessagingStateMachine<string, long, string>
    {
        protected override long Apply(string command) => 0;
    }

    private sealed class Mailer : IEffectHandler<string>
    {
        public Task HandleAsync(Effect<string> effect, CancellationToken cancellation) => Task.CompletedTask;
    }
}
