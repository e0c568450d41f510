using Actors.Clustering;
using Actors.EntityRuntime;
using Actors.Hosting;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.TestKit;
using Actors.Typed;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests.Durable;

/// <summary>A test with one host at a time, whose store outlives it.</summary>
public abstract class NotebookTest : IAsyncLifetime
{
    private protected const string Group = "persistence";

    private readonly TestStore _store = new();
    private DirectoryInfo? _disk;
    private Func<string, EntityRef> _find = null!;
    private Func<IActorRef> _region = null!;

    private protected DiaryApp App { get; private set; } = null!;

    private protected Knobs Knobs { get; set; } = new();

    private protected string Hocon { get; set; } = "";

    /// <summary>The settings of a node with a disk; null for a node in memory.</summary>
    private protected string[]? Node { get; set; }

    private protected IClusterAdmin Admin => App.System.GetClusterAdmin();

    private protected JournalGroups Journal => HostParts.Of(App.System).Journals.DataOf(JournalPlugins.Replicated.Journal).Known!;

    public Task InitializeAsync() => Task.CompletedTask;

    public virtual async Task DisposeAsync()
    {
        await (App?.DisposeAsync() ?? default);
        _disk?.Delete(recursive: true);
    }

    private protected static void AddErrands(ActorsBuilder app) =>
        app.AddEffectHandler<Errands>("books", new() { RetryAfter = TimeSpan.FromMilliseconds(10) });

    private protected static void AddAbsentArchives(ActorsBuilder app) =>
        app.AddEntity<Archive>("archives", new ShardOptions { Role = "nobody" });

    /// <summary>Only the node of a cluster starts without the handlers of its effects.</summary>
    private protected void UseClusterNode()
    {
        _disk = Directory.CreateTempSubdirectory("actors-notebook-");
        Node = DiaryApp.NodeSettings(0, Ports.Free(1), _disk.FullName);
    }

    private protected EntityRef Book(string id = "ann") => _find(id);

    private protected Task StartAsync(Action<ActorsBuilder>? more = null) => StartAsync<Notebook>(more);

    /// <summary>Stops the host before, if there is one.</summary>
    private protected async Task StartAsync<TBook>(Action<ActorsBuilder>? more = null, Action<WebApplication>? routes = null)
        where TBook : class
    {
        await (App?.DisposeAsync() ?? default);
        App = new DiaryApp("Production", Node ?? [], builder =>
        {
            builder.AddActors("diary", all =>
            {
                var hocon = $"akka.actor.ask-timeout = 60 s\nakka.cluster.fast-failover.timeout = 60 s\n{Hocon}";
                all.AddEntity<TBook>("books", shards: 2).ConfigureAkka(akka => akka.AddHocon(hocon, HoconAddMode.Prepend));
                more?.Invoke(all);
                if (Node is null)
                    AddMissingHandlers(all);
            });
            builder.Services.AddSingleton(Knobs).AddScoped(_ => new MemoryStream());
            if (Node is null)
                builder.Services.AddTestNode(_store);
        });
        _find = id => App.Get<Entities<TBook>>()[id];
        _region = () => App.Get<Entities<TBook>>().Region;
        routes?.Invoke(App.Web);
        await App.StartAsync();
    }

    private protected async Task<List<string>> RunAsync(string steps = "", string id = "ann", string? token = null) =>
        (await Book(id).Ask(new Script(steps), token)).Lines;

    /// <summary>Sends one attempt of a call, which nothing repeats.</summary>
    private protected Task<EntityAnswer> AttemptAsync(string steps, RequestId call, bool isRepetition = false)
    {
        var payload = HostParts.Of(App.System).Entities.Messages.Write(new Script(steps));
        var attempt = new EntityRequest { Id = call, Payload = payload, NeedsReceipt = isRepetition };
        return _region().Ask<EntityAnswer>(new ShardingEnvelope("ann", attempt));
    }

    private protected async Task<List<string>> BacklogAsync(BacklogList list)
    {
        var lists = await Task.WhenAll(Journal.Names.Select(group => Admin.ListBacklogAsync(group, list)));
        return [.. lists.SelectMany(items => items).Select(item => item.Text)];
    }

    private protected Task BacklogHasAsync(BacklogList list, int count) =>
        Eventually.TrueAsync($"{list} has {count} items", async () => (await BacklogAsync(list)).Count == count);

    private protected async Task BecomesAsync(string id, params string[] lines)
    {
        await Eventually.TrueAsync($"{id} has {lines.Length} lines", async () => (await RunAsync(id: id)).Count >= lines.Length);
        Assert.Equal(lines, await RunAsync(id: id));
    }

    private protected string IdInOtherGroup(string prefix) => Enumerable.Range(0, 100).Select(number => $"b{number}")
        .First(id => Journal.Count == 1 || Journal.IndexOf(prefix + id) != Journal.IndexOf("book-ann"));

    private static void AddMissingHandlers(ActorsBuilder app)
    {
        foreach (var (name, entity) in app.Durable)
        {
            if (entity.Class.EffectType is { } effect && !app.EffectHandlers.Exists(handler => handler.Name == name))
                app.EffectHandlers.Add((typeof(Unreachable<>).MakeGenericType(effect), name, Settings: null));
        }
    }

    /// <summary>Its effects stay in the backlog.</summary>
    private sealed class Unreachable<TEffect> : IEffectHandler<TEffect>
    {
        public Task HandleAsync(Effect<TEffect> effect, CancellationToken cancellation) => throw new IOException("unreachable");
    }
}
