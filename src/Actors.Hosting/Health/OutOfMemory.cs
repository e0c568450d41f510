using System.Runtime.ExceptionServices;
using Actors.Storage;

namespace Actors.Hosting;

/// <summary>Notices that the heap of this process has been full.</summary>
/// <remarks>
/// Any thread may get the exception, and most code that catches it continues with a part of its work missing. So the process counts as
/// broken until it ends. A request for one huge array also throws this exception, and does not count while the heap has room.
/// </remarks>
internal static class OutOfMemory
{
    /// <summary>Made early, because there may be no memory for it later.</summary>
    public static readonly string Line = $"this process has run out of memory with a heap of {MemoryBudget.Available >> 20} MiB: "
        + "restart it with more memory, or with a lower actors.memory";

    private static int IsWatched;

    /// <summary>Raised at most once, on the thread that got the exception.</summary>
    public static event Action? Happens;

    public static bool HasHappened { get; private set; }

    public static void Watch()
    {
        if (Line.Length > 0 && Interlocked.Exchange(ref IsWatched, 1) == 0)
            AppDomain.CurrentDomain.FirstChanceException += OnException;
    }

    private static void OnException(object? sender, FirstChanceExceptionEventArgs e)
    {
        if (HasHappened || e.Exception is not OutOfMemoryException || GC.GetTotalMemory(false) < MemoryBudget.Available / 2)
            return;
        HasHappened = true;
        Happens?.Invoke();
    }
}
