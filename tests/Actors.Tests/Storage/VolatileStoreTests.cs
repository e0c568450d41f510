using Actors.Storage;

namespace Actors.Tests.StorageTests;

public sealed class VolatileStoreTests
{
    [Fact]
    public void Volatile_keys_are_not_in_the_durable_store_and_end_with_the_object()
    {
        using var durable = new InMemoryStore();
        using var store = new VolatileStore(durable);
        byte[] marked = [VolatileStore.Mark | 1, 7], plain = [1, 7];
        var writes = new WriteSet();
        foreach (var key in (byte[][])[marked, plain, [VolatileStore.Mark | 1, 8]])
            writes.Put(Table.Log, key, key);
        writes.DeleteRange(Table.Log, new byte[] { VolatileStore.Mark | 1, 8 }, new byte[] { VolatileStore.Mark | 1, 9 });
        store.Write(writes, sync: true);
        using var snapshot = store.Snapshot();
        store.Write(new WriteSet(), sync: true);

        Assert.Equal(marked, store.Get(Table.Log, marked));
        Assert.Equal(plain, store.Get(Table.Log, plain));
        Assert.Equal([marked], store.Scan(Table.Log, [VolatileStore.Mark], null).Select(pair => pair.Key));
        Assert.Equal([marked], snapshot.Scan(Table.Log, [VolatileStore.Mark], null).Select(pair => pair.Key));
        Assert.Equal([plain], durable.Scan(Table.Log, [], null).Select(pair => pair.Key));
        using var another = new VolatileStore(durable);
        Assert.Null(another.Get(Table.Log, marked));
    }
}
