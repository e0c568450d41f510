using Actors.Storage;
using Actors.Swarms;
using Actors.TestKit;
using Actors.Tests.StorageTests;

namespace Actors.Museum;

/// <summary>A <see cref="LoggedStore"/> on a simulated disk, with batches in its queue. At the end a bit flips.</summary>
/// <remarks>Any write may fail, also during the conversion of old data, during recovery, and while a purge empties the log.</remarks>
internal sealed class StoreCrashes(Random random) : IDisposable
{
    private const int Lives = 4;
    private const int Writes = 60;

    private readonly SimulatedDisk _disk = new(random);
    private readonly InMemoryStore _expected = new();
    private readonly Queue<Task> _background = new();
    private bool _isConverted;
    private WriteSet? _inDoubt;

    /// <summary>So small that a few writes fill a segment, flush the tables, or move old entries to them.</summary>
    public static LogLimits Limits { get; } =
        new(SegmentBytes: 600, FlushBytes: 1_500, LogBytes: 2_400) { IndexedEntries = 25, QueuedBytes = 500 };

    public static Swarm Swarm { get; } = new("store", Run) { HasMembers = false };

    /// <summary>What has gone wrong with this seed; null when all is well.</summary>
    public static string? FaultOf(long seed)
    {
        try
        {
            using var crashes = new StoreCrashes(new Random((int)seed));
            crashes.Run();
            return null;
        }
        catch (Exception e)
        {
            return $"seed {seed}: {e}";
        }
    }

    public void Dispose() => _expected.Dispose();

    // The museum knows only simulations, so one reports the fault.
    private static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions trace)
    {
        using var simulation = new Simulation(seed, trace);
        try
        {
            if (FaultOf(seed) is { } fault)
                simulation.Fail("The Store Keeps Each Write", fault);
            return SwarmRun.Of(simulation, Writes, null, new FaultPlan());
        }
        catch (SimulationFailedException e)
        {
            return SwarmRun.Of(simulation, Writes, e, new FaultPlan());
        }
    }

    private static List<string> Content(IStore store) => [.. Enum.GetValues<Table>().SelectMany(table => Rows(table, store.Scan))];

    private static IEnumerable<string> Rows(Table table, Func<Table, byte[], byte[]?, IEnumerable<KeyValuePair<byte[], byte[]>>> scan) =>
        scan(table, [], null).Select(row => $"{table} {Convert.ToHexString(row.Key)} = {Convert.ToHexString(row.Value)}");

    private static void RequireEqual(IEnumerable<string> expected, IEnumerable<string> actual)
    {
        List<string> left = [.. expected], right = [.. actual];
        if (!left.SequenceEqual(right))
            throw new InvalidOperationException($"lacks [{string.Join(", ", left.Except(right))}], has [{string.Join(", ", right)}]");
    }

    private void Run()
    {
        var earlier = Draw();       // from a version without this log
        _expected.Write(earlier, sync: true);
        _disk.Tables.Write(earlier, sync: true);
        _disk.Tables.Flush();
        for (var life = 0; life < Lives; life++)
        {
            _disk.FailAfter(random.Next(Writes));
            try
            {
                Use(Open());
            }
            catch (DiskFailure)
            {
                // This life has ended.
            }

            _background.Clear();
            _disk.Restart(lostPower: random.Next(3) > 0);
        }

        Open();
        _disk.Restart(lostPower: true);
        OpenWithFlippedBit();
    }

    private void OpenWithFlippedBit()
    {
        if (_disk.Files.Where(file => file.Length > 0).MinBy(_ => random.Next()) is not { } rotten)
            return;
        rotten.Content[random.NextInt64(rotten.Length)] ^= (byte)(1 << random.Next(8));
        try
        {
            Open();
        }
        catch (InvalidDataException)
        {
            // The store may report the damage, but must not show other data.
        }
    }

    private LoggedStore Open()
    {
        if (!_isConverted)
            LoggedStore.Create(_disk, Limits.SegmentBytes);
        _isConverted = true;
        var store = LoggedStore.Open(_disk.Tables, _disk, Later, Limits);
        if (_inDoubt is not null && !Content(store).SequenceEqual(Content(_expected)))
            _expected.Write(_inDoubt, sync: true);
        _inDoubt = null;
        RequireEqual(Content(_expected), Content(store));
        return store;
    }

    private void Use(LoggedStore store)
    {
        IEnumerator<bool>? emptying = null;
        for (int i = 0, age = 0; i < Writes; i++)
        {
            if (emptying is null && random.Next(30) == 0)
                emptying = store.Empty().GetEnumerator();
            if (emptying?.MoveNext() is false)
                emptying = null;
            Write(store);
            if (_background.Count > 0 && (random.Next(3) == 0 || ++age == 3))
            {
                _background.Dequeue().RunSynchronously();
                age = 0;
            }

            ReadOrInsert(store);
        }
    }

    private void Write(LoggedStore store)
    {
        _inDoubt = Draw();
        if (random.Next(10) == 0)
            store.Write(_inDoubt, sync: true);
        else
            store.WriteAhead(_inDoubt, sync: true, _ => RequireState(_disk.Tables.Snapshot()));
        _expected.Write(_inDoubt, sync: true);
        _inDoubt = null;
    }

    private void ReadOrInsert(LoggedStore store)
    {
        var (table, key) = (DrawTable(), DrawKey());
        switch (random.Next(24))
        {
            case 0: RequireEqual(Content(_expected), Content(store)); break;
            case 1: RequireEqual(Rows(table, _expected.Scan), Rows(table, store.Scan)); break;
            case 2: RequireState(((IStore)store).SnapshotOfState()); break;     // as the sender of a transfer
            case 3: RequireState(((IStore)store).InsertedState([]).Snapshot()); break;      // as a replica that starts again
            case 4: store.Queue.InsertAndReport(); break;
            default: RequireEqual([Value(_expected)], [Value(store)]); break;
        }

        string Value(IStore from) => from.Get(table, key) is { } value ? Convert.ToHexString(value) : "none";
    }

    private void RequireState(IStoreSnapshot snapshot)
    {
        using (snapshot)
            RequireEqual(Rows(Table.State, _expected.Scan), Rows(Table.State, snapshot.Scan));
    }

    private Task Later(Action action)
    {
        _background.Enqueue(new Task(action));
        return _background.Last();
    }

    private WriteSet Draw()
    {
        var writes = new WriteSet();
        var isChunk = random.Next(10) == 0;     // of a transfer: it replaces a range of the state
        if (isChunk)
            writes.DeleteRange(Table.State, DrawKey(), DrawKey());
        for (var i = random.Next(1, isChunk ? 4 : 5); i > 0; i--)
        {
            var (table, key) = (isChunk ? Table.State : DrawTable(), DrawKey());
            switch (random.Next(12))
            {
                case 0: writes.Delete(table, key); break;
                case 1: writes.DeleteRange(table, key, DrawKey()); break;
                default: writes.Put(table, key, new byte[random.Next(40)].Select(_ => (byte)random.Next(256)).ToArray()); break;
            }
        }

        return writes;
    }

    private Table DrawTable() => random.Next(10) switch { 0 => Table.Meta, < 4 => Table.State, _ => Table.Log };

    // Two logs and some keys beside them.
    private byte[] DrawKey() =>
        random.Next(8) == 0 ? [(byte)random.Next(3)] : [(byte)random.Next(2), 0, 0, 0, 0, 0, 0, 0, (byte)random.Next(30)];
}
