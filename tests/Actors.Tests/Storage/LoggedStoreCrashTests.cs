using Actors.Storage;
using Actors.Tests.SimulationTests;

namespace Actors.Tests.StorageTests;

/// <summary>A store on a simulated disk. At the end a bit flips.</summary>
/// <remarks>Any write may fail, also during the conversion of old data, during recovery, and while the log is emptied.</remarks>
public class LoggedStoreCrashTests
{
    private const int Lives = 4;
    private const int Writes = 60;

    // So small that a few writes fill a segment, flush the tables, or move old entries to them.
    private static readonly LogLimits Limits = new(SegmentBytes: 600, FlushBytes: 1_500, LogBytes: 2_400) { IndexedEntries = 25 };

    [Fact]
    public void Every_write_that_has_returned_is_there_after_a_failure_and_no_other_is_there_in_part()
    {
        foreach (var seed in SeedsAttribute.Swept(3_000))
        {
            try
            {
                Run(new Random(seed));
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"seed {seed}: {e.Message}", e);
            }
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

    private static void Run(Random random)
    {
        var disk = new SimulatedDisk(random);
        var expected = new InMemoryStore();
        var earlier = Draw(random);     // from a version without this log
        expected.Write(earlier, sync: true);
        disk.Tables.Write(earlier, sync: true);
        disk.Tables.Flush();
        var isConverted = false;
        WriteSet? inDoubt = null;
        var background = new Queue<Task>();
        for (var life = 0; life < Lives; life++)
        {
            disk.FailAfter(random.Next(Writes));
            try
            {
                Write(Open());
            }
            catch (DiskFailure)
            {
            }

            background.Clear();
            disk.Restart(lostPower: random.Next(3) > 0);
        }

        Open();
        disk.Restart(lostPower: true);
        if (disk.Files.Where(file => file.Length > 0).MinBy(_ => random.Next()) is not { } rotten)
            return;
        rotten.Content[random.NextInt64(rotten.Length)] ^= (byte)(1 << random.Next(8));
        Assert.True(Record.Exception(Open) is null or InvalidDataException, $"a flipped bit in {rotten.Name} has changed the data");

        LoggedStore Open()
        {
            if (!isConverted)
                LoggedStore.Create(disk, Limits.SegmentBytes);
            isConverted = true;
            var store = LoggedStore.Open(disk.Tables, disk, Later, Limits);
            if (inDoubt is not null && !Content(store).SequenceEqual(Content(expected)))
                expected.Write(inDoubt, sync: true);
            inDoubt = null;
            Assert.Equal(Content(expected), Content(store));
            return store;
        }

        void Write(LoggedStore store)
        {
            IEnumerator<bool>? emptying = null;
            for (int i = 0, age = 0; i < Writes; i++)
            {
                if (emptying is null && random.Next(30) == 0)
                    emptying = store.Empty().GetEnumerator();
                if (emptying?.MoveNext() is false)
                    emptying = null;
                inDoubt = Draw(random);
                store.Write(inDoubt, sync: true);
                expected.Write(inDoubt, sync: true);
                inDoubt = null;
                if (background.Count > 0 && (random.Next(3) == 0 || ++age == 3))
                {
                    background.Dequeue().RunSynchronously();
                    age = 0;
                }

                if (random.Next(10) == 0)
                    Assert.Equal(Content(expected), Content(store));
            }
        }

        Task Later(Action action)
        {
            background.Enqueue(new Task(action));
            return background.Last();
        }
    }

    private static WriteSet Draw(Random random)
    {
        var writes = new WriteSet();
        for (var i = random.Next(1, 5); i > 0; i--)
        {
            var table = random.Next(3) == 0 ? Table.State : Table.Log;
            var (key, end) = (Key(random), Key(random));
            switch (random.Next(12))
            {
                case 0: writes.Delete(table, key); break;
                case 1: writes.DeleteRange(table, key, end); break;
                default: writes.Put(table, key, new byte[random.Next(40)].Select(_ => (byte)random.Next(256)).ToArray()); break;
            }
        }

        return writes;
    }

    // Two logs and some keys beside them.
    private static byte[] Key(Random random) => random.Next(8) == 0 ? [(byte)random.Next(3)] : [(byte)random.Next(2), 0, 0, 0, 0, 0, 0, 0, (byte)random.Next(30)];

    private static List<string> Content(IStore store) =>
        [.. Enum.GetValues<Table>().SelectMany(table => store.Scan(table, [], null).Select(pair => $"{table} {Convert.ToHexString(pair.Key)} = {Convert.ToHexString(pair.Value)}"))];
}
