using Actors.Museum;
using Actors.Storage;

namespace Actors.Tests.StorageTests;

public sealed class InsertQueueTests : IDisposable
{
    private static readonly byte[] Key = new byte[9];
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly SimulatedDisk _disk = new(new Random(1));
    private readonly LoggedStore _store;

    public InsertQueueTests()
    {
        LoggedStore.Create(_disk, StoreCrashes.Limits.SegmentBytes);
        _store = Open();
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Entries_and_reads_of_keys_do_not_wait_for_tables_that_hang()
    {
        using SemaphoreSlim begun = new(0), released = new(0);
        var (state, inserted) = (((IStore)_store).InsertedState([]), new TaskCompletionSource<Exception?>());
        _disk.Tables.BeforeWrite = () =>
        {
            _disk.Tables.BeforeWrite = null;
            begun.Release();
            released.Wait(Limit);
        };
        _store.Queue.StartThread();
        _store.WriteAhead(Put(Table.State), sync: false, failure => Task.Run(() => inserted.SetResult(failure)));
        Assert.True(await begun.WaitAsync(Limit));

        _store.WriteAhead(Put(Table.Meta), sync: true, null);
        _store.WriteAhead(Put(Table.Log), sync: true, null);

        Assert.All(Enum.GetValues<Table>(), table => Assert.NotNull(_store.Get(table, Key)));
        Assert.Null(state.Get(Table.State, Key));
        released.Release();
        Assert.Null(await inserted.Task.WaitAsync(Limit));
        Assert.NotNull(state.Get(Table.State, Key));
    }

    [Fact]
    public void After_a_failed_insertion_the_store_shows_no_old_row_and_the_next_start_has_the_write()
    {
        Exception? reported = null;
        _store.WriteAhead(Put(Table.State), sync: true, failure => reported = failure);
        _disk.Tables.BeforeWrite = () => throw new DiskFailure();
        _store.Queue.InsertAndReport();
        _disk.Tables.BeforeWrite = null;

        Assert.IsType<DiskFailure>(reported);
        Assert.NotNull(_store.Get(Table.State, Key));
        Assert.Throws<StoreFailedException>(() => _store.Scan(Table.State, [], null));
        Assert.Throws<DiskFailure>(() => _store.WriteAhead(Put(Table.Log), sync: true, null));
        _disk.Restart(lostPower: true);
        using var again = Open();
        Assert.NotNull(again.Get(Table.State, Key));
    }

    [Fact]
    public void The_queue_exceeds_its_limit_by_at_most_one_write()
    {
        for (var i = 0; i < 100; i++)
        {
            _store.WriteAhead(Put(Table.State), sync: true, null);
            Assert.InRange(_store.Queue.Bytes, 1, StoreCrashes.Limits.QueuedBytes + Put(Table.State).Bytes);
        }
    }

    private static WriteSet Put(Table table)
    {
        var writes = new WriteSet();
        writes.Put(table, Key, Key);
        return writes;
    }

    private LoggedStore Open() =>
        LoggedStore.Open(_disk.Tables, _disk, _ => Task.CompletedTask, StoreCrashes.Limits with { FlushBytes = 1 << 20 });
}
