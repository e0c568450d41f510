using Actors.Benchmarks.Journals;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Growth.Visits;

/// <param name="Ids">The sizes, in ascending order.</param>
/// <param name="Warmups">The rounds that do not count.</param>
/// <param name="OnlyReads">True leaves out the visits, and the replacement of a node.</param>
internal sealed record VisitOptions(IReadOnlyList<int> Ids, int Seconds, int Rounds, int Warmups, bool OnlyReads);

/// <summary>Fills both journals at each size, and then lets all of them take turns.</summary>
internal sealed class VisitRun(VisitOptions options, Report report, CancellationToken cancellation) : IDisposable
{
    private const int BytesPerId = 3_500;
    private const int LeastMemoryMiB = 32;

    private static readonly (string Figure, VisitStep Step)[] Reads =
    [
        ("query by tag", VisitStep.QueryTag),
        ("rebuild of a tag in the order of commits", VisitStep.RebuildTag),
        ("rebuild of a tag per id", VisitStep.RebuildTagPerId),
        ("rebuild of all events per id", VisitStep.RebuildAllPerId),
    ];

    private readonly List<(VisitedJournal Journal, Column Column)> _journals = [];

    public async Task RunAsync()
    {
        if (options.Ids.Min() < VisitApplication.InFlight)
            throw new BenchmarkException($"--ids must be at least {VisitApplication.InFlight}, the number of visits at a time");
        JournalRun.UseRuntimeOfNodes();
        foreach (var ids in options.Ids)
        {
            await FillAsync("Actors", ids, order => new VisitedReplicas(order));
            await FillAsync("PostgreSQL", ids, order => new VisitedPostgres(order, report));
        }

        foreach (var tables in _journals.SelectMany(each => each.Journal.Tables))
            GrowthRun.ReadFiles(tables);
        await TakeTurnsAsync(options.Warmups);
        _journals.ForEach(each => each.Column.Figures.Clear());
        await TakeTurnsAsync(options.Rounds);
        foreach (var (journal, column) in _journals)
        {
            column.Add("memory of the application, MiB", journal.ApplicationMemory >> 20);
            column.Add("memory of a server, MiB", journal.ServerMemory >> 20);
            column.Add("tables of one copy, MiB", journal.Tables.Max(BytesOf) >> 20);
            column.Add("with its log, MiB", journal.Folders.Max(BytesOf) >> 20);
        }

        foreach (var (journal, column) in options.OnlyReads ? [] : _journals)
        {
            Report.Progress($"{column}: replacing a node");
            column.Add("replacing a node, s", (await journal.ReplaceAsync(cancellation)).TotalSeconds);
        }

        var columns = _journals.ConvertAll(each => each.Column);
        var sizes = columns.Chunk(2).ToList();
        sizes.ForEach(size => Print(size[0], size[1]));
        foreach (var (small, large) in sizes.Zip(sizes.Skip(1)))
            Print(large[0], small[0]);
        report.Close(columns);
    }

    public void Dispose() => _journals.ForEach(each => each.Journal.Dispose());

    private static long BytesOf(string folder) =>
        new DirectoryInfo(folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);

    private static void Print(Column ours, Column other)
    {
        Report.Table("Visits to persistent actors", ["", $"{ours}", $"{other}", "ratio"], ours.Figures.Select(figure =>
        {
            var (name, values) = figure;
            var others = other.Figures[name];
            return new[] { name, $"{Statistics.Median(values):n0}", $"{Statistics.Median(others):n0}", Statistics.Ratio(values, others) };
        }));
    }

    private Task FillAsync(string name, int ids, Func<JournalOrder, VisitedJournal> create)
    {
        var folder = Site.Loopback(report.DataFolder).NewFolder(name);
        var tenthOfRows = (int)((long)ids * BytesPerId / CloudProfile.DataPerMemory >> 20);
        var journal = create(new JournalOrder(options.Seconds, Warmup: 0, ids, folder)
        {
            Ports = Site.FreePorts(3),
            MemoryMiB = CloudProfile.IsOn ? Math.Max(LeastMemoryMiB, tenthOfRows) : null,
        });
        var column = new Column(name, ids, []);
        _journals.Add((journal, column));
        Report.Progress($"{column}: filling");
        return journal.FillAsync(cancellation);
    }

    private async Task TakeTurnsAsync(int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            foreach (var (journal, column) in _journals)
                await TakeTurnAsync(journal, column);
        }
    }

    private async Task TakeTurnAsync(VisitedJournal journal, Column column)
    {
        if (!options.OnlyReads)
            await VisitAsync(journal, column);
        foreach (var (figure, step) in Reads)
            column.Add($"{figure}, events/s", (await journal.RunAsync(step, cancellation)).PerSecond);
        Report.Progress($"{column}: {string.Join("; ", column.Figures.Select(figure => $"{figure.Key} {figure.Value[^1]:f0}"))}");
    }

    private async Task VisitAsync(VisitedJournal journal, Column column)
    {
        var onBackup = journal is VisitedReplicas ? await journal.RunAsync(VisitStep.VisitOnBackup, cancellation) : null;
        var cpu = journal.CpuSeconds;
        var visits = await journal.RunAsync(VisitStep.Visit, cancellation);
        column.Add("visits/s", visits.PerSecond);
        column.Add("p99, ms", visits.P99Ms);
        column.Add("processor time for a visit, µs", 1e6 * (journal.CpuSeconds - cpu) / visits.Count);
        column.Add("visits/s on a backup's node", (onBackup ?? visits).PerSecond);
        column.Add("p99 on a backup's node, ms", (onBackup ?? visits).P99Ms);
    }

    private sealed record Column(string Journal, int Ids, OrderedDictionary<string, List<double>> Figures)
    {
        public void Add(string figure, double value)
        {
            Figures.TryAdd(figure, []);
            Figures[figure].Add(value);
        }

        public override string ToString() => $"{Journal}, {Ids:n0} ids";
    }
}
