namespace Actors.Cluster.Tests.Soak;

/// <summary>The wall clock of one process, which libfaketime reads from a file. Monotonic clocks and other processes keep their time.</summary>
internal sealed class WallClock(string file)
{
    public static string? Library { get; } = Directory.GetDirectories("/usr/lib").Select(folder => Path.Combine(folder, "faketime", "libfaketimeMT.so.1")).FirstOrDefault(File.Exists);

    /// <summary>The beginning of a command line that uses this clock.</summary>
    public IEnumerable<string> Launcher =>
        ["env", $"LD_PRELOAD={Library}", $"FAKETIME_TIMESTAMP_FILE={file}", "FAKETIME_CACHE_DURATION=1", "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "NO_FAKE_STAT=1"];

    /// <summary>Removes the shared memory that the library leaves behind in a killed process.</summary>
    public static void CleanUpAfter(int pid)
    {
        File.Delete($"/dev/shm/faketime_shm_{pid}");
        File.Delete($"/dev/shm/sem.faketime_sem_{pid}");
    }

    /// <summary>The clock jumps within two seconds.</summary>
    public void Set(int secondsAhead)
    {
        File.WriteAllText(file + ".next", $"{secondsAhead:+0;-0}\n");
        File.Move(file + ".next", file, overwrite: true);
    }
}
