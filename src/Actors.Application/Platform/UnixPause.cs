using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Actors.Hosting.Http.Platform;

/// <summary>Pauses a process with SIGSTOP and SIGCONT.</summary>
[UnsupportedOSPlatform("windows")]
internal static partial class UnixPause
{
    /// <summary>.NET has no name for SIGSTOP.</summary>
    private static readonly PosixSignal Stop = (PosixSignal)(OperatingSystem.IsMacOS() ? 17 : 19);

    public static bool Begin(Process process) => process.Signal(Stop);

    public static bool End(Process process) => process.Signal(PosixSignal.SIGCONT);

    public static bool Holds(int pid) => OperatingSystem.IsMacOS() ? HoldsOnMac(pid) : HoldsOnLinux(pid);

    // The state follows the name of the program, which is in parentheses.
    private static bool HoldsOnLinux(int pid)
    {
        try
        {
            var stat = File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{pid}/stat"));
            return stat[stat.LastIndexOf(')')..].StartsWith(") T", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static bool HoldsOnMac(int pid)
    {
        const int ShortInfo = 13;   // PROC_PIDT_SHORTBSDINFO
        const int Size = 64;        // of proc_bsdshortinfo
        const int Status = 3;       // pbsi_status
        const int Stopped = 4;      // SSTOP
        Span<int> info = stackalloc int[Size / sizeof(int)];
        return ReadInfo(pid, ShortInfo, 0, info, Size) == Size && info[Status] == Stopped;
    }

    [LibraryImport("/usr/lib/libproc.dylib", EntryPoint = "proc_pidinfo")]
    private static partial int ReadInfo(int pid, int kind, ulong argument, Span<int> info, int size);
}
