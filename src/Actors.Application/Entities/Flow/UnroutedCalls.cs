using Actors.Persistence;
using Actors.Storage;

namespace Actors.Flow;

/// <summary>Bounds the asks of this process that have reached neither their entity nor a connection. Thread-safe.</summary>
/// <remarks>They wait in the mailbox of a region, when the application asks more quickly than that can route.</remarks>
internal sealed class UnroutedCalls(long maxBytes)
{
    public const string WhyFull = "too many calls of this node wait for their shard, a thread or a reply: send fewer at a time";

    private long _bytes;

    public static long DefaultMaxBytes { get; } = Math.Max(MemoryBudget.Available / 16, 16 << 20);

    public bool IsFull() => Volatile.Read(ref _bytes) > maxBytes;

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
