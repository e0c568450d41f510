using Actors.Storage;
using Akka.Event;

namespace Actors;

/// <summary>Says how many entities fit into the heap. One thread uses it at a time.</summary>
/// <remarks>Only a full collection shows what lives. Between two of them, each entity is taken to need the same share of that.</remarks>
internal sealed class HeapWatch(ILoggingAdapter log)
{
    /// <summary>The collector needs room beside the live objects, and the store has its memory outside the heap.</summary>
    private static readonly long MaxLiveBytes = MemoryBudget.Available / 3;

    private int _collections = GC.CollectionCount(GC.MaxGeneration);
    private long _seenIndex;
    private int _capacity = int.MaxValue;
    private int _measuredEntities;
    private bool _hasLogged;

    /// <summary>While the heap is small, most of it may belong to other things, so it tells nothing about entities.</summary>
    public static int CapacityAt(int entities, long liveBytes, long maxLiveBytes) =>
        liveBytes < maxLiveBytes / 2 ? int.MaxValue : (int)Math.Min(int.MaxValue, (double)entities * maxLiveBytes / liveBytes);

    public int CapacityFor(int entities)
    {
        if (LiveBytesAfterNewCollection() is { } live)
        {
            _capacity = CapacityAt(entities, live, MaxLiveBytes);
            _measuredEntities = entities;
            LogIfShort(entities);
        }

        // Large entities may fill the heap before the next full collection. A capacity that is too low only lasts until then.
        var withGarbage = GC.GetTotalMemory(forceFullCollection: false);
        if (withGarbage <= MaxLiveBytes)
            _capacity = Math.Max(_capacity, entities);
        else if (entities > 2L * _measuredEntities)
            _capacity = Math.Min(_capacity, entities);
        return _capacity;
    }

    private void LogIfShort(int entities)
    {
        if (entities <= _capacity || _hasLogged)
            return;
        _hasLogged = true;
        log.Info("memory is short at {0} entities, so idle ones are passivated early: more memory would save their recoveries", entities);
    }

    // A background collection is counted at its start, and reported at its end.
    private long? LiveBytesAfterNewCollection()
    {
        var collections = GC.CollectionCount(GC.MaxGeneration);
        if (collections == _collections)
            return null;
        GCMemoryInfo[] kinds = [GC.GetGCMemoryInfo(GCKind.FullBlocking), GC.GetGCMemoryInfo(GCKind.Background)];
        var last = kinds.MaxBy(info => info.Index);
        if (last.Index == _seenIndex)
            return null;
        _collections = collections;
        _seenIndex = last.Index;
        return last.HeapSizeBytes - last.FragmentedBytes;
    }
}
