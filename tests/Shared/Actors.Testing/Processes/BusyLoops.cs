using System.Diagnostics;

namespace Actors.Testing;

/// <summary>Programs that take the processor, until they are disposed.</summary>
internal sealed class BusyLoops(int count) : IDisposable
{
    private readonly List<Process> _loops = [.. Enumerable.Range(0, count).Select(_ => Start())];

    public void Dispose()
    {
        foreach (var loop in _loops)
        {
            loop.Kill();
            loop.Dispose();
        }
    }

    private static Process Start()
    {
        var start = new ProcessStartInfo("sh", ["-c", "while :; do :; done"]);
        if (OperatingSystem.IsLinux())
            start.KillOnParentExit = true;      // a killed test disposes nothing
        return Process.Start(start)!;
    }
}
