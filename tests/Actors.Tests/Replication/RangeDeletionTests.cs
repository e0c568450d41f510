using Actors.Replication;
using Actors.Storage;
using Actors.Typed;
using CsCheck;

namespace Actors.Tests.ReplicationTests;

public sealed class RangeDeletionTests
{
    private const int Keys = 24;

    /// <summary>Two such rows make a range large.</summary>
    private static readonly byte[] LargeValue = new byte[(2 << 20) + 1];

    [Fact, Gate]
    public void A_large_range_is_one_write_and_few_of_its_rows_are_read()
    {
        using var store = new TombstoneStore();
        var space = new StateSpace(store, Entries.Keys.State(0)) { LibraryLevel = GroupLevel.RangeDeletions };
        for (var i = 0; i < 20_000; i++)
            space.Put(Cells.BytesOf(i), []);
        store.Write(space.TakeFlush(), sync: false);
        space.Flushed();

        space.Begin();
        space.DeleteRange([0], [1]);
        space.Commit();

        Assert.Empty(space.Scan([], null));
        Assert.InRange(store.Steps, 0, 1_001);
        Assert.Equal(WriteSet.Kind.DeleteRange, Assert.Single(space.TakeFlush().Operations).Kind);
    }

    [Fact, Gate]
    public void Reads_show_a_sorted_map_through_undos_flushes_and_a_look_ahead_and_the_hash_is_that_of_single_deletions() =>
        Gen.Int.Sample(RunCommands, iter: 40);

    private static void RunCommands(int seed)
    {
        var random = new Random(seed);
        using var store = new InMemoryStore();
        var space = new StateSpace(store, Entries.Keys.State(0)) { LibraryLevel = GroupLevel.RunningHashes };
        var overlay = space.Overlay();
        var applied = new SortedDictionary<byte, byte[]>();
        var ahead = new SortedDictionary<byte, byte[]>();
        var log = new Queue<int>();
        WriteSet? flush = null;
        for (var index = 1; index <= 40; index++)
        {
            log.Enqueue(random.Next());
            Apply(log.Last(), overlay, ref ahead);
            while (log.Count > random.Next(3))
            {
                var hash = Apply(log.Dequeue(), space, ref applied);
                Assert.Equal(hash, space.TakeHashOfWrites());
                overlay.Forget(index - log.Count, index);
            }

            if (random.Next(2) == 0)
                flush = AdvanceFlush(space, store, flush);
            ShouldFreezeAs(applied, space);
            ShouldFreezeAs(ahead, overlay);
        }
    }

    private static WriteSet? AdvanceFlush(StateSpace space, InMemoryStore store, WriteSet? unwritten)
    {
        if (!space.IsFlushing)
            return space.TakeFlush();
        if (unwritten is null)
            space.Flushed();
        else
            store.Write(unwritten, sync: false);
        return null;
    }

    /// <summary>Applies a generated command to the space and to its model. Returns the hash that 0.2.0 computes.</summary>
    private static long Apply(int seed, StateSpace space, ref SortedDictionary<byte, byte[]> model)
    {
        var random = new Random(seed);
        var rows = new SortedDictionary<byte, byte[]>(model);
        var written = new List<byte>();
        space.Begin();
        for (var step = 0; step < 8; step++)
            written.AddRange(Step(random, space, rows));
        if (random.Next(4) == 0)
        {
            space.Undo();
            return 0;
        }

        space.Commit();
        model = rows;
        return written.Aggregate(0L, (sum, key) => sum + RunningHash.OfWrite([StateSpace.MachineSpace, key], rows.GetValueOrDefault(key)));
    }

    /// <summary>Returns the written keys.</summary>
    private static List<byte> Step(Random random, StateSpace space, SortedDictionary<byte, byte[]> rows)
    {
        var key = (byte)random.Next(Keys);
        var end = (byte)(key + random.Next(Keys));
        var found = rows.Keys.Where(each => each >= key && each < end).ToList();
        var value = random.Next(3) == 0 ? LargeValue : new byte[random.Next(100)];
        Assert.Equal(rows.GetValueOrDefault(key)?.Length, space.Get([key])?.Length);
        switch (random.Next(10))
        {
            case 0:
                space.DeleteRange([key], [end]);
                found.ForEach(each => rows.Remove(each));
                return found;
            case 1:
                space.Delete([key]);
                rows.Remove(key);
                return [key];
            case 2 or 3:
                Assert.Equal(found, space.Scan([key], [end]).Select(row => row.Key[0]));
                return [];
            case 4 or 5 when !rows.ContainsKey(key):
                space.Add([key], value);
                break;
            default:
                space.Put([key], value);
                break;
        }

        rows[key] = value;
        return [key];
    }

    private static void ShouldFreezeAs(SortedDictionary<byte, byte[]> model, StateSpace space)
    {
        using var frozen = space.Freeze();
        var rows = frozen.Scan([StateSpace.MachineSpace], [StateSpace.MachineSpace + 1]);
        Assert.Equal(model.Select(row => (row.Key, row.Value.Length)), rows.Select(row => (row.Key[1], row.Value.Length)));
    }
}
