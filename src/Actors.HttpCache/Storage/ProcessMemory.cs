namespace Actors.HttpCache.Storage;

/// <summary>Keeps a process within its idle size plus 1.25 times the memory of its cache.</summary>
/// <remarks>
/// Evicted responses are old garbage, and the runtime lets the heap double before it collects that. So the cache starts the collections.
/// A hard limit for the heap would do so too, but would end the process when something else needs memory.
/// </remarks>
internal sealed class ProcessMemory(long memory) : IDisposable
{
    /// <summary>The runtime switch by which a program lets its cache start collections.</summary>
    public const string Switch = "Actors.HttpCache.LimitsProcess";

    /// <summary>For the code that the runtime compiles under load, its own tables, and the youngest garbage.</summary>
    private const long OfRuntime = 56 << 20;

    /// <summary>A pause lasts as long as it takes to move the new responses, so they are moved in small portions.</summary>
    private const long Portion = 4 << 20;

    /// <summary>Moving the objects of a response takes as long as moving so many bytes.</summary>
    private const long Effort = 4 << 10;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private Timer? _timer;
    private long _grown = Portion;
    private long _heapLimit;
    private long _heap;
    private long _survivors;
    private long _sizeLimit;
    private long _compactedSize;
    private long _allocated;
    private bool _isDisposed;

    /// <summary>What the cache may use. The rest is for the runtime, and for garbage between two collections.</summary>
    public long Capacity { get; } = Math.Max(memory / 2, Math.Min(memory / 8 * 7, memory - OfRuntime - (memory / 32 * 3)));

    /// <summary>A small cache gets more than its share, or the process would do nothing but collect.</summary>
    private long Allowed => Math.Max(memory + (memory / 4), Capacity + OfRuntime + (32 << 20));

    /// <summary>For old garbage, and for gaps.</summary>
    private long Spare => Allowed - Capacity - OfRuntime;

    private long HeapLimit => Math.Max(_heapLimit, _survivors / 8 * 9);

    /// <summary>If a compaction could not bring the process below its limit, the rest of the program needs the memory.</summary>
    private long SizeLimit => _compactedSize > _sizeLimit ? _compactedSize / 4 * 5 : Math.Max(_sizeLimit, _compactedSize + (2 * Portion));

    public static ProcessMemory? IfWanted(long memory) => AppContext.TryGetSwitch(Switch, out var isOn) && isOn ? new(memory) : null;

    public void Grew(long bytes)
    {
        if (Interlocked.Add(ref _grown, bytes + Effort) >= Portion && Interlocked.Exchange(ref _grown, 0) >= Portion)
            Collect();
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _timer?.Dispose();
        }
    }

    private void Collect()
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            if (_timer is null)
                Begin();

            // A blocking collection waits for the one in the background. That slows the fetches down if they outrun it.
            // Compacting puts the new responses into the gaps that evicted ones have left.
            var isBehind = _heap > HeapLimit + (Spare / 8);
            GC.Collect(1, GCCollectionMode.Forced, blocking: isBehind, compacting: true);
            (_heap, _survivors) = (GC.GetTotalMemory(false), Survivors());
            if (Environment.WorkingSet > SizeLimit)
            {
                // Only this closes the gaps between popular responses, and gives their memory back.
                GC.Collect(2, GCCollectionMode.Aggressive, blocking: true, compacting: true);
                _compactedSize = Environment.WorkingSet;
            }
            else if (_heap > HeapLimit)
            {
                GC.Collect(2, GCCollectionMode.Forced, blocking: false);
            }

            _allocated = GC.GetTotalAllocatedBytes();
        }
    }

    /// <summary>Of the last full collection. If the rest of the program needs much memory, more collections would not help.</summary>
    private static long Survivors()
    {
        var (background, blocking) = (GC.GetGCMemoryInfo(GCKind.Background), GC.GetGCMemoryInfo(GCKind.FullBlocking));
        return (background.Index > blocking.Index ? background : blocking).PromotedBytes;
    }

    /// <summary>The process was idle until the first response arrived.</summary>
    private void Begin()
    {
        // A compaction takes more memory before it frees any, so it begins well below the bound.
        _sizeLimit = Environment.WorkingSet + Allowed - (Spare / 4) - (4 * Portion);
        GC.Collect(1);
        _heapLimit = GC.GetTotalMemory(false) + Capacity + (Spare * 2 / 5);

        // Requests that store nothing make garbage too.
        using var flow = ExecutionContext.SuppressFlow();
        _timer = new Timer(_ =>
        {
            if (GC.GetTotalAllocatedBytes() - _allocated > 4 * Portion)
                Collect();
        }, null, Interval, Interval);
    }
}
