using Actors.Membership;
using Actors.Storage;

namespace Actors.Tests.StorageTests;

/// <summary>Damage is found in data that no client reads, and is remembered.</summary>
public sealed class ScrubberTests : IDisposable
{
    private static readonly LogLimits Limits = new(SegmentBytes: 1_000, FlushBytes: 2_000, LogBytes: 8_000);

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory, Gate]
    [InlineData(Table.State)]
    [InlineData(Table.Log)]
    public async Task A_damaged_table_file_is_found_and_remembered_until_the_store_is_set_aside(Table table)
    {
        var group = new GroupId("stock");
        using (var store = _folder.OpenStore())
        {
            store.Append(1, 30, size: 100_000, table: table);
            await store.EraseAsync();       // moves all rows to table files
            Assert.InRange(Scrub(store), 2, 4);
            Assert.Null(store.Damage.Reason);
        }

        var file = new DirectoryInfo(_folder.Database).GetFiles("*.sst").MaxBy(each => each.Length)!.FullName;
        var bytes = await File.ReadAllBytesAsync(file);
        bytes[2_500_000] ^= 1;
        await File.WriteAllBytesAsync(file, bytes);
        using (var store = _folder.OpenStore())
        {
            Scrub(store);
            Assert.Null(store.Damage.WhyOutOfService(group));
            store.Damage.Add("a later reason", group);
        }

        using (var store = _folder.OpenStore())
            Assert.Contains(Path.GetFileName(file), store.Damage.WhyOutOfService(group));
        RocksDbStore.Quarantine(_folder.Data);
        using var empty = _folder.OpenStore();
        Assert.Null(empty.Damage.Reason);
    }

    [Fact]
    public void A_wrong_bit_in_any_record_of_the_log_is_found()
    {
        var disk = new SimulatedDisk(new Random(1));
        using var store = Open(disk);
        store.Append(1, 10, size: 202);     // these records have no padding
        var length = store.ReadRecords().Sum();
        var found = 0;

        foreach (var content in disk.Files.Select(file => file.Content))
        {
            for (var at = 0; at < content.Length; at++)
            {
                content[at] ^= 4;
                found += Record.Exception(() => store.ReadRecords().Sum()) is StoreFailedException { IsDamage: true } ? 1 : 0;
                content[at] ^= 4;
            }
        }

        Assert.Equal(LogRecord.HeaderBytes + (10 * 256), length);
        Assert.Equal(length, found);
    }

    [Fact]
    public void Segments_that_are_written_over_during_a_pass_are_no_damage()
    {
        using var store = Open(new SimulatedDisk(new Random(1)));
        var random = new Random(1);
        store.Append(1, 60);
        for (var pass = 0; pass < 30; pass++)
        {
            Assert.Null(Record.Exception(() =>
            {
                foreach (var _ in store.ReadRecords())
                    store.Append(1, random.Next(pass), size: random.Next(1_200));
            }));
        }
    }

    private static LoggedStore Open(SimulatedDisk disk)
    {
        LoggedStore.Create(disk, Limits.SegmentBytes);
        return LoggedStore.Open(disk.Tables, disk, AtOnce, Limits);

        static Task AtOnce(Action action)
        {
            action();
            return Task.CompletedTask;
        }
    }

    /// <summary>Returns the number of pauses.</summary>
    private static int Scrub(RocksDbStore store)
    {
        var pauses = 0;
        while (store.Scrubber.Step())
            pauses++;
        return pauses;
    }
}
