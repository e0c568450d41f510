using System.Data.Common;
using Actors.Application.Tests.Durable;
using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Source = Actors.Persistence.Projections.Source;

namespace Actors.Application.Tests.Upgrading;

/// <summary>Each reader must find a history in old types equal to its twin, which was written in the newest type.</summary>
[Gate]
public sealed class UpgradeOracleTests : NotebookTest
{
    private const int Pairs = 8;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actors-upgrade-");

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Theory, Seeds(2)]
    public async Task An_upgraded_history_equals_the_same_history_in_the_new_type(int seed)
    {
        var random = new Random(seed);
        await StartAsync<NewBar>(Shuffled(random));
        var live = await Task.WhenAll(Enumerable.Range(0, Pairs).Select(pair => WriteTwinsAsync(pair, new Random(random.Next()))));

        await StartAsync<OrdinaryBar>(Shuffled(random));
        await RequireStatesAsync(live);

        // The further upgrade outdates all snapshots.
        await StartAsync<NewBar>(app =>
        {
            Shuffled(random)(app.Upgrade<TabV1, Tab>(old => Tab.Of(old.Euros)));
            app.AddProjection<Handler>("handler", Source.Tag(Order.Tag)).AddProjection<Database>("database").AddProjection<Sums>("sums");
            var file = $"Data Source={_folder.FullName}/model.db;Pooling=false";
            app.Services.Add(ServiceDescriptor.Singleton(_ => SqliteFactory.Instance.CreateDataSource(file)));
        });
        await RequireStatesAsync(live);

        // WaitForProjectionAsync needs the group of the projections, which this start creates.
        await Eventually.TrueAsync("the projections have begun", () => !Knobs.Seen.IsEmpty);
        for (var pair = 0; pair < Pairs; pair++)
        {
            var expected = await ReadAsync($"new{pair}");
            Assert.Equal(expected, await ReadAsync($"old{pair}"));
            Assert.Contains($"sums {live[pair].Cents}", expected);
        }
    }

    private static Action<ActorsBuilder> Shuffled(Random random)
    {
        Action<ActorsBuilder>[] upgrades = [.. BarUpgrades.Each];
        random.Shuffle(upgrades);
        return app => Array.ForEach(upgrades, upgrade => upgrade(app));
    }

    private async Task<Tab> WriteTwinsAsync(int pair, Random random)
    {
        var tab = new Tab();
        for (var left = random.Next(1, 12); left > 0; left--)
        {
            var order = new Order(Verb.Record, Euros: random.Next(-99, 100), Times: random.Next(1, 30), Version: random.Next(1, 4));
            tab = await Book($"new{pair}").Ask(order with { Version = 3 });
            Assert.Equal(tab, await Book($"old{pair}").Ask(order));
        }

        return tab;
    }

    private async Task RequireStatesAsync(Tab[] live) =>
        Assert.Equal(live, await Task.WhenAll(Enumerable.Range(0, Pairs).Select(pair => Book($"old{pair}").Ask(Order.Look))));

    /// <summary>What the queries and the three kinds of projection have of an entity.</summary>
    private async Task<List<string>> ReadAsync(string id)
    {
        var persistenceId = $"book-{id}";
        await Task.WhenAll(((string[])["handler", "database", "sums"]).Select(name => Book(id).WaitForProjectionAsync(name)));
        var queries = App.System.ReadJournalFor<ReplicatedReadJournal>(ReplicatedReadJournal.Identifier);
        var queried = await queries.CurrentEventsByPersistenceId(persistenceId, 0, long.MaxValue)
            .Concat(queries.CurrentEventsByTag(Order.Tag, Offset.NoOffset())).Concat(queries.CurrentAllEvents(Offset.NoOffset()))
            .RunWith(Sink.Seq<EventEnvelope>(), App.System.Materializer());
        var lines =
            from seen in Knobs.Seen.Cast<Seen>().OrderBy(seen => seen.Reader).Concat(queried.Select(each => new Seen("query", each)))
            where seen.Envelope.PersistenceId == persistenceId
            select $"{seen.Reader} {seen.Envelope.SequenceNr} {(Spent)seen.Envelope.Event} {string.Join(',', seen.Envelope.Tags)}";
        var sum = await App.Get<TypedGroup<Addend, long>>().SubmitAsync(new Addend(persistenceId, Cents: 0));
        return [.. lines.Distinct(), $"sums {sum}"];
    }

    internal sealed record Addend(string Id, long Cents);

    private sealed record Seen(string Reader, EventEnvelope Envelope);

    [KeepsNoPersonalData]
    private sealed class Sums : StateMachine<Addend, long>, IProjection<Addend>
    {
        public Addend? CommandOf(EventEnvelope envelope) => envelope.Event is Spent spent ? new(envelope.PersistenceId, spent.Cents) : null;

        protected override long Apply(Addend command) => Counter(command.Id).Add(command.Cents);
    }

    [KeepsNoPersonalData]
    private sealed class Handler(Knobs knobs) : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            knobs.Seen.Enqueue(new Seen("handler", envelope));
            return Task.CompletedTask;
        }
    }

    [KeepsNoPersonalData]
    private sealed class Database(Knobs knobs, DbDataSource database) : DatabaseProjection(database)
    {
        protected override Task HandleAsync(IReadOnlyList<EventEnvelope> events, DbTransaction transaction, CancellationToken cancellation)
        {
            foreach (var envelope in events)
                knobs.Seen.Enqueue(new Seen("database", envelope));
            return Task.CompletedTask;
        }

        protected override Task ClearAsync(DbTransaction transaction, CancellationToken cancellation) => Task.CompletedTask;
    }
}
