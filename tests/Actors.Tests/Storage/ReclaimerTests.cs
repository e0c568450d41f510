using System.Text;
using Actors.Storage;

namespace Actors.Tests.StorageTests;

/// <summary>Deleted rows leave the files of a store.</summary>
public sealed class ReclaimerTests : IDisposable
{
    private const string Secret = "street-and-birthday";

    private static readonly LogLimits Limits = new(SegmentBytes: 1_000, FlushBytes: 2_000, LogBytes: 8_000);

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory, Gate]
    [InlineData(IdentityFile.FirstFormat)]
    [InlineData(IdentityFile.NewestFormat)]
    public async Task After_an_erasure_no_file_has_a_deleted_key_or_value_and_all_other_rows_are_there(int format)
    {
        _folder.Create(format);
        using (var store = _folder.OpenStore())
        {
            Write(store, (writes, table) => writes.Put(table, Bytes($"z-{Secret}-1"), Bytes(Secret)));
            store.Append(1, 20);
            await store.EraseAsync();       // these rows are in table files now, and the manifest names their keys
            Write(store, (writes, table) => writes.Put(table, Bytes($"z-{Secret}-2"), Bytes(Secret)));
            store.Append(21, 40);
            Write(store, (writes, table) => writes.Delete(table, Bytes($"z-{Secret}-1")));
            Write(store, (writes, table) => writes.DeleteRange(table, Bytes($"z-{Secret}-2"), Bytes($"z-{Secret}-3")));
            Assert.Contains(_folder.FilesWith(Secret), file => file.Contains("MANIFEST", StringComparison.Ordinal));
            Assert.Contains(_folder.FilesWith(Secret), file => file.EndsWith(".sst", StringComparison.Ordinal));
            await store.EraseAsync();
            Assert.Empty(_folder.FilesWith(Secret));
        }

        using var again = _folder.OpenStore();
        Assert.Equal(40, again.Entries());
    }

    [Fact, Gate]
    public async Task An_erasure_waits_for_a_snapshot_that_shows_the_deleted_rows()
    {
        using var store = _folder.OpenStore();
        Write(store, (writes, table) => writes.Put(table, Bytes("the-only-key"), Bytes(Secret)));
        var snapshot = ((IStore)store).SnapshotOfState();
        Write(store, (writes, table) => writes.Delete(table, Bytes("the-only-key")));
        var erasure = store.EraseAsync();
        await Storing.Poll.UntilAsync(() => !File.Exists(Path.Combine(_folder.Log, "0001.wal")));
        Assert.Equal(Bytes(Secret), Assert.Single(snapshot.Scan(Table.State, [], null)).Value);
        Assert.False(erasure.IsCompleted);
        snapshot.Dispose();
        await erasure;
        Assert.Empty(_folder.FilesWith(Secret));
    }

    [Fact, Gate]
    public async Task A_store_that_closes_ends_an_erasure_with_a_reason()
    {
        var store = _folder.OpenStore();
        using var snapshot = store.Snapshot();
        store.Append(1, 1, table: Table.State);
        var done = new TaskCompletionSource<string>();
        store.Reclaimer.Erase(done.SetResult);
        await Storing.Poll.UntilAsync(() => File.Exists(Path.Combine(_folder.Log, "0002.wal")));
        store.Dispose();
        Assert.Equal("the store was closed", await done.Task);
    }

    [Fact, Gate]
    public async Task The_space_of_a_large_deleted_range_comes_back_without_further_writes()
    {
        using var store = _folder.OpenStore();
        store.Append(1, 12, size: 1 << 20, table: Table.State);
        await store.EraseAsync();
        Assert.InRange(Storing.BytesIn(_folder.Database), 12 << 20, 14 << 20);
        var writes = new WriteSet();
        writes.DeleteRange(Table.State, new byte[] { 0 }, new byte[] { 1 });
        store.Write(writes, sync: true);
        await Storing.Poll.UntilAsync(() => Storing.BytesIn(_folder.Database) < 1 << 20);
    }

    [Fact]
    public void A_snapshot_of_the_state_keeps_no_file_of_the_log()
    {
        var (disk, store) = OpenSimulated();
        using var snapshot = ((IStore)store).SnapshotOfState();
        store.Append(1, 500, table: Table.State);
        Assert.InRange(disk.Files.Count, 1, Limits.MostFiles);
    }

    [Fact]
    public void A_log_that_has_grown_during_a_whole_snapshot_returns_to_its_size()
    {
        var (disk, store) = OpenSimulated();
        using (store.Snapshot())
            store.Append(1, 500, table: Table.State);
        Assert.True(disk.Files.Count > 100);
        store.Append(1, 10, table: Table.State);
        Assert.InRange(disk.Files.Count, 1, Limits.MostFiles);
    }

    [Fact]
    public void A_scan_of_the_log_that_is_disposed_before_its_first_step_keeps_no_file()
    {
        var (disk, store) = OpenSimulated();
        store.Scan(Table.Log, [], null).GetEnumerator().Dispose();
        store.Append(1, 500, table: Table.State);
        Assert.InRange(disk.Files.Count, 1, Limits.MostFiles);
    }

    private static (SimulatedDisk, LoggedStore) OpenSimulated()
    {
        var disk = new SimulatedDisk(new Random(1));
        LoggedStore.Create(disk, Limits.SegmentBytes);
        return (disk, LoggedStore.Open(disk.Tables, disk, AtOnce, Limits));

        static Task AtOnce(Action action)
        {
            action();
            return Task.CompletedTask;
        }
    }

    private static void Write(RocksDbStore store, Action<WriteSet, Table> add)
    {
        var writes = new WriteSet();
        foreach (var table in Enum.GetValues<Table>())
            add(writes, table);
        store.Write(writes, sync: true);
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
