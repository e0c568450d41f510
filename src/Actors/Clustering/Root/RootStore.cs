using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Storage;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>What a data folder keeps about its cluster. Changes gather here until <see cref="TakeWrites"/>.</summary>
/// <remarks>The keys are in the table Meta and begin with a zero byte. See Stored records in <c>src/Actors/Storage/README.md</c>.</remarks>
internal sealed class RootStore(IStore store)
{
    public const string Identity = "identity";
    public const string Cursor = "cursor";
    public const string Starts = "starts";
    public const string OnlyAddress = "only-address";      // empty when the folder has had several
    public const string Refusal = "refusal";
    public const string Chosen = "chosen";
    public const string Clones = "clones";
    public const string Awaited = "awaited";
    public const string Rows = "root/";
    public const string Tickets = "ticket/";

    private WriteSet _writes = new();

    public bool HasWrites => _writes.Count > 0;

    public T? Get<T>(string key, ReadItem<T> read) =>
        store.Get(Table.Meta, KeyOf(key)) is { } bytes ? RootFields.Decode(bytes, read) : default;

    public List<T> All<T>(string prefix, ReadItem<T> read) =>
        [.. store.Scan(Table.Meta, KeyOf(prefix), [.. KeyOf(prefix), byte.MaxValue]).Select(pair => RootFields.Decode(pair.Value, read))];

    /// <summary>The first entries of all groups in the store, also of those that the settings do not name.</summary>
    public IEnumerable<KeyValuePair<GroupId, LogEntry>> FirstEntries() =>
        from stored in GroupKeys.RecordsIn(store)
        where stored.Key.AsSpan().SequenceEqual(new GroupKeys(stored.Group).Genesis)
        select KeyValuePair.Create(stored.Group, LogEntry.FromFrame(stored.Value));

    public void Put(string key, Action<ByteWriter> write) => _writes.Put(Table.Meta, KeyOf(key), RootFields.Encode(write));

    public void Delete(string key) => _writes.Delete(Table.Meta, KeyOf(key));

    public WriteSet TakeWrites() => Interlocked.Exchange(ref _writes, new WriteSet());

    private static byte[] KeyOf(string key) => Encoding.UTF8.GetBytes($"\0{key}");
}
