using System.Globalization;

namespace Actors.Hosting.Http;

/// <summary>Counts the file descriptors of this process. Files, connections and loaded assemblies use them.</summary>
internal static class FileDescriptors
{
    /// <summary>The least that a node needs for its assemblies, a small store and a few connections.</summary>
    public const int Least = 350;

    private const string LimitName = "Max open files";

    /// <summary>How many file descriptors this process may have. The runtime has raised the soft limit to the hard limit.</summary>
    public static int Limit() =>
        int.TryParse(File.ReadLines("/proc/self/limits").First(line => line.StartsWith(LimitName, StringComparison.Ordinal))[LimitName.Length..].TrimStart().Split(' ')[0], CultureInfo.InvariantCulture, out var limit)
            ? limit
            : int.MaxValue;

    public static int InUse() => Directory.GetFileSystemEntries("/proc/self/fd").Length;
}
