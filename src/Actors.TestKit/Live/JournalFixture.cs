using System.Collections.Concurrent;
using Actors.Hosting;
using Actors.Persistence;
using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.TestKit;

/// <summary>Runs persistent actors on the real journal, in real time. It opens no port, and its store is in memory.</summary>
/// <example>
/// <code>
/// await using var fixture = await JournalFixture.StartAsync();
/// var cart = fixture.ActorOf(Props.Create(() => new Cart("7")));
/// cart = await fixture.RestartActorAsync(cart);
/// </code>
/// </example>
public sealed class JournalFixture : IAsyncDisposable
{
    private readonly NodeStore _store = new TestStore().Store;
    private readonly ConcurrentDictionary<IActorRef, Props> _actors = [];
    private readonly Action<IServiceCollection> _addServices;
    private IHost? _host;

    private JournalFixture(
        Action<AkkaConfigurationBuilder>? akka, Action<ReplicationOptions>? options, Action<IServiceCollection>? services)
    {
        _addServices = all =>
        {
            all.AddSingleton<IHostLifetime, NoSignals>().AddReplication().AddAkka("test", builder =>
            {
                builder.AddHocon($"akka.loglevel = WARNING\n{NoTransport.Hocon}", HoconAddMode.Prepend)
                    .WithPlan(NodePlan.Empty.On(new NodePlatform { OpenStore = _ => _store }))
                    .WithDevelopmentNode(options ?? (_ => { }))
                    .WithReplicatedPersistence();
                akka?.Invoke(builder);
            });
            services?.Invoke(all);
        };
    }

    /// <summary>The services of the running host, such as <see cref="ActorRegistry"/> and <see cref="IRequiredGroup{TKey}"/>.</summary>
    public IServiceProvider Services => _host?.Services ?? throw new ObjectDisposedException(nameof(JournalFixture));

    /// <summary>The running actor system.</summary>
    public ActorSystem System => Services.GetRequiredService<ActorSystem>();

    /// <summary>Starts a single node with an empty journal, and waits until the journal answers.</summary>
    /// <param name="akka">Adds serializers, event adapters, shard regions or projections. The builder has its node and journal.</param>
    /// <param name="options">Adds groups and keyspaces.</param>
    /// <param name="services">Adds the services that actors and projections ask for.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public static async Task<JournalFixture> StartAsync(
        Action<AkkaConfigurationBuilder>? akka = null,
        Action<ReplicationOptions>? options = null,
        Action<IServiceCollection>? services = null,
        CancellationToken cancellation = default)
    {
        var fixture = new JournalFixture(akka, options, services);
        await fixture.RestartSystemAsync(cancellation).ConfigureAwait(false);
        return fixture;
    }

    /// <summary>Starts an actor that <see cref="RestartActorAsync"/> can restart.</summary>
    public IActorRef ActorOf(Props props)
    {
        var actor = System.ActorOf(props);
        _actors[actor] = props;
        return actor;
    }

    /// <summary>Stops an actor, and returns a new one with the same <see cref="Props"/>, which recovers from the journal.</summary>
    /// <exception cref="ArgumentException">The actor is not from <see cref="ActorOf"/>, or was replaced by a restart.</exception>
    public async Task<IActorRef> RestartActorAsync(IActorRef actor, CancellationToken cancellation = default)
    {
        if (!_actors.TryRemove(actor, out var props))
            throw new ArgumentException($"{actor.Path} is not a current actor of the fixture: start one with its ActorOf", nameof(actor));
        System.Stop(actor);
        await actor.WatchAsync(cancellation).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        return ActorOf(props);
    }

    /// <summary>Stops the host, and starts a new one on the same store. All actors and services from before are gone.</summary>
    public async Task RestartSystemAsync(CancellationToken cancellation = default)
    {
        await DisposeAsync().ConfigureAwait(false);
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = Environments.Development });
        _addServices(builder.Services);
        _host = builder.Build();
        try
        {
            await _host.StartAsync(cancellation).ConfigureAwait(false);
            await EventsAsync(nameof(JournalFixture), cancellation).ConfigureAwait(false);      // waits for the election
        }
        catch
        {
            // A host that could not create its services also fails to stop, which would hide the reason.
            await DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    /// <summary>The stored events of one persistence id, as a recovery without a snapshot gets them.</summary>
    public async Task<IReadOnlyList<object>> EventsAsync(string persistenceId, CancellationToken cancellation = default) =>
        await PersistenceQuery.Get(System).ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier)
            .CurrentEventsByPersistenceId(persistenceId, 1, long.MaxValue)
            .Select(envelope => envelope.Event)
            .RunWith(Sink.Seq<object>(), System.Materializer())
            .WaitAsync(cancellation).ConfigureAwait(false);

    /// <summary>Stops the host.</summary>
    public async ValueTask DisposeAsync()
    {
        _actors.Clear();
        using var host = Interlocked.Exchange(ref _host, null);
        if (host is not null)
            await host.StopAsync().ConfigureAwait(false);
    }

    /// <summary>Leaves Ctrl+C to the test runner.</summary>
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
