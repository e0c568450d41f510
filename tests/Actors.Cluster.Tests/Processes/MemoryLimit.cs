using System.Globalization;

namespace Actors.Cluster.Tests;

/// <summary>The memory limit of a container: a control group below that of the test. Needs root, and version 1 of cgroups.</summary>
internal sealed class MemoryLimit : IDisposable
{
    private const string Root = "/sys/fs/cgroup/memory";

    private readonly string _folder;
    private readonly Timer _sampler;

    public MemoryLimit(long bytes)
    {
        Needs.RequireOnLinux(Environment.IsPrivilegedProcess && Directory.Exists(Root), "root and cgroup v1, to limit memory");
        var own = File.ReadLines("/proc/self/cgroup").Select(line => line.Split(':', 3)).Single(parts => parts[1] == "memory")[2];
        _folder = Directory.CreateDirectory($"{Root}{own}/actors-{Guid.NewGuid():N}").FullName;
        File.WriteAllText($"{_folder}/memory.limit_in_bytes", bytes.ToString(CultureInfo.InvariantCulture));
        _sampler = new Timer(_ => Sample(), state: null, dueTime: 0, period: 200);
    }

    public IReadOnlyList<string> Launcher => ["/bin/sh", "-c", """echo $$ >"$0/cgroup.procs" && exec "$@" """, _folder];

    /// <summary>Without the page cache, which always grows to the limit.</summary>
    public long PeakBytes { get; private set; }

    /// <summary>Its processes must have ended.</summary>
    public void Dispose()
    {
        _sampler.DisposeAsync().AsTask().Wait();
        Directory.Delete(_folder);
    }

    private void Sample()
    {
        var rss = File.ReadLines($"{_folder}/memory.stat").Select(line => line.Split(' ')).First(parts => parts[0] == "rss")[1];
        PeakBytes = Math.Max(PeakBytes, long.Parse(rss, CultureInfo.InvariantCulture));
    }
}
