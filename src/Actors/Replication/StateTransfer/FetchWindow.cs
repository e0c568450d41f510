namespace Actors.Replication.StateTransfer;

/// <summary>Counts the state transfers that a node receives. They share its connections with all heartbeats.</summary>
internal sealed class Downloads
{
    private int _count;

    public int Count => Volatile.Read(ref _count);

    public void Begin() => Interlocked.Increment(ref _count);

    public void End() => Interlocked.Decrement(ref _count);
}

/// <summary>Decides how many chunks one fetch asks for. Each fetch costs a round trip and a sync.</summary>
/// <remarks>Heartbeats wait behind the chunks. So the window grows only while a fetch arrives within a heartbeat interval.</remarks>
/// <param name="memory">See <see cref="Storage.GroupMemory.Transfers"/>.</param>
internal sealed class FetchWindow(GroupSettings settings, Downloads downloads, long memory)
{
    /// <summary>For all transfers of a node together. A connection queues 16 MiB.</summary>
    public const int MostChunks = 64;

    /// <summary>The permitted rate holds within each such part of a second.</summary>
    private const int FetchesPerSecond = 8;

    private int _chunks = StateRange.ChunksPerFetch;

    public Downloads Downloads => downloads;

    public int Chunks
    {
        get
        {
            var bytes = Math.Min(settings.TransferBytesPerSecond / FetchesPerSecond, memory / 2);      // one fetch arrives, one is written
            var most = Math.Min(MostChunks / Math.Max(1, downloads.Count), bytes / settings.TransferChunkBytes);
            return (int)Math.Max(StateRange.ChunksPerFetch, Math.Min(_chunks, most));
        }
    }

    /// <param name="took">From the first chunk of a fetch to its last. So a long way does not count.</param>
    public void OnArrived(TimeSpan took) => _chunks = took < settings.HeartbeatInterval ? 2 * Chunks : Chunks / 2;

    /// <summary>For a lost chunk, and for a range that was there already, because the next ones are likely to be there too.</summary>
    public void Reset() => _chunks = StateRange.ChunksPerFetch;
}
