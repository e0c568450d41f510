using System.Runtime.CompilerServices;

namespace Actors.Simulator;

/// <summary>Finalizers run on a thread that no seed controls, and take locks of timers and pools. So they wait for a run's end.</summary>
internal static class Finalizers
{
    private static readonly SemaphoreSlim Paused = new(0);
    private static readonly SemaphoreSlim Resumed = new(0);

    /// <summary>Known after the first pause. The thread does not always have its name.</summary>
    [field: ThreadStatic]
    public static bool IsTheirThread { get; private set; }

    /// <summary>Returns when the finalizers' thread waits, and holds no lock.</summary>
    public static void Pause()
    {
        DropBlocker();
        GC.Collect(generation: 1);
        while (!Paused.Wait(TimeSpan.FromSeconds(1)))
            GC.Collect();
    }

    public static void Resume() => Resumed.Release();

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void DropBlocker() => GC.KeepAlive(new Blocker());

    private sealed class Blocker
    {
        ~Blocker()
        {
            IsTheirThread = true;
            Paused.Release();
            Resumed.Wait();
        }
    }
}
