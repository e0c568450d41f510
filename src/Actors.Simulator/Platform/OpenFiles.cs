namespace Actors.Simulator;

/// <summary>The guards keep .NET from writing a file. So native code has opened each one that this process can write.</summary>
internal static class OpenFiles
{
    private const string Flags = "flags:";

    /// <summary>O_WRONLY and O_RDWR.</summary>
    private const int WriteAccess = 3;

    /// <summary>The paths of the files that are open for writing, without deleted ones.</summary>
    public static List<string> Writable() =>
        [.. Directory.GetFiles("/proc/self/fd").Select(WritablePathOf).OfType<string>().Distinct().Order(StringComparer.Ordinal)];

    private static string? WritablePathOf(string link)
    {
        try
        {
            var path = new FileInfo(link).LinkTarget;
            if (!File.Exists(path) || path.StartsWith("/dev/", StringComparison.Ordinal))
                return null;
            var details = File.ReadAllLines($"/proc/self/fdinfo/{Path.GetFileName(link)}");
            var flags = details.First(line => line.StartsWith(Flags, StringComparison.Ordinal))[Flags.Length..].Trim();
            return (Convert.ToInt32(flags, fromBase: 8) & WriteAccess) == 0 ? null : path;
        }
        catch (IOException)
        {
            return null;        // it is closed by now
        }
    }
}
