using Actors.Storage;

namespace Actors.Replication;

/// <summary>The state at one applied index, for reads that take long. It may be read on any thread, but on one at a time.</summary>
internal sealed class FrozenState(IStoreSnapshot snapshot, StateKeys keys, KeyValuePair<byte[], byte[]?>[] changed) : IDisposable
{
    /// <summary>The snapshot's rows in these ranges are deleted.</summary>
    public KeyRange[] Cleared { get; init; } = [];

    public INamesRows? Names { get; init; }

    public IStoreSnapshot Snapshot => snapshot;

    /// <summary>The changes that the snapshot may lack, in order.</summary>
    public IEnumerable<KeyValuePair<byte[], byte[]?>> Unwritten(KeyRange range) => ChangedRows.Ordered(changed, range.From, range.To);

    /// <summary>The value of a full key, unless it is among the <see cref="Unwritten"/> ones.</summary>
    public byte[]? GetStored(byte[] key) => ChangedRows.IsCleared(Cleared, key) ? null : snapshot.Get(Table.State, keys.Of(key));

    /// <summary>The pairs from <paramref name="from"/> (inclusive) to <paramref name="to"/> (exclusive) by full key.</summary>
    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[] to)
    {
        var stored = new KeyRange(from, to).ScanAround(Cleared, part => snapshot.Scan(Table.State, keys.Of(part.From), keys.Of(part.To)));
        return StateSpace.Merged(stored, keys, Unwritten(new KeyRange(from, to)));
    }

    public void Dispose() => snapshot.Dispose();
}
