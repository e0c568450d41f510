using System.Diagnostics;
using System.Globalization;
using Actors.HttpCache;
using Actors.Node.Commands;
using Spectre.Console;
using Spectre.Console.Rendering;
using static Actors.Storage.Sizes;

namespace Actors.Node.Edge;

/// <summary>What a person at the terminal sees of a running edge.</summary>
internal sealed class EdgeFigures
{
    private const int Slowest = 5;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly List<(long Time, HttpCacheOriginResponse Response)> _slowest = [];

    /// <summary>Remembers the slowest responses of the last minute.</summary>
    public void Add(HttpCacheOriginResponse response)
    {
        lock (_gate)
        {
            RemoveOld();
            if (_slowest.Count == Slowest && response.Duration <= _slowest[^1].Response.Duration)
                return;
            _slowest.Add((Stopwatch.GetTimestamp(), response));
            _slowest.Sort((a, b) => b.Response.Duration.CompareTo(a.Response.Duration));
            if (_slowest.Count > Slowest)
                _slowest.RemoveAt(Slowest);
        }
    }

    /// <summary>Shows the figures until the edge stops.</summary>
    public async Task ShowAsync(IAnsiConsole screen, HttpCacheStatistics statistics, CancellationToken stop)
    {
        await screen.Live(Table(statistics, 0)).StartAsync(async live =>
        {
            var before = Answers(statistics);
            var clock = Stopwatch.StartNew();
            while (!stop.IsCancellationRequested)
            {
                await Task.Delay(Interval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                var answers = Answers(statistics);
                live.UpdateTarget(Table(statistics, (answers - before) / clock.Elapsed.TotalSeconds));
                before = answers;
                clock.Restart();
            }
        });
    }

    private static long Answers(HttpCacheStatistics statistics) => Enum.GetValues<HttpCacheResult>().Sum(statistics.Answers);

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private void RemoveOld() => _slowest.RemoveAll(response => Stopwatch.GetElapsedTime(response.Time) > Window);

    private IRenderable Table(HttpCacheStatistics statistics, double perSecond)
    {
        var hits = statistics.Answers(HttpCacheResult.Hit) + statistics.Answers(HttpCacheResult.Collapsed);
        var all = Answers(statistics);
        var figures = new Grid().AddColumn().AddColumn().AddColumn().AddColumn();
        figures.AddRow("requests/s", Text($"{perSecond:n0}"), "hits", Text($"{hits:n0} ({(all == 0 ? 0 : 100.0 * hits / all):f1} %)"));
        figures.AddRow("to clients", Size(statistics.BytesSent), "misses", Text($"{all - hits:n0}"));
        figures.AddRow("from the origin", Size(statistics.BytesReceived), "memory", Text($"{Size(statistics.MemoryBytes)}, {statistics.MemoryObjects:n0} URLs"));
        if (statistics.DiskObjects > 0)
            figures.AddRow("", "", "disk", Text($"{Size(statistics.DiskBytes)}, {statistics.DiskObjects:n0} URLs"));
        var slow = new Grid().AddColumn(new GridColumn().RightAligned()).AddColumn().AddColumn().AddColumn();
        lock (_gate)
        {
            RemoveOld();
            foreach (var (_, response) in _slowest)
            {
                slow.AddRow(
                    new Text(Text($"{response.Duration.TotalMilliseconds:n0} ms")), new Text(Text($"{response.Status}")),
                    new Text(Terminal.Visible(response.Method)), new Text(Terminal.Visible(response.Url)) { Overflow = Overflow.Ellipsis });
            }

            return _slowest.Count == 0 ? figures : new Rows(figures, new Text("Slowest origin responses of the last minute:"), slow);
        }
    }
}
