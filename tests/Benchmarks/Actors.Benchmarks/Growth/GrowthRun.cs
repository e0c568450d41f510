using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Growth;

/// <summary>Measures the same operations on stores of several sizes, and prints one table for keys and one for persistence ids.</summary>
internal static class GrowthRun
{
    /// <param name="orders">The sizes, in ascending order for each kind.</param>
    /// <param name="report">Gets the tables.</param>
    /// <param name="cancellation">Ends the run.</param>
    public static async Task RunAsync(IReadOnlyList<GrowthOrder> orders, Report report, CancellationToken cancellation)
    {
        if (orders.FirstOrDefault(order => order.IsJournal && order.Count % 10 != 0) is { } odd)
            throw new BenchmarkException($"--ids: {odd.Count} is no multiple of 10");

        // The setting of the node program. With profiles, the runtime still compiles after the warm-up.
        Environment.SetEnvironmentVariable("DOTNET_TieredPGO", "0");
        var sizes = new List<Size>();
        var folder = Path.Combine(report.DataFolder, "n1");
        foreach (var order in orders)
            sizes.Add(await MeasureAsync(order with { Folder = folder, Port = Site.FreePorts(1)[0] }, cancellation));
        foreach (var kind in sizes.GroupBy(size => size.Order.IsJournal))
            Print(kind.Key ? $"Persistence ids with {GrowingJournal.Events} events each" : "Keys with values of 100 bytes", [.. kind]);
        report.Close(sizes);
    }

    private static async Task<Size> MeasureAsync(GrowthOrder order, CancellationToken cancellation)
    {
        Report.Progress($"writing {order.Count:n0} {(order.IsJournal ? "persistence ids" : "keys")}");
        var filled = await RunAsync(order with { Fills = true });
        var disk = new DirectoryInfo(order.Folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
        ReadFiles(Path.Combine(order.Folder, "store", "db"));
        var measured = await RunAsync(order);
        Directory.Delete(order.Folder, recursive: true);
        return new Size(order, filled, measured, disk);

        Task<GrowthResult> RunAsync(GrowthOrder child) =>
            ChildProgram.RunAsync<GrowthOrder, GrowthResult>(Machine.Loopback, GrowthNode.Command, child, cancellation);
    }

    /// <summary>Brings the files into the page cache, so that the figures do not depend on what the machine has kept.</summary>
    public static void ReadFiles(string folder)
    {
        foreach (var path in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
        {
            try
            {
                using var file = File.OpenRead(path);
                file.CopyTo(Stream.Null, 1 << 20);
            }
            catch (IOException)
            {
                // A running server has deleted or locked the file.
            }
        }
    }

    private static void Print(string title, List<Size> sizes)
    {
        IReadOnlyList<string>[] rows =
        [
            Row("fill", "µs", size => size.Filled.Micros["fill"]),
            .. sizes[0].Measured.Micros.Keys.Select(name => Row(name, "µs", size => size.Measured.Micros[name])),
            Row("start", "s", size => size.Measured.StartSeconds),
            Row("memory when empty", "MiB", size => size.Filled.StartBytes >> 20),
            Row("most memory", "MiB", size => Math.Max(size.Filled.PeakBytes, size.Measured.PeakBytes) >> 20),
            Row("disk", "MiB", size => size.DiskBytes >> 20),
        ];
        var columns = sizes.Select(size => $"{size.Order.Count:n0}");
        Report.Table($"{title}; actors.memory = {sizes[0].Order.MemoryMiB} MiB", ["", "unit", .. columns, "÷ the size before"], rows);

        IReadOnlyList<string> Row(string name, string unit, Func<Size, double> value) =>
        [
            name,
            unit,
            .. sizes.Select(value).Select(number => number < 100 && unit != "MiB" ? $"{number:f1}" : $"{number:n0}"),
            string.Join(", ", sizes.Zip(sizes.Skip(1), (small, large) => $"{value(large) / value(small):f2}")),
        ];
    }

    private sealed record Size(GrowthOrder Order, GrowthResult Filled, GrowthResult Measured, long DiskBytes);
}
