using System.Data.Common;
using Actors.Persistence.Projections;
using Akka.Persistence.Query;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Actors.Application.Tests;

/// <summary>A database at its limits must neither stall a projection nor make it skip events.</summary>
public sealed class BusyDatabaseTests : ProjectionNode
{
    [Fact, Gate]
    public async Task A_batch_that_always_times_out_gets_smaller()
    {
        await using var database = new BusyDatabase(Folder) { MostEvents = 30 };
        await ProjectAsync(database);

        await WriteAsync("a", 1, 100);

        await SliceAsync(slice => slice.Offset == "100");
        Assert.Equal(Enumerable.Range(1, 100), database.Handled);
    }

    [Fact, Gate]
    public async Task A_refused_connection_is_not_blamed_on_the_event()
    {
        await using var database = new BusyDatabase(Folder);
        await ProjectAsync(database);
        await WriteAsync("a", 1, 1);
        await SliceAsync(slice => slice.Offset == "1");

        database.Refusals = 1;
        await WriteAsync("a", 2, 1);

        await SliceAsync(slice => slice.Offset == "2");
        Assert.Equal([1, 2], database.Handled);
    }

    private async Task ProjectAsync(BusyDatabase database)
    {
        Services = services => services.AddSingleton(database);
        More = akka => akka.WithProjectionPart<Numbers>(Name, Source.All, new() { Retries = 0, OnFailure = OnFailure.Skip });
        await StartAsync();
    }

    private sealed class BusyDatabase(string folder) : DbDataSource
    {
        public override string ConnectionString => $"Data Source={folder}/model.db;Pooling=false";

        public int MostEvents { get; init; } = int.MaxValue;

        public int Refusals { get; set; }

        public List<int> Handled { get; } = [];

        // This provider calls no failure transient.
        protected override DbConnection CreateDbConnection() =>
            Refusals-- > 0 ? throw new SqliteException("database is locked", 5) : new SqliteConnection(ConnectionString);
    }

    private sealed class Numbers(BusyDatabase database) : DatabaseProjection(database)
    {
        private readonly BusyDatabase _database = database;

        protected override Task HandleAsync(IReadOnlyList<EventEnvelope> events, DbTransaction transaction, CancellationToken cancellation)
        {
            if (events.Count > _database.MostEvents)
                throw new NpgsqlException("the command took too long", new TimeoutException());
            _database.Handled.AddRange(events.Select(envelope => (int)envelope.SequenceNr));
            return Task.CompletedTask;
        }

        protected override Task ClearAsync(DbTransaction transaction, CancellationToken cancellation) => Task.CompletedTask;
    }
}
