using Actors.Museum;
using Actors.Storage;

namespace Actors.Tests.StorageTests;

public class LoggedStoreCrashTests
{
    private static readonly LogLimits Limits = StoreCrashes.Limits;

    [Fact]
    public void Every_write_that_has_returned_is_there_after_a_failure_and_no_other_is_there_in_part()
    {
        foreach (var seed in SeedsAttribute.Swept(3_000))
        {
            if (StoreCrashes.FaultOf(seed) is { } fault)
                Assert.Fail(fault);
        }
    }

    [Fact]
    public void The_tables_get_a_failed_write_only_after_its_record_is_durable()
    {
        var (disk, writes) = (new SimulatedDisk(new Random(1)), new WriteSet());
        writes.Put(Table.State, "key"u8.ToArray(), "value"u8.ToArray());
        LoggedStore.Create(disk, Limits.SegmentBytes);
        var store = Open();
        disk.FailAfter(0);
        Assert.Throws<DiskFailure>(() => store.Write(writes, sync: true));
        disk.Restart(lostPower: false);

        disk.FailAfter(0);
        Assert.Throws<DiskFailure>(Open);

        Assert.Null(disk.Tables.Get(Table.State, "key"u8));
        disk.Restart(lostPower: false);
        Assert.Equal("value"u8.ToArray(), Open().Get(Table.State, "key"u8));

        LoggedStore Open() => LoggedStore.Open(disk.Tables, disk, _ => Task.CompletedTask, Limits);
    }
}
