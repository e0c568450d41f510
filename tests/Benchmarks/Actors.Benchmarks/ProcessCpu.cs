using System.Diagnostics;
using System.Globalization;

namespace Actors.Benchmarks;

/// <summary>What the kernel counts for a process.</summary>
internal static class ProcessCpu
{
    private const double TicksPerSecond = 100; // USER_HZ: the kernel shows 100 to programs whatever its own rate is

    /// <summary>CPU seconds so far, user and system, with those of children it has waited for; resolution 10 ms.</summary>
    /// <remarks>proc(5), /proc/PID/stat: fields 14 to 17; the name in field 2 may hold blanks, so counting begins after it.</remarks>
    /// <exception cref="BenchmarkException">There is no such process.</exception>
    public static double Seconds(int pid)
    {
        var stat = Read(pid, "stat");
        return SumOfTicks(stat[(stat.LastIndexOf(')') + 2)..].Split(' ')[11..15]);
    }

    /// <summary>CPU seconds so far of all programs and the kernel, and those that the machine's own host took away.</summary>
    /// <remarks>proc(5), first line of /proc/stat: cpu user nice system idle iowait irq softirq steal.</remarks>
    public static double MachineSeconds()
    {
        var fields = MachineTicks();
        return SumOfTicks([.. fields[1..4], .. fields[6..9]]);
    }

    /// <summary>The part of <see cref="MachineSeconds"/> that the host took away.</summary>
    public static double StolenSeconds() => SumOfTicks(MachineTicks()[8..9]);

    /// <summary>Resident memory in bytes; /proc/PID/statm, second field.</summary>
    /// <exception cref="BenchmarkException">There is no such process.</exception>
    public static long ResidentBytes(int pid) => long.Parse(Read(pid, "statm").Split(' ')[1], CultureInfo.InvariantCulture) * Environment.SystemPageSize;

    /// <summary>The share of the machine's memory that programs can still get; /proc/meminfo, third line by first.</summary>
    public static double FreeShareOfMemory()
    {
        var sizes = File.ReadLines("/proc/meminfo").Take(3)
            .Select(line => double.Parse(line.Split(' ')[^2], CultureInfo.InvariantCulture)).ToList();
        return sizes[2] / sizes[0];
    }

    /// <summary>The process and all that it started, directly or not.</summary>
    public static IReadOnlyList<int> TreeOf(int pid)
    {
        var children = Process.GetProcesses().ToLookup(ParentOf, process => process.Id);
        return Below(pid);

        int[] Below(int parent) => [parent, .. children[parent].SelectMany(Below)];
    }

    /// <summary>The <see cref="Seconds"/> of a process and all that it started, running or ended.</summary>
    public static double SecondsOfTree(int pid)
    {
        try
        {
            return TreeOf(pid).Sum(Seconds);
        }
        catch (BenchmarkException) when (Directory.Exists($"/proc/{pid}"))
        {
            return SecondsOfTree(pid);      // a child has just ended, and its parent has its time now
        }
    }

    /// <summary>The resident memory of a process and all that it started. A shared page is divided among its processes.</summary>
    public static long ProportionalBytesOfTree(int pid)
    {
        try
        {
            return TreeOf(pid).SelectMany(process => Read(process, "smaps_rollup").Split('\n'))
                .Where(line => line.StartsWith("Pss:", StringComparison.Ordinal))
                .Sum(line => long.Parse(line.Split(' ')[^2], CultureInfo.InvariantCulture) << 10);
        }
        catch (BenchmarkException) when (Directory.Exists($"/proc/{pid}"))
        {
            return ProportionalBytesOfTree(pid);        // a child has just ended
        }
    }

    /// <summary>The fourth field; 0 if the process has just ended.</summary>
    private static int ParentOf(Process process)
    {
        try
        {
            var stat = Read(process.Id, "stat");
            return int.Parse(stat[(stat.LastIndexOf(')') + 2)..].Split(' ')[1], CultureInfo.InvariantCulture);
        }
        catch (BenchmarkException)
        {
            return 0;
        }
    }

    private static string[] MachineTicks() => File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static double SumOfTicks(string[] ticks) => ticks.Sum(t => long.Parse(t, CultureInfo.InvariantCulture)) / TicksPerSecond;

    private static string Read(int pid, string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/{file}");
        }
        catch (IOException)
        {
            throw new BenchmarkException($"process {pid} died while it was measured");
        }
    }
}
