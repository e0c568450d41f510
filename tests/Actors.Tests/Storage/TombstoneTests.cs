using Actors.Storage;
using Actors.Typed;

namespace Actors.Tests.StorageTests;

public sealed class TombstoneTests : IDisposable
{
    private const int Queues = 10;
    private const int Taken = 1_000;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact, Gate]
    public void A_store_counts_the_deleted_rows_before_between_and_after_the_rows_of_a_scan()
    {
        using var store = StoreWithQueues();

        Assert.Equal(Queues - 1, store.Scan(Table.State, KeyOf(0, 0), KeyOf(Queues - 1, Taken)).Count());

        Assert.Equal(Queues * Taken, store.SkippedTombstones);
    }

    [Fact, Gate]
    public async Task Tombstones_that_scans_keep_walking_over_are_compacted_without_a_further_write()
    {
        using var store = StoreWithQueues();

        await Storing.Poll.UntilAsync(() =>
        {
            var before = store.SkippedTombstones;
            for (var scan = 0; scan < 10 * Queues; scan++)
            {
                var queue = scan % Queues;
                Assert.Equal(KeyOf(queue, Taken), store.Scan(Table.State, KeyOf(queue, 0), KeyOf(queue + 1, 0)).Single().Key);
            }

            return store.SkippedTombstones == before;
        });
    }

    private static byte[] KeyOf(int queue, long item) => [(byte)queue, .. Cells.BytesOf(item)];

    /// <summary>Each queue has one item behind its deleted ones.</summary>
    private RocksDbStore StoreWithQueues()
    {
        var store = _folder.OpenStore();
        for (var queue = 0; queue < Queues; queue++)
        {
            var writes = new WriteSet();
            for (var item = 0; item <= Taken; item++)
                writes.Put(Table.State, KeyOf(queue, item), new byte[1]);
            for (var item = 0; item < Taken; item++)
                writes.Delete(Table.State, KeyOf(queue, item));
            store.Write(writes, sync: false);
        }

        return store;
    }
}
