using System.Collections.Concurrent;
using System.Data.Common;
using System.Reflection;
using Actors.Persistence.Projections;
using Akka.Persistence.Query;
using Microsoft.Data.SqlClient;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using MySqlConnector;
using Npgsql;

namespace Actors.Application.Tests;

/// <summary>Uses the drivers' own exceptions. Those of MySqlConnector and SqlClient have no public constructor.</summary>
public sealed class TransientFailureTests : ProjectionNode
{
    private const BindingFlags Hidden = BindingFlags.NonPublic | BindingFlags.Instance;

    [Theory]
    [InlineData(PostgresErrorCodes.QueryCanceled, true)]
    [InlineData(PostgresErrorCodes.LockNotAvailable, true)]
    [InlineData(PostgresErrorCodes.DeadlockDetected, true)]
    [InlineData(PostgresErrorCodes.UniqueViolation, false)]
    public void The_time_outs_and_deadlocks_of_PostgreSQL_are_transient(string state, bool expected) => Check(OfPostgres(state), expected);

    [Theory]
    [InlineData(MySqlErrorCode.CommandTimeoutExpired, true)]
    [InlineData(MySqlErrorCode.QueryTimeout, true)]
    [InlineData(MySqlErrorCode.QueryInterrupted, true)]
    [InlineData(MySqlErrorCode.LockWaitTimeout, true)]
    [InlineData(MySqlErrorCode.LockDeadlock, true)]
    [InlineData(MySqlErrorCode.WrongNumberOfColumnsInSelect, false)]    // the number of a time-out in SQL Server
    [InlineData(MySqlErrorCode.DuplicateKeyEntry, false)]
    public void The_time_outs_and_deadlocks_of_MySQL_are_transient(MySqlErrorCode code, bool expected) =>
        Check(Create<MySqlException>(code, "text"), expected);

    [Theory]
    [InlineData(-2, true)]
    [InlineData(1205, true)]
    [InlineData(1222, true)]
    [InlineData(2627, false)]
    public void The_time_outs_and_deadlocks_of_SQL_Server_are_transient(int number, bool expected)
    {
        var errors = Create<SqlErrorCollection>();
        var error = Create<SqlError>(number, (byte)0, (byte)11, "server", "text", "", 0, null);
        typeof(SqlErrorCollection).GetMethod("Add", Hidden)!.Invoke(errors, [error]);
        Check(Create<SqlException>("text", errors, null, Guid.Empty), expected);
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(19, false)]
    public void A_busy_SQLite_is_transient(int code, bool expected) => Check(new SqliteException("text", code), expected);

    [Theory, Gate]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_projection_skips_an_event_only_for_a_failure_that_it_does_not_call_transient(bool hasDatabase)
    {
        await using var sqlite = SqliteFactory.Instance.CreateDataSource($"Data Source={Folder}/model.db;Pooling=false");
        var handler = new Handler();
        var settings = new ProjectionSettings { Retries = 0, BatchSize = 1, OnFailure = OnFailure.Skip };
        Services = services => services.AddSingleton(sqlite).AddSingleton(handler);
        More = akka => _ = hasDatabase
            ? akka.WithProjectionPart<InDatabase>(Name, Source.All, settings)
            : akka.WithProjectionPart<AtLeastOnce>(Name, Source.All, settings);
        handler.Failures[1] = OfPostgres(PostgresErrorCodes.QueryCanceled);
        handler.Failures[2] = OfPostgres(PostgresErrorCodes.DeadlockDetected);
        handler.Failures[3] = new HttpRequestException();
        handler.Failures[4] = new FormatException();
        await StartAsync();

        await WriteAsync("a", 1, 5);

        await SliceAsync(slice => slice.Offset == "5");
        Assert.Equal([1, 3, 5], handler.Handled);
    }

    private static void Check(DbException error, bool expected) => Assert.All<Exception>(
        [error, new InvalidOperationException("of a mapper", error), new AggregateException(new FormatException(), error)],
        failure => Assert.Equal(expected, TransientFailures.Include(failure)));

    private static PostgresException OfPostgres(string state) => new("text", "ERROR", "ERROR", state);

    private static T Create<T>(params object?[] arguments) =>
        (T)Activator.CreateInstance(typeof(T), Hidden, null, arguments, null)!;

    private static bool? OwnJudgement(Exception failure) => failure switch
    {
        HttpRequestException => true,
        PostgresException { SqlState: PostgresErrorCodes.DeadlockDetected } => false,
        _ => null,
    };

    private sealed class Handler
    {
        /// <summary>By sequence number. Each is thrown once.</summary>
        public ConcurrentDictionary<long, Exception> Failures { get; } = [];

        public List<long> Handled { get; } = [];

        public Task HandleAsync(EventEnvelope envelope)
        {
            if (Failures.TryRemove(envelope.SequenceNr, out var failure))
                throw failure;
            Handled.Add(envelope.SequenceNr);
            return Task.CompletedTask;
        }
    }

    private sealed class InDatabase(DbDataSource database, Handler handler) : DatabaseProjection(database)
    {
        protected override Task HandleAsync(IReadOnlyList<EventEnvelope> events, DbTransaction transaction, CancellationToken cancellation)
            => handler.HandleAsync(events.Single());

        protected override Task ClearAsync(DbTransaction transaction, CancellationToken cancellation) => Task.CompletedTask;

        protected override bool IsTransient(Exception failure) => OwnJudgement(failure) ?? base.IsTransient(failure);
    }

    private sealed class AtLeastOnce(Handler handler) : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation) => handler.HandleAsync(envelope);

        protected override bool IsTransient(Exception failure) => OwnJudgement(failure) ?? base.IsTransient(failure);
    }
}
