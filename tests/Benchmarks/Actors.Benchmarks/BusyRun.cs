using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks;

/// <summary><c>busy</c>: writes while other programs use the processor. There should be few elections and no long pause.</summary>
internal static class BusyRun
{
    private const int ValueBytes = 100;

    public sealed record Options(IReadOnlyList<string> Systems, IReadOnlyList<int> Loops, int Seconds, int Outstanding);

    /// <param name="System">The name in the catalog.</param>
    /// <param name="Loops">How many programs run an endless loop.</param>
    /// <param name="Elections">How many elections there were.</param>
    /// <param name="Result">The result of the writes. The longest write took at least as long as the longest pause.</param>
    private sealed record Row(string System, int Loops, long Elections, DriveResult Result);

    public static async Task RunAsync(Options options, Report report, CancellationToken cancellation)
    {
        var rows = new List<Row>();
        foreach (var loops in options.Loops)
        {
            foreach (var name in options.Systems)
            {
                rows.Add(await MeasureAsync(name, loops, options, report, cancellation));
                Report.Progress($"{name} beside {loops} loops: {rows[^1].Elections} elections, longest write {rows[^1].Result.MaxMs:f0} ms");
            }
        }

        Report.Table(
            $"Writes of {ValueBytes} bytes for {options.Seconds} s beside busy loops, {options.Outstanding} outstanding",
            ["loops", "system", "elections", "longest ms", "p99 ms", "writes/s", "errors"],
            rows.Select(r => new[] { $"{r.Loops}", r.System, $"{r.Elections}", $"{r.Result.MaxMs:f0}", $"{r.Result.P99Ms:f0}", $"{r.Result.PerSecond:n0}", $"{r.Result.Errors}" }));
        report.Close(rows);
    }

    private static async Task<Row> MeasureAsync(string name, int loops, Options options, Report report, CancellationToken cancellation)
    {
        using var system = SystemCatalog.Create<IElectsLeader>(name, Site.Loopback(report.DataFolder));
        report.Measured(system.Version);
        await system.StartAsync(cancellation);
        var before = (await system.WholeAsync(cancellation)).Epoch;
        var target = (await system.TargetsAsync(Operation.Write, cancellation))[0];
        var order = new DriveOrder(target, Operation.Write, options.Outstanding, WarmupSeconds: 5, options.Seconds, ValueBytes, [.. system.Servers.Select(s => s.Pid)]);
        DriveResult result;
        using (new BusyLoops(loops))
            result = await ChildProgram.RunAsync<DriveOrder, DriveResult>(Machine.Loopback, Driver.Command, order, cancellation);
        return new Row(name, loops, (await system.WholeAsync(cancellation)).Epoch - before, result);
    }
}
