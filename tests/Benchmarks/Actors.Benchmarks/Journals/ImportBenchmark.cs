using System.Diagnostics;
using Actors.Benchmarks.Systems;
using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Import;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Actors.Benchmarks.Journals;

internal sealed record ImportOrder(int Events, int Ids, string Folder = "", string Connection = "");

/// <summary>Moves events from PostgreSQL to three nodes in one process, and measures those nodes without an import too.</summary>
internal sealed class ImportBenchmark(ImportOrder order, CancellationToken cancellation)
{
    public const string Command = "import-application";

    private const int Writers = 1_000;
    private const int Samples = 5;

    private readonly IReadOnlyList<int> _ports = Site.FreePorts(Site.Servers);
    private readonly List<string[]> _rows = [];

    public static async Task RunAsync(ImportOrder order, Report report, CancellationToken cancellation)
    {
        JournalRun.UseRuntimeOfNodes();
        using var server = new PostgresServer(report.DataFolder, Machine.Loopback.Address, Site.FreePorts(1)[0], connections: 200);
        report.Measured(server.Version);
        await server.ReadyAsync(cancellation);
        var here = order with { Folder = report.DataFolder, Connection = server.Connection };
        var rows = await ChildProgram.RunAsync<ImportOrder, List<string[]>>(Machine.Loopback, Command, here, cancellation);
        Report.Table($"An import of {order.Events:n0} events of {order.Ids:n0} ids", ["measurement", "result"], rows);
        report.Close(rows);
    }

    public static Task<List<string[]>> MeasureAsync(ImportOrder order, CancellationToken cancellation) =>
        new ImportBenchmark(order, cancellation).MeasureAsync();

    private static ImportReport ReportOf(ActorSystem[] nodes) =>
        nodes.Select(node => HostParts.Of(node).Imports.Report().Imports[0]).MaxBy(report => report.Runs)!;

    private static Task RecoverAsync(ActorSystem[] nodes) => JournalApplication.PersistAsync(JournalApplication.Start(nodes[0], "new"));

    private async Task<List<string[]>> MeasureAsync()
    {
        await using var database = NpgsqlDataSource.Create(order.Connection);
        await WithNodesAsync("tables", usesSql: true, import: null, RecoverAsync);
        await FillAsync(database);
        await WithNodesAsync("own", usesSql: false, import: null, async nodes =>
        {
            await JournalApplication.RateAsync(nodes[0], "warm", Writers, seconds: 12);
            var rate = await JournalApplication.RateAsync(nodes[0], "own", Writers, seconds: 8);
            Add($"events/s of {Writers:n0} actors, without an import", $"{rate:n0}");
        });
        await WithNodesAsync("import", usesSql: true, (database, new SqlImportOptions { RowsPerSecond = int.MaxValue }), FollowAsync);

        // These leave no new row, so the switch must find them.
        await ExecuteAsync(database, $"UPDATE journal SET deleted = true WHERE ordering BETWEEN 2 AND {Math.Min(order.Ids, 100)}");
        foreach (var name in (string[])["the start with the switch", "the next start"])
        {
            var clock = Stopwatch.StartNew();
            await WithNodesAsync("import", usesSql: true, (database, new SqlImportOptions { Switch = true }), async nodes =>
            {
                await Task.WhenAll(RecoverAsync(nodes), AwaitClusterAsync(nodes));
                Add($"{name}, until the cluster is whole and has stored an event", $"{clock.Elapsed.TotalSeconds:f1} s");
            });
        }

        return _rows;
    }

    private async Task FollowAsync(ActorSystem[] nodes)
    {
        await UntilAsync(() => ReportOf(nodes).Events > 0);
        var (clock, memory) = (Stopwatch.StartNew(), new List<string>());
        for (var part = 1L; part <= Samples; part++)
        {
            await UntilAsync(() => ReportOf(nodes).Events >= order.Events * part / Samples);
            memory.Add($"{Environment.WorkingSet >> 20} ({GC.GetTotalMemory(forceFullCollection: true) >> 20})");
        }

        Add("events/s of the copy", $"{order.Events / clock.Elapsed.TotalSeconds:n0}");
        Add("MiB of the three nodes after each fifth, and their live objects", string.Join(", ", memory));
        clock.Restart();
        await UntilAsync(() => ReportOf(nodes).State == ImportStates.Ready);
        await UntilAsync(async () => (await StateAsync()).Compared >= order.Events);
        Add("the snapshots and the comparison", $"{clock.Elapsed.TotalSeconds:f0} s");

        async Task<ImportState> StateAsync() =>
            await new ImportTarget(
                await HostParts.Of(nodes[0]).Journals.DataOf(PluginSettings.DefaultJournal).Known!.UngatedAsync(0)).StateAsync();
    }

