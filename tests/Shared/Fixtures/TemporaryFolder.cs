using System.Buffers.Binary;
using Actors.Membership;
using Actors.Storage;

namespace Actors.Tests.StorageTests;

/// <summary>A folder for one test. It can hold a data folder with a store.</summary>
internal sealed class TemporaryFolder : IDisposable
{
    public static readonly StoreIdentity Identity = new("test", new NodeId("n1"));

    public string Root { get; } = Directory.CreateDirectory(Path.Combine(Path.GetTempPath(), $"actors-{Guid.NewGuid():n}")).FullName;

    /// <summary>The data folder.</summary>
    public string Data => Path.Combine(Root, "data");

    public string Database => Path.Combine(Data, "store", "db");

    /// <summary>The write-ahead logs of RocksDB, the oldest first. Only folders of earlier formats have entries there.</summary>
    public string[] Logs => [.. Directory.GetFiles(Database, "*.log").Order(StringComparer.Ordinal)];

    /// <summary>The folder of the store's own write-ahead log.</summary>
    public string Log => Path.Combine(Data, "store", "log");

    /// <summary>The files of the data folder that contain <paramref name="text"/>.</summary>
    public List<string> FilesWith(string text) => StoredFiles.With(Data, text);

    /// <summary>Creates an empty store in an earlier format.</summary>
    public void Create(int format)
    {
        using var folder = DataFolder.Lock(Data);
        folder.Claim(Identity, new Random(1), format);
    }

    public RocksDbStore OpenStore(StoreIdentity? identity = null) => RocksDbStore.Open(Data, identity ?? Identity, new Random(1));

    /// <summary>Copies the files of an open store, as a killed process would leave them.</summary>
    public TemporaryFolder Copy()
    {
        var copy = new TemporaryFolder();
        foreach (var file in Directory.EnumerateFiles(Path.Combine(Data, "store"), "*", SearchOption.AllDirectories))
        {
            var to = Path.Combine(copy.Data, Path.GetRelativePath(Data, file));
            Directory.CreateDirectory(Path.GetDirectoryName(to)!);
            File.WriteAllBytes(to, Portable.ReadOpenFile(file));
        }

        return copy;
    }

    public void Dispose() => Directory.Delete(Root, recursive: true);
}

internal static class StoreEntries
{
    /// <summary>Writes entries <paramref name="from"/> to <paramref name="to"/>, each by a write of its own.</summary>
    public static void Append(this IStore store, int from, int to, int size = 200, bool sync = true, Table table = Table.Log)
    {
        for (var i = from; i <= to; i++)
        {
            var writes = new WriteSet();
            writes.Put(table, Key(i), Value(i, size));
            store.Write(writes, sync);
        }
    }

    /// <summary>How many entries the store has. Checks that they are complete and consecutive from 1.</summary>
    public static int Entries(this IStore store, int size = 200, Table table = Table.Log)
    {
        var count = 0;
        foreach (var (key, value) in store.Scan(table, [], null))
        {
            count++;
            Assert.Equal(Key(count), key);
            Assert.Equal(Value(count, size), value);
            Assert.Equal(value, store.Get(table, key));
        }

        return count;
    }

    /// <summary>As <see cref="Entries"/>, for the log of a store that refuses scans.</summary>
    public static int EntriesByKey(this IStore store, int size)
    {
        var count = 0;
        for (; store.Get(Table.Log, Key(count + 1)) is { } value; count++)
            Assert.Equal(Value(count + 1, size), value);
        return count;
    }

    private static byte[] Key(int i)
    {
        var key = new byte[8];
        BinaryPrimitives.WriteInt64BigEndian(key, i);
        return key;
    }

    private static byte[] Value(int i, int size)
    {
        var value = new byte[size];
        new Random(i).NextBytes(value);
        return value;
    }
}
