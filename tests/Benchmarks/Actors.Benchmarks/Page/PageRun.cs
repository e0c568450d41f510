using System.Diagnostics;
using System.Diagnostics.Metrics;
using Actors.Benchmarks.Systems;
using Actors.Hosting.Http.Recording;
using Actors.Membership;
using Microsoft.Playwright;

namespace Actors.Benchmarks.Page;

/// <summary><c>page</c>: measures how fast the page of a node appears and draws, and what it costs the node.</summary>
internal static class PageRun
{
    private const int Visits = 7;
    private const int RecordedWrites = 20_000_000;
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(3);

    // A timer that a frame sets runs after this frame is painted.
    private const string NoteFirstPicture = """
        window.firstPicture = new Promise(resolve => new MutationObserver((_, observer) => {
          if (!document.querySelector("#picture .name"))
            return;
          observer.disconnect();
          setTimeout(() => resolve(performance.now()));
        }).observe(document, { childList: true, subtree: true }));
        """;

    private const string CountFrames = """
        async () => {
          const frame = () => new Promise(requestAnimationFrame);
          const start = await frame();
          let [now, frames] = [start, 0];
          for (; now - start < 5000; frames++)
            now = await frame();
          return 1000 * frames / (now - start);
        }
        """;

    private sealed record Figure(string Name, string Unit, double Value);

    public static async Task RunAsync(int seconds, Report report, CancellationToken cancellation)
    {
        var time = TimeSpan.FromSeconds(seconds);
        report.Measured(Tool.Chromium.Version());
        using var cluster = new ActorsCluster(Site.Loopback(report.DataFolder));
        report.Measured(cluster.Version);
        var figures = await RecordingAsync(report.DataFolder, time, cancellation);
        using var playwright = await Playwright.CreateAsync();
        await using var browser = await Chromium.LaunchAsync(playwright);
        await cluster.StartAsync(cancellation);
        await Task.Delay(Settle, cancellation);
        var (url, pid) = (cluster.UrlOf(0), cluster.Servers[0].Pid);

        var visits = new List<double>();
        for (var visit = 0; visit <= Visits; visit++)
            visits.Add(await VisitAsync(browser, url, page => page.EvaluateAsync<double>("firstPicture")));
        figures.Add(new Figure("first picture, first visit after the node's start", "ms", visits[0]));
        figures.Add(new Figure("first picture, median of later visits", "ms", Statistics.Median(visits.Skip(1))));
        figures.Add(new Figure("50 nodes and 1,000 groups", "frames/s", await VisitAsync(browser, url, FramesAsync, "large-cluster.js")));
        var before = await NodeCpuAsync();
        figures.Add(new Figure("idle node with an open page", "% of a core", await VisitAsync(browser, url, _ => NodeCpuAsync())));
        figures.Add(new Figure("idle node before and after that", "% of a core", (before + await NodeCpuAsync()) / 2));

        Report.Table("The page of a node", ["figure", "unit", "value"], figures.Select(figure => new[] { figure.Name, figure.Unit, $"{figure.Value:f2}" }));
        report.Close(figures);

        Task<double> NodeCpuAsync() => PercentOfCoreAsync(() => ProcessCpu.Seconds(pid), time, cancellation);
    }

    /// <summary>Opens the page in a new tab with an empty cache.</summary>
    private static async Task<double> VisitAsync(IBrowser browser, string url, Func<IPage, Task<double>> measure, string? script = null)
    {
        await using var context = await browser.NewContextAsync();
        await context.AddInitScriptAsync(NoteFirstPicture);
        if (script is not null)
            await context.AddInitScriptAsync(scriptPath: Path.Combine(AppContext.BaseDirectory, "Page", script));
        var page = await context.NewPageAsync();
        await Task.Delay(TimeSpan.FromSeconds(1));      // the browser still starts the processes of the new window
        await page.GotoAsync(url);
        return await measure(page);
    }

    private static async Task<double> FramesAsync(IPage page)
    {
        await page.Locator("#picture .name").Nth(49).WaitForAsync();
        await Task.Delay(Settle);
        return await page.EvaluateAsync<double>(CountFrames);
    }

    /// <summary>A node's recording cannot be turned off, and costs less than the node's idle load varies. So a recorder runs alone in this process.</summary>
    private static async Task<List<Figure>> RecordingAsync(string folder, TimeSpan time, CancellationToken cancellation)
    {
        using var meter = new Meter("Actors");
        var commits = meter.CreateHistogram<double>("actors.commit.duration");
        double without;
        await using (new Timer(_ => { }, null, 0, 1000))    // a node's timer and pool threads are awake anyway
            without = await OwnCpuAsync();
        using var recorder = new Recorder(new NodeId("n1"), SampleFile.PathIn(folder), TimeProvider.System);
        var idle = await OwnCpuAsync() - without;
        var clock = Stopwatch.StartNew();
        for (var write = 0; write < RecordedWrites; write++)
            commits.Record(0.002, new KeyValuePair<string, object?>("group", "default"));
        return [new Figure("recording, without writes", "% of a core", idle), new Figure("recording of a write", "ns", clock.Elapsed.TotalNanoseconds / RecordedWrites)];

        Task<double> OwnCpuAsync() => PercentOfCoreAsync(() => Environment.CpuUsage.TotalTime.TotalSeconds, time, cancellation);
    }

    private static async Task<double> PercentOfCoreAsync(Func<double> cpuSeconds, TimeSpan time, CancellationToken cancellation)
    {
        await Task.Delay(Settle, cancellation);
        var before = cpuSeconds();
        await Task.Delay(time, cancellation);
        return 100 * (cpuSeconds() - before) / time.TotalSeconds;
    }
}
