using System.ComponentModel;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Actors.Cluster.Tests;

/// <summary>A signal of Linux, by its number.</summary>
internal enum Signal
{
    HangUp = 1,
    Interrupt = 2,
    Kill = 9,
    Terminate = 15,
    Continue = 18,
    Stop = 19,
}

/// <summary>The calls into the system that .NET has no name for.</summary>
internal static partial class Linux
{
    public static void Send(int pid, Signal signal)
    {
        Needs.Linux("to send signals");
        if (Kill(pid, (int)signal) < 0)
            throw new Win32Exception(Marshal.GetLastPInvokeError());
    }

    /// <summary>The processes that a process has started.</summary>
    public static int[] ChildrenOf(int pid) =>
        [.. Directory.GetDirectories($"/proc/{pid}/task").SelectMany(ChildrenOfThread)
            .Select(child => int.Parse(child, CultureInfo.InvariantCulture))];

    private static string[] ChildrenOfThread(string folder)
    {
        try
        {
            return File.ReadAllText(Path.Combine(folder, "children")).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        }
        catch (IOException) when (!Directory.Exists(folder))
        {
            return [];      // the thread has ended, and another one has its children now
        }
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int Kill(int pid, int signal);
}
