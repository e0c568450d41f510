using Actors.Replication.StateTransfer;
using Actors.Storage;

namespace Actors.Replication;

/// <summary>Keeps the buffers of a replica within its share of the node's memory. The group's settings may limit them further.</summary>
internal abstract partial class Replica
{
    private const int LeastChunkBytes = 4 << 10;

    /// <summary>A batch of state shares a sync with entries. At this size, it hardly delays them.</summary>
    private const int SmallBatchBytes = 256 << 10;

    private GroupMemory _memory = GroupMemory.Unlimited;

    // One batch of changes gathers while the one before it is written.
    private long LargestBatch => Math.Min(GroupSettings.StateFlushBytes, _memory.Changes / 2);

    // A batch has each key once. So it may grow while that saves much work.
    private bool IsBatchFull => _applier.ChangedBytes > Math.Min(LargestBatch, SmallBatchBytes + (4 * _applier.OverwrittenBytes));

    /// <summary>True when new entries are acknowledged only after the last batch is inserted, so that clients wait.</summary>
    protected bool IsStateBehind => _applier.ChangedBytes > LargestBatch;

    // Each receiver has some chunks on their way, as pieces and as bytes.
    private int ChunkBytes => (int)Math.Min(
        _settings.TransferChunkBytes,
        Math.Max(LeastChunkBytes, _memory.Transfers / (2 * StateRange.ChunksPerFetch * _settings.InitialMembers.Count)));

    private void Use(GroupMemory memory)
    {
        _memory = memory;
        _log.CacheBytesLimit = Math.Min(_settings.LogCacheBytes, memory.LogCache);
        var stored = _settings.IsLossy ? long.MaxValue : memory.StoredLog;
        _log.BytesLimit = Math.Min(_settings.LogLimitBytes, stored);
        if (_settings.SharesLog)
            _log.BytesLimit = Math.Min(_log.BytesLimit, memory.ShardLog);
        _applier.Events.BytesLimit = Math.Min(memory.History, stored);
        _applier.Events.Trim();
    }
}
