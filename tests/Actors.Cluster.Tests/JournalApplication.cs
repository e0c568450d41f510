using System.Runtime.Serialization;
using Actors.Hosting.Http;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Remote.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Cluster.Tests;

/// <summary>An ASP.NET Core application with persistent actors in two groups. Its API is below a prefix, and needs tokens.</summary>
public sealed class JournalApplication : IAsyncLifetime, IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly Scratch _folder = new();
    private WebApplication _app = null!;

    public string Url => $"{_app.Urls.Single()}/actors";

    /// <summary>The token <c>ops</c>, which may operate.</summary>
    public string Operator { get; private set; } = "";

    /// <summary>A token that may read the journal, and nothing else.</summary>
    public string Reader { get; private set; } = "";

    public async Task InitializeAsync()
    {
        Operator = await NewTokenAsync("ops", "--right", "operate");
        Reader = await NewTokenAsync("reader", "--right", "read", "--group", "persistence");
        var hocon = $$"""
            akka.loglevel = OFF
            actors { cluster = shop, node = n1, data-directory = "{{_folder.File("n1")}}", nodes.n1 = cluster }
            akka.persistence.journal.replicated {
              groups = 2
              event-adapters.tags = "{{typeof(Tagger).AssemblyQualifiedName}}"
              event-adapter-bindings."{{typeof(Added).AssemblyQualifiedName}}" = tags
            }
            """;
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddAkka("shop", akka => akka
            .AddHocon(hocon, HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", 0)
            .WithClustering());
        builder.Services.AddNode(actors => actors.AddGroup<Replication.KeyValue.KeyValueMachine>("prices"));
        builder.Services.AddReplicationApi(api => api.TokensFile = _folder.File("tokens"));
        _app = builder.Build();
        _app.MapReplication("/actors");
        await _app.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>Starts an actor, which stores events and then a snapshot if one is given.</summary>
    /// <returns>How many events it has recovered, or why it could not recover.</returns>
    public Task<string> RunActorAsync(string id, object[] events, object? snapshot = null)
    {
        var result = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        _app.Services.GetRequiredService<ActorSystem>().ActorOf(Props.Create(() => new Writer(id, events, snapshot, result)));
        return result.Task.WaitAsync(Limit);
    }

    /// <summary>Runs a command of <c>actors</c> against this application.</summary>
    internal Task<CommandResult> RunAsync(string token, params string[] arguments)
        => NodeProgram.RunAsync(_folder.Path, [.. arguments, "--at", Url, "--token", token]);

    private async Task<string> NewTokenAsync(params string[] arguments)
        => (await NodeProgram.RunAsync(_folder.Path, ["token", "new", _folder.File("tokens"), .. arguments]).SucceedsAsync()).Output.Trim();

    /// <summary>An event with the tag <c>added</c>.</summary>
    public sealed record Added(string Item, decimal Price = 0);

    /// <summary>An event that can be stored, and never be read.</summary>
    public sealed record Coupon(string Code)
    {
        [OnDeserialized]
        private void Refuse(StreamingContext context) => throw new SerializationException($"coupon {Code} is no longer known");
    }

    public sealed class Tagger : IWriteEventAdapter
    {
        public string Manifest(object evt) => "v2";

        public object ToJournal(object evt) => new Tagged(evt, ["added"]);
    }

    private sealed class Writer : ReceivePersistentActor
    {
        private readonly TaskCompletionSource<string> _result;
        private int _recovered;

        public Writer(string id, object[] events, object? snapshot, TaskCompletionSource<string> result)
        {
            (PersistenceId, _result) = (id, result);
            Recover<RecoveryCompleted>(_ => Self.Tell(events));
            RecoverAny(_ => _recovered++);
            Command<object[]>(all =>
            {
                PersistAll(all, _ => { });
                DeferAsync("", _ =>
                {
                    if (snapshot is null)
                        End();
                    else
                        SaveSnapshot(snapshot);
                });
            });
            Command<SaveSnapshotSuccess>(_ => End());
        }

        public override string PersistenceId { get; }

        protected override void OnRecoveryFailure(Exception reason, object? message = null) => _result.SetResult(reason.Message);

        private void End()
        {
            _result.SetResult($"recovered {_recovered}");
            Context.Stop(Self);
        }
    }
}
