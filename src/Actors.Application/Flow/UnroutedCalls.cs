using Actors.Persistence;
using Actors.Storage;

namespace Actors.Flow;

/// <summary>Bounds the asks of this process that have reached neither their entity nor a connection. Thread-safe.</summary>
/// <remarks>They wait in the mailbox of a region, when the application asks more quickly than that can route.</remarks>
internal sealed class UnroutedCalls(long maxBytes)
{
    public const string WhyFull = "too many calls of this node wait for their shard or a thread: send fewer at a time";

    /// <summary>A call of a local entity takes no credit. It waits in the thread pool, and so does its reply.</summary>
    private const int BytesPerWorkItem = 32 << 10;

    private long _bytes;
    private int _calls;
    private volatile bool _isPoolFull;

    public static long DefaultMaxBytes { get; } = Math.Max(MemoryBudget.Available / 16, 16 << 20);

    public bool IsFull()
    {
        // The length of the pool's queue is slow to read. A lost increment does no harm.
        if (_isPoolFull || ++_calls % 16 == 0)
            _isPoolFull = BytesPerWorkItem * ThreadPool.PendingWorkItemCount > maxBytes;
        return _isPoolFull || Volatile.Read(ref _bytes) > maxBytes;
    }

    public void Add(IOpenCall call, int requestBytes)
    {
        Interlocked.Add(ref _bytes, requestBytes + Backlog.Overhead);
        call.Hold(new Place(this, requestBytes + Backlog.Overhead));
    }

    private sealed class Place(UnroutedCalls all, int bytes) : ICallTicket
    {
        private int _bytes = bytes;

        public bool DelaysRepetition => false;

        public void OnAnswer(int? replyBytes) => End();

        public void End()
        {
            if (Interlocked.Exchange(ref _bytes, 0) is > 0 and var held)
                Interlocked.Add(ref all._bytes, -held);
        }
    }
}
