using System.Runtime.InteropServices;

namespace Actors.Hosting.Http.Platform;

/// <summary>Counts the file descriptors of this process. Files, connections and loaded assemblies use them.</summary>
internal static partial class FileDescriptors
{
    /// <summary>The least that a node needs for its assemblies, a small store and a few connections.</summary>
    public const int Least = 350;

    /// <summary>False on Windows, where a process may have millions of handles.</summary>
    public static bool AreLimited => OperatingSystem.IsLinux() || OperatingSystem.IsMacOS();

    private static int OpenFiles => OperatingSystem.IsLinux() ? 7 : 8;      // RLIMIT_NOFILE

    /// <summary>How many file descriptors this process may have. The runtime has raised the soft limit as far as it can.</summary>
    public static int Limit() => AreLimited && GetLimits(OpenFiles, out var limits) == 0 ? int.CreateSaturating(limits.Soft) : int.MaxValue;

    /// <summary>Only where descriptors <see cref="AreLimited"/>.</summary>
    public static int InUse() => Directory.GetFileSystemEntries(OperatingSystem.IsLinux() ? "/proc/self/fd" : "/dev/fd").Length;

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimits(int resource, out Limits limits);

    [StructLayout(LayoutKind.Sequential)]
    private struct Limits
    {
        public ulong Soft;
        public ulong Hard;
    }
}
