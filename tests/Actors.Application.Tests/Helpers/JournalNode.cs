using Actors.Hosting;
using Actors.Replication;
using Akka;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Persistence.Sql;
using Akka.Remote.Hosting;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests;

/// <summary>The base of tests that start their own node. It has the replicated journal, and Akka.Persistence.Sql on SQLite.</summary>
public abstract class JournalNode : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actors-journal-").FullName;
    private IHost? _host;

    protected static JournalPlugins Sql { get; } = new("akka.persistence.journal.sql", "akka.persistence.snapshot-store.sql");

    protected ActorSystem Sys => _host!.Services.GetRequiredService<ActorSystem>();

    protected IServiceProvider Provider => _host!.Services;

    /// <summary>The folder that has the data folders.</summary>
    protected string Folder => _folder;

    /// <summary>The setting for the next start.</summary>
    protected string RestoreFrom { get; set; } = "";

    /// <summary>What the next start adds to the actor system.</summary>
    protected Action<AkkaConfigurationBuilder> More { get; set; } = _ => { };

    protected Action<ReplicationOptions> Options { get; set; } = _ => { };

    protected Action<IServiceCollection> Services { get; set; } = _ => { };

    protected static TimeSpan Limit { get; } = TimeSpan.FromSeconds(60);

    protected IReplication Replication => Sys.GetReplication();

    protected ReplicatedReadJournal Queries => PersistenceQuery.Get(Sys).ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Starts the node, perhaps again.</summary>
    /// <param name="groups">The number of the journal's groups.</param>
    /// <param name="settings">More HOCON.</param>
    /// <param name="data">The name of the data folder.</param>
    /// <param name="group">Changes the settings of the groups.</param>
    protected async Task StartAsync(
        int groups = 1, string settings = "", string data = "n1", Func<GroupSettings, GroupSettings>? group = null)
    {
        await StopAsync();
        // A pooled connection may be older than a table. While another one writes, it cannot read the new schema: "no such table".
        var sqlite = $$"""{ provider-name = SQLite.MS, connection-string = "Data Source={{_folder.Escaped()}}/sql.db;Pooling=False" }""";
        var hocon = $$"""
            akka.loglevel = OFF
            akka.persistence {
              journal.replicated { groups = {{groups}}, event-adapters.tags = "{{typeof(Tagger).AssemblyQualifiedName}}", event-adapter-bindings."System.String" = tags }
              journal.sql {{sqlite}}
              snapshot-store.sql {{sqlite}}
            }
            {{settings}}
            """;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        Services(builder.Services);
        builder.Services.AddAkka("test", akka => More(akka
            .AddHocon(hocon, HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", 0)
            .WithClustering()
            .WithNodePart(options =>
            {
                (options.Cluster, options.Node, options.DataDirectory) = ("test", "n1", Path.Combine(_folder, data));
                (options.Nodes["n1"], options.RestoreFrom) = (ReplicationOptions.FromCluster, RestoreFrom);
                Options(options);
            })
            .WithJournalPart(group)
            .AddHocon(SqlPersistence.DefaultConfiguration, HoconAddMode.Append)));
        _host = builder.Build();
        await _host.StartAsync();
    }

    /// <summary>The group of the last projection with this class.</summary>
    protected IReplicatedGroup GroupOf<TMachine>() =>
        HostParts.Of(Sys).FeatureGroups.Last(group => group.Machine == typeof(TMachine)).Connect();

    /// <summary>Writes events such as "cart 7", also after a gap.</summary>
    protected Task WriteAsync(JournalPlugins plugins, string id, int first, int count, string? text = null) => Client(plugins)
        .WriteAsync([.. Enumerable.Range(first, count).Select(number => new Persistent($"{text ?? id} {number}", number, id, writerGuid: "writer"))], after: 0);

    protected async Task<IReadOnlyList<T>> AllAsync<T>(Source<T, NotUsed> query)
        => await query.RunWith(Sink.Seq<T>(), Sys.Materializer()).WaitAsync(Limit);

    protected async Task<string> TextsAsync(Source<EventEnvelope, NotUsed> query)
        => string.Join(", ", await AllAsync(query.Select(item => item.Event)));

    private protected ValueTask<JournalClient> JournalAsync(string id)
        => HostParts.Of(Sys).Journals.DataOf(JournalPlugins.Replicated.Journal).WriterAsync(id);

    private protected PluginClient Client(JournalPlugins plugins) => new(Sys, plugins, CancellationToken.None);

    private async Task StopAsync()
    {
        using (_host)
            await (_host?.StopAsync() ?? Task.CompletedTask);
    }

    /// <summary>Tags an event with its last digit.</summary>
    public sealed class Tagger : IWriteEventAdapter
    {
        public string Manifest(object evt) => "";

        public object ToJournal(object evt) => new Tagged(evt, [$"{evt}"[^1..]]);
    }
}
