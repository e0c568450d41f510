using System.Text.Json;
using Actors.Benchmarks.Systems;
using Microsoft.Data.Sqlite;

namespace Actors.Benchmarks.Journals;

/// <summary>Runs the same application on each journal, and prints the table.</summary>
internal static class JournalRun
{
    public static async Task RunAsync(
        IReadOnlyList<string> journals, int rounds, JournalOrder order, Report report, CancellationToken cancellation)
    {
        if (journals.Except(["actors", "backup", "other-build", "postgresql", "sqlite"]).FirstOrDefault() is { } unknown)
            throw new BenchmarkException($"--against: '{unknown}' is not a journal: write backup, other-build, postgresql or sqlite");

        UseRuntimeOfNodes();
        var results = new List<KeyValuePair<string, JournalResult>>();
        foreach (var journal in Enumerable.Repeat(journals, rounds).SelectMany(round => round))
        {
            var folder = Directory.CreateDirectory(Path.Combine(report.DataFolder, $"{journal}-{results.Count}"));
            var here = order with { Folder = folder.FullName, Ports = Site.FreePorts(3) };
            var result = await (journal switch
            {
                "postgresql" => OnPostgresAsync<JournalResult>(here, report, cancellation),
                "sqlite" => OnSqliteAsync(here, report, cancellation),
                "other-build" => OnReplicasAsync<JournalResult>(
                    ["dotnet", NodeProgram.OfOtherBuild("Actors.Benchmarks")], here with { Primary = 1 }, cancellation),
                _ => OnReplicasAsync<JournalResult>(here with { Primary = journal == "backup" ? 2 : 1 }, cancellation),
            });
            results.Add(new(journal, result));
            Report.Progress($"{journal}: {JsonSerializer.Serialize(result)}");
        }

        Report.Table(
            "Persistent actors with events of 100 bytes",
            ["journal", "synced copies", .. JournalApplication.Writers.Select(count => $"events/s by {count:n0}"), $"recovery of {JournalApplication.History:n0} events", $"start of {order.Entities:n0} entities"],
            results.Select(IReadOnlyList<string> (row) =>
            [
                row.Key, $"{CopiesOf(row.Key)}", .. row.Value.EventsPerSecond.Select(rate => $"{rate:n0}"),
                $"{row.Value.RecoveryMs:n0} ms", $"{row.Value.StartSeconds:f1} s",
            ]));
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
        Report.Table(
            Statistics.RatiosTitle,
            ["pair", .. JournalApplication.Writers.Select(count => $"events/s by {count:n0}"), "with tags and deletions", "recovery time"],
            journals.Skip(1).Select(IReadOnlyList<string> (peer) =>
            [
                $"{journals[0]} ÷ {peer}",
                .. JournalApplication.Writers.Select((_, i) => Ratio(peer, result => result.EventsPerSecond[i])),
                Ratio(peer, result => result.TidyEventsPerSecond), Ratio(peer, result => result.RecoveryMs),
            ]));
        report.Close(results);

        string Ratio(string peer, Func<JournalResult, double> value)
        {
            var values = results.ToLookup(row => row.Key, row => value(row.Value));
            return Statistics.Ratio(values[journals[0]], values[peer]);
        }
    }

    public static void UseRuntimeOfNodes()
    {
        // The applications of all journals inherit these settings of the node program. With profiles, the runtime still compiles after the warm-up.
        Environment.SetEnvironmentVariable("DOTNET_TieredPGO", "0");
        Environment.SetEnvironmentVariable("DOTNET_GCgen0size", "4000000");
    }

    private static int CopiesOf(string journal) => journal switch
    {
        "postgresql" => PostgresServer.SyncedCopies,
        "sqlite" => 1,
        _ => Site.Servers,
    };

    private static Task<T> MeasureAsync<T>(JournalOrder order, CancellationToken cancellation)
        => ChildProgram.RunAsync<JournalOrder, T>(Machine.Loopback, order.Command, order, cancellation);

    public static Task<T> OnReplicasAsync<T>(JournalOrder order, CancellationToken cancellation) =>
        OnReplicasAsync<T>(ChildProgram.CommandLine, order, cancellation);

    private static async Task<T> OnReplicasAsync<T>(string[] program, JournalOrder order, CancellationToken cancellation)
    {
        using ServerProcess second = Replica(2), third = Replica(3);
        second.Start();
        third.Start();
        return await ChildProgram.RunAsync<JournalOrder, T>(Machine.Loopback, program, order.Command, order, cancellation);

        ServerProcess Replica(int node) =>
            new($"n{node}", [.. program, order.Command, JsonSerializer.Serialize(order with { Node = node })]);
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
