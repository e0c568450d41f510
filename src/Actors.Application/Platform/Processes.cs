using System.ComponentModel;
using System.Diagnostics;

namespace Actors.Hosting.Http.Platform;

/// <summary>Kills and pauses processes of this user. Each method returns false when the process has ended.</summary>
internal static class Processes
{
    /// <summary>The exit code after <see cref="Kill"/>.</summary>
    public static int KilledCode => OperatingSystem.IsWindows() ? -1 : 128 + 9;

    public static bool Kill(int pid) => With(pid, process =>
    {
        process.Kill();
        return true;
    });

    public static bool Pause(int pid) => With(pid, OperatingSystem.IsWindows() ? WindowsPause.Begin : UnixPause.Begin);

    public static bool Resume(int pid) => With(pid, OperatingSystem.IsWindows() ? WindowsPause.End : UnixPause.End);

    public static bool IsPaused(int pid) => OperatingSystem.IsWindows() ? With(pid, WindowsPause.Holds) : UnixPause.Holds(pid);

    /// <summary>Asks something of a process. Its id may belong to another user by now, which also counts as its end.</summary>
    public static bool With(int pid, Func<Process, bool> use)
    {
        try
        {
            using var process = Process.GetProcessById(pid);
            return use(process);
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or Win32Exception)
        {
            return false;
        }
    }
}