    private async Task FillAsync(NpgsqlDataSource database)
    {
        const string Payload = "substring(sha512(int8send(n)) || sha512(int8send(-n)) for 100)";
        Report.Progress("filling the tables");
        await ExecuteAsync(database, $"""
            INSERT INTO journal (deleted, persistence_id, sequence_number, created, message, manifest, identifier, writer_uuid)
            SELECT false, 'entity-' || n % {order.Ids}, n / {order.Ids} + 1, 638000000000000000 + n, {Payload}, '', 4, md5('writer')
            FROM generate_series(0::bigint, {order.Events - 1}) n;
            INSERT INTO snapshot (persistence_id, sequence_number, created, snapshot, manifest, serializer_id)
            SELECT 'entity-' || n, 1, 638000000000000000, {Payload}, '', 4 FROM generate_series(0::bigint, {order.Ids - 1}) n
            """);
        await ExecuteAsync(database, "VACUUM ANALYZE");
        await ExecuteAsync(database, "CHECKPOINT");
    }

    [System.Diagnostics.CodeAnalysis.SuppressMessage("Security", "CA2100", Justification = "The text has only numbers.")]
    private async Task ExecuteAsync(NpgsqlDataSource database, string text)
    {
        await using var command = database.CreateCommand(text);
        command.CommandTimeout = 0;
        await command.ExecuteNonQueryAsync(cancellation);
    }

    private Task AwaitClusterAsync(ActorSystem[] nodes) => UntilAsync(() =>
        Akka.Cluster.Cluster.Get(nodes[0]).State.Members.Count(member => member.Status is Akka.Cluster.MemberStatus.Up) == nodes.Length);

    private Task UntilAsync(Func<bool> holds) => UntilAsync(() => Task.FromResult(holds()));

    private async Task UntilAsync(Func<Task<bool>> holds)
    {
        while (!await holds())
            await Task.Delay(100, cancellation);
    }

    private void Add(string measurement, string result)
    {
        _rows.Add([measurement, result]);
        Report.Progress($"{measurement}: {result}");
    }

    private async Task WithNodesAsync(
        string folder, bool usesSql, (NpgsqlDataSource Database, SqlImportOptions Options)? import, Func<ActorSystem[], Task> measure)
    {
        IHost[] hosts = [.. _ports.Select((port, index) => HostOf(port, $"n{index + 1}"))];
        await Task.WhenAll(hosts.Select(host => Task.Run(() => host.StartAsync(cancellation))));
        ActorSystem[] nodes = [.. hosts.Select(host => host.Services.GetRequiredService<ActorSystem>())];
        foreach (var node in nodes)
            Akka.Cluster.Cluster.Get(node).Join(Akka.Cluster.Cluster.Get(nodes[0]).SelfAddress);
        await measure(nodes);
        await Task.WhenAll(hosts.Select(host => host.StopAsync(cancellation)));
        Array.ForEach(hosts, host => host.Dispose());

        IHost HostOf(int port, string name)
        {
            var options =
                new ReplicationOptions { Cluster = "bench", Node = name, DataDirectory = Path.Combine(order.Folder, folder, name) };
            foreach (var (index, each) in _ports.Index())
                options.Nodes[$"n{index + 1}"] = $"127.0.0.1:{each}";
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddAkka("bench", akka =>
            {
                akka.WithRemoting("127.0.0.1", port).WithClustering();
                akka.AddHocon("akka { loglevel = OFF, stdout-loglevel = OFF }", HoconAddMode.Prepend);
                if (usesSql)
                    JournalApplication.UseSql(akka, "PostgreSQL.15", order.Connection);
                akka.WithNodePart(options).WithJournalPart(group => group with { MinInView = Site.Servers });
                if (import is var (database, settings))
                    akka.WithFeatures(new ImportFeature(database, settings, NodePlan.Of(akka), akka.Hocon()));
            });
            return builder.Build();
        }
    }
}
