using System.Text.Json.Nodes;

namespace Actors.Cluster.Tests;

/// <summary>A wall clock that libfaketime reads from a file. Monotonic clocks, and processes without it, keep their time.</summary>
internal sealed class WallClock(string file)
{
    private int _secondsAhead;

    public static string? Library { get; } = Directory.GetDirectories("/usr/lib").Select(folder => Path.Combine(folder, "faketime", "libfaketimeMT.so.1")).FirstOrDefault(File.Exists);

    /// <summary>The beginning of a command line that uses this clock.</summary>
    public IEnumerable<string> Launcher =>
        ["env", $"LD_PRELOAD={Library}", $"FAKETIME_TIMESTAMP_FILE={file}", "FAKETIME_CACHE_DURATION=1", "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "NO_FAKE_STAT=1"];

    /// <summary>The time that the processes with this clock see.</summary>
    public DateTimeOffset Now => DateTimeOffset.UtcNow.AddSeconds(_secondsAhead);

    /// <summary>A clock that shows a time an hour after an archive was made, when nothing in that archive has expired.</summary>
    /// <param name="madeAt">Seconds since 1970.</param>
    public static WallClock SoonAfter(JsonNode? madeAt, string folder)
    {
        Needs.RequireOnLinux(Library is not null, "libfaketime, to set the clock back (Debian: libfaketime)");
        var clock = new WallClock(Path.Combine(folder, "clock"));
        clock.Set((int)(TimeSpan.FromHours(1) - ExpectedJson.AgeOf(madeAt)).TotalSeconds);
        return clock;
    }

    /// <summary>Removes the shared memory that the library leaves behind in a killed process.</summary>
    public static void CleanUpAfter(int pid)
    {
        File.Delete($"/dev/shm/faketime_shm_{pid}");
        File.Delete($"/dev/shm/sem.faketime_sem_{pid}");
    }

    /// <summary>The clock jumps within two seconds.</summary>
    public void Set(int secondsAhead)
    {
        _secondsAhead = secondsAhead;
        File.WriteAllText(file + ".next", $"{secondsAhead:+0;-0}\n");
        File.Move(file + ".next", file, overwrite: true);
    }
}
