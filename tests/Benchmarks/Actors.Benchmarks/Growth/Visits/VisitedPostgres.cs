using System.Diagnostics;
using Actors.Benchmarks.Journals;
using Actors.Benchmarks.Systems;
using Npgsql;

namespace Actors.Benchmarks.Growth.Visits;

/// <summary>Akka.Persistence.Sql with its own tables and indexes, on one tuned PostgreSQL that syncs each commit.</summary>
internal sealed class VisitedPostgres(JournalOrder order, Report report) : VisitedJournal
{
    /// <summary>For each index of the events, the statements that drop it and build it again.</summary>
    private const string Indexes = """
        select coalesce('alter table ' || indrelid::regclass || ' drop constraint ' || quote_ident(conname),
                        'drop index ' || indexrelid::regclass),
               coalesce('alter table ' || indrelid::regclass || ' add ' || pg_get_constraintdef(c.oid), pg_get_indexdef(indexrelid))
        from pg_index left join pg_constraint c on conindid = indexrelid
        where indrelid = 'journal'::regclass
        """;

    // The buffers equal the default of actors.memory on a machine with 4 GiB or more.
    private readonly PostgresServer _server = new(
        order.Folder, Machine.Loopback.Address, order.Ports[1], connections: 200,
        $"shared_buffers={order.MemoryMiB ?? 1024}MB", "maintenance_work_mem=1GB", "random_page_cost=1.1", "jit=off");

    public override IEnumerable<string> Folders => [order.Folder];

    public override IEnumerable<string> Tables => [Path.Combine(order.Folder, "base")];

    protected override IEnumerable<int> Servers => [_server.Pid];

    public override async Task FillAsync(CancellationToken cancellation)
    {
        report.Measured(_server.Version);
        await _server.ReadyAsync(cancellation);
        var tuned = $"{_server.Connection};Max Auto Prepare=32;No Reset On Close=true";
        await StartAsync(order with { Provider = "PostgreSQL.15", Connection = tuned }, cancellation);

        await using var database = new NpgsqlConnection($"{_server.Connection};Command Timeout=0;Pooling=false");
        await database.OpenAsync(cancellation);
        var indexes = ReadIndexes(database);
        await ExecuteAsync(["begin", "truncate journal", .. indexes.Select(index => index.Drop)]);
        var last = CopyEvents(database, cancellation);
        await ExecuteAsync(
        [
            .. indexes.Select(index => index.Create),
            $"select setval(pg_get_serial_sequence('journal', 'ordering'), {last})",
            "commit",
            "vacuum analyze",
            "checkpoint",
        ]);

        async Task ExecuteAsync(string[] statements)
        {
            foreach (var statement in statements)
            {
                await using var command = new NpgsqlCommand(statement, database);
                await command.ExecuteNonQueryAsync(cancellation);
            }
        }
    }

    public override Task<TimeSpan> ReplaceAsync(CancellationToken cancellation)
    {
        var standby = $"{order.Folder}-standby";
        var start = Stopwatch.GetTimestamp();
        new Tool("pg_basebackup", "postgresql")
            .Run("-h", Machine.Loopback.Address, "-p", $"{order.Ports[1]}", "-U", "bench", "--checkpoint=fast", "-D", standby);
        var elapsed = Stopwatch.GetElapsedTime(start);
        Directory.Delete(standby, recursive: true);
        return Task.FromResult(elapsed);
    }

    public override void Dispose()
    {
        base.Dispose();
        _server.Dispose();
    }

    private static List<(string Drop, string Create)> ReadIndexes(NpgsqlConnection database)
    {
        using var query = new NpgsqlCommand(Indexes, database);
        using var rows = query.ExecuteReader();
        var indexes = new List<(string, string)>();
        while (rows.Read())
            indexes.Add((rows.GetString(0), rows.GetString(1)));
        return indexes;
    }

    /// <returns>The offset of the last event.</returns>
    private long CopyEvents(NpgsqlConnection database, CancellationToken cancellation)
    {
        using var rows = database.BeginBinaryImport("""
            copy journal (ordering, persistence_id, sequence_number, created, deleted, tags, message, manifest, identifier, writer_uuid)
            from stdin (format binary, freeze)
            """);
        var offset = 0L;
        foreach (var next in OrderEvent.History(order.Entities))
        {
            cancellation.ThrowIfCancellationRequested();
            rows.WriteRow(
                ++offset, next.Id, (long)next.Number, next.Time.Ticks, false, $";{next.Tag};", next.Json, "", OrderEvent.Serializer,
                next.Writer);
        }

        rows.Complete();
        return offset;
    }
}
