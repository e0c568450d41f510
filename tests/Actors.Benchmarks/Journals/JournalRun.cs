using System.Text.Json;
using Actors.Benchmarks.Systems;
using Microsoft.Data.Sqlite;

namespace Actors.Benchmarks.Journals;

/// <summary>Runs the same application on each journal, and prints the table.</summary>
internal static class JournalRun
{
    public static async Task RunAsync(IReadOnlyList<string> journals, JournalOrder order, Report report, CancellationToken cancellation)
    {
        if (journals.Except(["actors", "backup", "postgresql", "sqlite"]).FirstOrDefault() is { } unknown)
            throw new BenchmarkException($"--against: '{unknown}' is not a journal: write backup, postgresql or sqlite");

        UseRuntimeOfNodes();
        var results = new Dictionary<string, JournalResult>();
        foreach (var journal in journals)
        {
            var here = order with { Folder = Directory.CreateDirectory(Path.Combine(report.DataFolder, journal)).FullName, Ports = Site.FreePorts(3) };
            results[journal] = await (journal switch
            {
                "postgresql" => OnPostgresAsync<JournalResult>(here, report, cancellation),
                "sqlite" => OnSqliteAsync(here, report, cancellation),
                _ => OnReplicasAsync<JournalResult>(here with { Primary = journal == "backup" ? 2 : 1 }, cancellation),
            });
            Report.Progress($"{journal}: {JsonSerializer.Serialize(results[journal])}");
        }

        Report.Table(
            "Persistent actors with events of 100 bytes",
            ["journal", "synced copies", .. JournalApplication.Writers.Select(count => $"events/s by {count:n0}"), $"recovery of {JournalApplication.History:n0} events", $"start of {order.Entities:n0} entities"],
            results.Select(IReadOnlyList<string> (row) =>
                [row.Key, row.Key is "actors" or "backup" ? "3" : "1", .. row.Value.EventsPerSecond.Select(rate => $"{rate:n0}"), $"{row.Value.RecoveryMs:n0} ms", $"{row.Value.StartSeconds:f1} s"]));
        Report.Table(
            "1,000 actors",
            ["journal", "CPU for an event", "events/s with tags and deletions", "recovery of a mixed event"],
            results.Select(IReadOnlyList<string> (row) =>
            [
                row.Key,
                $"{row.Value.CpuMicroseconds:f0} µs",
                $"{row.Value.TidyEventsPerSecond:n0}",
                $"{row.Value.MixedRecoveryMicroseconds:f1} µs",
            ]));
        report.Close(results);
    }

    public static void UseRuntimeOfNodes()
    {
        // The applications of all journals inherit these settings of the node program. With profiles, the runtime still compiles after the warm-up.
        Environment.SetEnvironmentVariable("DOTNET_TieredPGO", "0");
        Environment.SetEnvironmentVariable("DOTNET_GCgen0size", "4000000");
    }

    private static Task<T> MeasureAsync<T>(JournalOrder order, CancellationToken cancellation)
        => ChildProgram.RunAsync<JournalOrder, T>(Machine.Loopback, order.Command, order, cancellation);

    public static async Task<T> OnReplicasAsync<T>(JournalOrder order, CancellationToken cancellation)
    {
        using ServerProcess second = Replica(2), third = Replica(3);
        second.Start();
        third.Start();
        return await MeasureAsync<T>(order, cancellation);

        ServerProcess Replica(int node) => new($"n{node}", [.. ChildProgram.CommandLine, order.Command, JsonSerializer.Serialize(order with { Node = node })]);
    }

    private static async Task<JournalResult> OnSqliteAsync(JournalOrder order, Report report, CancellationToken cancellation)
    {
        // With its write-ahead log, SQLite syncs once for a commit.
        using var database = new SqliteConnection($"Data Source={order.Folder}/journal.db");
        await database.OpenAsync(cancellation);
        using (var command = new SqliteCommand("PRAGMA journal_mode = WAL", database))
            await command.ExecuteNonQueryAsync(cancellation);
        report.Measured($"SQLite {database.ServerVersion}");
        return await MeasureAsync<JournalResult>(order with { Provider = "SQLite.MS", Connection = database.ConnectionString }, cancellation);
    }

    public static async Task<T> OnPostgresAsync<T>(JournalOrder order, Report report, CancellationToken cancellation)
    {
        using var server = new PostgresServer(order.Folder, Machine.Loopback.Address, order.Ports[1], connections: 200);
        report.Measured(server.Version);
        await server.ReadyAsync(cancellation);
        return await MeasureAsync<T>(order with { Provider = "PostgreSQL.15", Connection = server.Connection }, cancellation);
    }
}
