using System.Diagnostics;
using System.Runtime.InteropServices;
using Actors.Hosting.Http.Platform;

namespace Actors.Node.Platform;

/// <summary>Ends this process at once.</summary>
internal static partial class OwnProcess
{
    /// <summary>Returns an action that ends the process as a kill does, also when the heap is full.</summary>
    public static Action PrepareKill()
    {
        // Linux ignores the SIGKILL that process 1 of a container sends to itself.
        if (Environment.ProcessId != 1)
            return Process.GetCurrentProcess().Kill;
        Marshal.Prelink(((Action<int>)Exit).Method);
        return () => Exit(Processes.KilledCode);
    }

    [LibraryImport("libc", EntryPoint = "_exit")]
    private static partial void Exit(int code);
}
