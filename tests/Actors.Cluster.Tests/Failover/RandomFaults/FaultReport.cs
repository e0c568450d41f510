namespace Actors.Cluster.Tests.Failover.RandomFaults;

/// <summary>Writes a line for each fault to <c>progress.log</c> in a folder, and keeps the logs of the slow ones there.</summary>
internal sealed class FaultReport
{
    private static readonly TimeSpan BoundWithoutStart = TimeSpan.FromSeconds(10);

    private readonly string _folder;
    private readonly ShopCluster _cluster;
    private readonly ITestOutputHelper _output;
    private long[] _logOffsets;
    private int[] _starts;

    public FaultReport(string name, ShopCluster cluster, ITestOutputHelper output)
    {
        _folder = Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, name, $"{DateTime.Now:yyyyMMdd-HHmmss}")).FullName;
        _cluster = cluster;
        _output = output;
        _logOffsets = new long[cluster.Nodes.Length];
        _starts = [.. cluster.Nodes.Select(_ => 1)];
    }

    public int Slow { get; private set; }

    public void Say(string line)
    {
        line = $"{DateTime.Now:HH:mm:ss.fff} {line}";
        File.AppendAllLines(Path.Combine(_folder, "progress.log"), [line]);
        _output.WriteLine(line);
    }

    /// <param name="recovery">The time from the healing until all carts served at all nodes. Null if they did not.</param>
    public void Add(int number, Fault fault, TimeSpan? recovery)
    {
        var bound = BoundWithoutStart + _cluster.StartTime;
        var isInTime = recovery <= bound;
        var result = recovery is { } time ? $"all served after {time.TotalSeconds:f1} s" : "not all served";
        var starts = Array.ConvertAll(_cluster.Nodes, node => node.Starts);
        var load = File.ReadAllText("/proc/loadavg").Split(' ')[0];
        Say($"{(isInTime ? "ok  " : "SLOW")} {number}: {fault}; {result}; bound {bound.TotalSeconds:f1} s; "
            + $"starts {string.Join(' ', starts.Zip(_starts, (now, before) => now - before))}; load {load}");
        if (!isInTime)
        {
            Slow++;
            KeepLogs($"{number}", _logOffsets);
        }

        _starts = starts;
        _logOffsets = Array.ConvertAll(_cluster.Nodes, node => new FileInfo(node.LogFile).Length);
    }

    public void KeepWholeLogs() => KeepLogs("all", new long[_cluster.Nodes.Length]);

    private void KeepLogs(string name, long[] offsets)
    {
        foreach (var (node, offset) in _cluster.Nodes.Zip(offsets).Where(pair => File.Exists(pair.First.LogFile)))
            File.WriteAllBytes(Path.Combine(_folder, $"{name}-{node}.log"), Portable.ReadOpenFile(node.LogFile).AsSpan((int)offset));
    }
}
