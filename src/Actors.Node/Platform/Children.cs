using System.Runtime.InteropServices;

namespace Actors.Node.Platform;

/// <summary>What the runtime needs in a process that supervises others.</summary>
internal static partial class Children
{
    public static void Prepare()
    {
        if (OperatingSystem.IsMacOS())
            new Thread(TakePauses) { IsBackground = true, Name = "pauses" }.Start();
    }

    // macOS reports a paused child to the runtime's wait for ended ones. Until the report is taken, the runtime handles no signal
    // and starts no process: https://github.com/dotnet/runtime/pull/133930
    private static void TakePauses()
    {
        const int All = 0;          // P_ALL
        const int AtOnce = 1;       // WNOHANG
        const int Stopped = 8;      // WSTOPPED
        Span<long> info = stackalloc long[16];
        while (true)
        {
            _ = Wait(All, 0, info, Stopped | AtOnce);
            Thread.Sleep(200);
        }
    }

    [LibraryImport("libc", EntryPoint = "waitid")]
    private static partial int Wait(int kind, int id, Span<long> info, int options);
}
