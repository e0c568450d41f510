using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Storage;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>Tracks which deleted data one replica must still remove from its files.</summary>
internal sealed class Erasure(GroupKeys keys, Applier applier, NodeId node)
{
    /// <summary>A purge waits so often for a follower that lacks entries. Then that follower needs the state.</summary>
    private const int WaitsForFollowers = 20;

    private readonly LargeDeletions _deletions = new();
    private ErasureRecord _record;
    private long _deletedCounted;       // the part of the applier's count that the record has
    private long _purgeBegun;           // the index of the last purge that this run has passed to the store
    private PurgeTurn? _turnBegun;
    private int _purgeWaits;

    /// <summary>Why the store has failed at the last purge; usually empty.</summary>
    public string Failure { get; set; } = "";

    /// <summary>The index of the group's last purge; 0 until the files are clean.</summary>
    public long Purged => _record.Purged == applier.Purge.Index ? _record.Purged : 0;

    /// <inheritdoc cref="ErasureRecord.DeletedBytes"/>
    public long DeletedBytes => _record.DeletedBytes;

    public bool OwesPurge => applier.PurgeTurn is { } turn
        ? turn.Node == node.Value && turn != _turnBegun && Purged == 0
        : _purgeBegun != applier.Purge.Index;

    public void Load(IStore store)
    {
        _record = ErasureRecord.Decode(store.Get(Table.Meta, keys.Erasure));
        _purgeBegun = _record.Purged;
    }

    /// <summary>Adds the latest deletions to the write that stores them, so that a restart does not forget their size.</summary>
    public void CountDeletions(WriteSet writes)
    {
        if (applier.DeletedBytes == _deletedCounted)
            return;
        Store(writes, _record with { DeletedBytes = _record.DeletedBytes + applier.DeletedBytes - _deletedCounted });
        _deletedCounted = applier.DeletedBytes;
    }

    public bool HasLargeDeletion(Func<long> stateBytes) => _deletions.AreLarge(_record.DeletedBytes, stateBytes);

    /// <inheritdoc cref="LargeDeletions.IsDue"/>
    public bool IsReclaimDue() => _deletions.IsDue(_record.DeletedBytes);

    public void BeginReclaim(WriteSet writes) => Store(writes, _record with { DeletedBytes = 0 });

    /// <summary>False when the purge has waited long enough.</summary>
    public bool TryWaitForFollowers() => ++_purgeWaits < WaitsForFollowers;

    public void BeginPurge()
    {
        _purgeBegun = applier.Purge.Index;
        _turnBegun = applier.PurgeTurn;
        _purgeWaits = 0;
        Failure = "";
    }

    public void EndPurge(WriteSet writes) => Store(writes, _record with { Purged = applier.Purge.Index });

    private void Store(WriteSet writes, ErasureRecord record)
    {
        _record = record;
        writes.Put(Table.Meta, keys.Erasure, record.Encode());
    }
}

/// <summary>What one replica has done about deleted data. It belongs to the node, and is not part of the state.</summary>
/// <param name="Purged">The index of the last purge after which this node's files were clean.</param>
/// <param name="DeletedBytes">The bytes that were deleted since the replica last freed their space.</param>
internal readonly record struct ErasureRecord(long Purged, long DeletedBytes)
{
    public byte[] Encode()
    {
        var writer = new ByteWriter(16);
        writer.Int64(Purged);
        writer.Int64(DeletedBytes);
        return writer.ToArray();
    }

    public static ErasureRecord Decode(byte[]? bytes)
    {
        if (bytes is null)
            return default;
        var reader = new ByteReader(bytes);
        return new ErasureRecord(reader.Int64(), reader.Int64());
    }
}

/// <summary>Decides when a deletion is large enough to free its space, which writes the rest of the group's state again.</summary>
internal sealed class LargeDeletions
{
    /// <summary>The time between two calls of <see cref="IsDue"/>.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>A deletion is large when it has so many bytes, and a tenth of the state.</summary>
    private const long LeastBytes = 16 << 20;

    /// <summary>A deletion that does not pause gets its space back after so many intervals.</summary>
    private const int LongestWait = 5;

    private long _seenBytes;
    private int _waited;
    private long _restBytes = long.MaxValue;       // after a large deletion that had not ended: the size at which its rest counts too

    /// <summary>True when <paramref name="deletedBytes"/> are a large deletion.</summary>
    public bool AreLarge(long deletedBytes, Func<long> stateBytes) =>
        deletedBytes >= _restBytes || (deletedBytes >= LeastBytes && deletedBytes >= stateBytes() / 10);

    /// <summary>Called at each interval of a large deletion. True when the space is to be freed now; the count then begins again.</summary>
    public bool IsDue(long deletedBytes)
    {
        var hasPaused = deletedBytes == _seenBytes;
        _seenBytes = deletedBytes;
        if (!hasPaused && ++_waited < LongestWait)
            return false;
        _restBytes = hasPaused || _restBytes != long.MaxValue ? long.MaxValue : deletedBytes / 8;
        (_seenBytes, _waited) = (0, 0);
        return true;
    }
}
