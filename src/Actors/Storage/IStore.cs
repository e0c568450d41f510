namespace Actors.Storage;

/// <summary>The tables of a store. Each is an ordered map from bytes to bytes, compared as unsigned bytes.</summary>
public enum Table : byte
{
    /// <summary>Identities, promises and positions. The values are few and small.</summary>
    Meta = 0,

    /// <summary>Log entries by group and index.</summary>
    Log = 1,

    /// <summary>Applied state by group.</summary>
    State = 2,
}

/// <summary>The durable store of one node. There is one for each data folder. All groups of the node share it and its syncs.</summary>
/// <remarks>
/// Reads may come from any thread. Writes come from one thread at a time. When the process or the machine crashes, writes that are not synced may be lost, but
/// only the latest ones: if a write survives, so does every earlier one. Damage to synced data is reported, never skipped.
/// </remarks>
public interface IStore : IDisposable
{
    /// <summary>The value under <paramref name="key"/>, or null.</summary>
    byte[]? Get(Table table, ReadOnlySpan<byte> key);

    /// <summary>The pairs with <paramref name="from"/> ≤ key &lt; <paramref name="to"/>, in ascending order. A null <paramref name="to"/> means to the end.</summary>
    /// <remarks>The pairs are those at the time of the call. The caller must enumerate all of them or dispose the enumerator.</remarks>
    IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to);

    /// <summary>About how many bytes the pairs with <paramref name="from"/> ≤ key &lt; <paramref name="to"/> take; 0 when the store cannot tell.</summary>
    /// <remarks>A store that compresses them counts their size before compression.</remarks>
    long EstimateBytes(Table table, byte[] from, byte[] to) => 0;

    /// <summary>The content of the store at this moment, for long reads.</summary>
    IStoreSnapshot Snapshot();

    /// <summary>As <see cref="Snapshot"/>, for a reader of <see cref="Table.State"/> alone. The store need not keep its log.</summary>
    internal IStoreSnapshot SnapshotOfState() => Snapshot();

    /// <summary>
    /// Applies <paramref name="writes"/> atomically, after all earlier ones. With <paramref name="sync"/>, it returns after these and all earlier writes are
    /// durable.
    /// </summary>
    /// <exception cref="StoreFailedException">The write or the sync failed. The store refuses all writes until it is opened again, because a repeated sync can
    /// report success for lost data.</exception>
    void Write(WriteSet writes, bool sync);

    /// <summary>As <see cref="Write"/>, but the store may insert the rows into its tables later. A scan waits for that.</summary>
    /// <param name="writes">The bytes of its keys and values must not change until they are inserted.</param>
    /// <param name="inserted">Called on any thread, in the order of the writes, with the failure or null. Not after an exception.</param>
    /// <returns>True when the rows are inserted already. Then there is no call either.</returns>
    internal bool WriteAhead(WriteSet writes, bool sync, Action<Exception?>? inserted)
    {
        if (sync || writes.Count > 0)
            Write(writes, sync);
        return true;
    }

    /// <summary>A reader of the state under a prefix that never waits. It shows later writes only when they are inserted.</summary>
    internal IStore InsertedState(byte[] prefix) => this;
}

/// <summary>The content of a store at one moment. Reads may come from any thread. The store keeps this data on disk until the snapshot is disposed.</summary>
public interface IStoreSnapshot : IDisposable
{
    /// <summary>As <see cref="IStore.Scan"/>, for that moment.</summary>
    IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to);

    /// <summary>As <see cref="IStore.Get"/>, for that moment.</summary>
    internal byte[]? Get(Table table, byte[] key) => Scan(table, key, [.. key, 0]).Select(pair => pair.Value).FirstOrDefault();
}

/// <summary>The store can no longer be used: a write or sync failed, for example because the disk is full, or stored data is damaged.</summary>
public sealed class StoreFailedException : Exception
{
    /// <summary>Creates the exception. The message is one line that says what failed and where.</summary>
    public StoreFailedException(string message, Exception? inner = null) : base(message, inner)
    {
    }

    /// <summary>True when stored bytes are wrong, so that a restart does not help.</summary>
    internal bool IsDamage { get; init; }
}
