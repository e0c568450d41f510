using System.Globalization;
using System.Runtime.InteropServices;

namespace Actors.Hosting.Http.Platform;

/// <summary>Pauses a process with SIGSTOP and SIGCONT.</summary>
internal static partial class UnixPause
{
    public static bool Begin(int pid) => Send(pid, OperatingSystem.IsMacOS() ? 17 : 19) == 0;

    public static bool End(int pid) => Send(pid, OperatingSystem.IsMacOS() ? 19 : 18) == 0;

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

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Send(int pid, int signal);

    [LibraryImport("/usr/lib/libproc.dylib", EntryPoint = "proc_pidinfo")]
    private static partial int ReadInfo(int pid, int kind, ulong argument, Span<int> info, int size);
}
