using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Actors.Hosting.Http.Platform;

/// <summary>Pauses a process by suspending its threads.</summary>
internal static partial class WindowsPause
{
    private const int QueryRight = 0x40;    // THREAD_QUERY_INFORMATION
    private const int SuspendCount = 35;    // ThreadSuspendCount

    // Windows counts suspensions, but one resume must end the pause.
    public static bool Begin(Process process) => Holds(process) || NtSuspendProcess(process.SafeHandle) == 0;

    public static bool End(Process process) => !Holds(process) || NtResumeProcess(process.SafeHandle) == 0;

    // The garbage collector suspends threads too, but not the first one of a node, which only waits.
    public static bool Holds(Process process)
    {
        using var thread = OpenThread(QueryRight, 0, process.Threads[0].Id);
        return NtQueryInformationThread(thread, SuspendCount, out var count, sizeof(int), 0) == 0 && count > 0;
    }

    [LibraryImport("ntdll")]
    private static partial int NtSuspendProcess(SafeProcessHandle process);

    [LibraryImport("ntdll")]
    private static partial int NtResumeProcess(SafeProcessHandle process);

    [LibraryImport("ntdll")]
    private static partial int NtQueryInformationThread(SafeWaitHandle thread, int kind, out int value, int size, nint written);

    [LibraryImport("kernel32")]
    private static partial SafeWaitHandle OpenThread(int rights, int isInherited, int id);
}
