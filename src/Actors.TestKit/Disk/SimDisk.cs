using System.Diagnostics.CodeAnalysis;
using Actors.Storage;

namespace Actors.TestKit;

/// <summary>The disk of a simulated node. Synced data survives crashes.</summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "A simulated handle holds nothing that must be given back.")]
public sealed class SimDisk
{
    private readonly SimNode _node;
    private readonly SeededRandom _random;
    private readonly SortedTable[] _tables = [new(), new(), new()];
    private readonly List<Undo> _undo = [];
    private readonly Queue<int> _unsynced = [];             // the number of undo records of each unsynced write set
    private readonly Queue<(long At, long Writes)> _syncs = [];     // syncs that were not finished at the last check
    private readonly Queue<(long Ends, long Takes)> _latest = [];
    private readonly HashSet<byte[]> _cached = new(BytesComparer.Instance);
    private SimStore? _open;
    private long _writes;
    private long _stalledUntil;
    private bool _failNextSync;
    private long _insertionEnds;
    private long _syncBegan;
    private long _syncEnds;
    private Queue<Action> _insertions = new();      // of the open store

    internal SimDisk(SimNode node, SeededRandom random)
    {
        _node = node;
        _random = random;
        Volume = new Volume(() => Size?.Space, SimVolume.Reserve);
    }

    /// <summary>How the disk behaves from now on.</summary>
    public DiskFaults Faults { get; set; } = new();

    /// <summary>True when the store reports the size of a state. That costs a scan, so only runs that split by size ask for it.</summary>
    internal bool ReportsSizes { get; set; }

    /// <summary>Null for a disk without an end.</summary>
    internal SimVolume? Size { get; set; }

    /// <summary>What the node knows of <see cref="Size"/>.</summary>
    internal Volume Volume { get; }

    /// <summary>The shortest time of a sync, whatever <see cref="Faults"/> say. Default 0.</summary>
    public TimeSpan SyncsTake { get; set; }

    /// <summary>The shortest time between a write and the report that the tables have it.</summary>
    internal TimeSpan InsertsTake { get; set; }

    /// <summary>How long the first read of each row of the state takes from now on.</summary>
    internal TimeSpan ColdReadsTake { get; set; }

    /// <summary>True when an insertion is slow as often as a sync.</summary>
    internal bool HasSlowInsertions { get; init; }

    /// <summary>True while the disk is full: every write fails. The store stays failed until it is opened again with this set to false.</summary>
    public bool IsFull { get; set; }

    /// <summary>Write sets so far.</summary>
    public long Writes => _writes;

    /// <summary>Syncs that ended well so far.</summary>
    public long Syncs { get; private set; }

    /// <summary>How often it was wiped.</summary>
    public int Wipes { get; private set; }

    /// <summary>True after synced data was damaged or wiped.</summary>
    internal bool WasDamaged { get; private set; }

    /// <summary>True while a value on the disk may differ from the written one.</summary>
    internal bool IsRotten { get; private set; }

    /// <summary>The next sync fails.</summary>
    public void FailNextSync() => _failNextSync = true;

    /// <summary>When the running sync began. Null when none is running.</summary>
    internal TimeSpan? SyncingSince => _syncEnds > _node.World.Now ? new TimeSpan(_syncBegan) : null;

    /// <summary>The longest of the last syncs that have ended.</summary>
    internal TimeSpan LatestSync => LatestSyncAt(new TimeSpan(_node.World.Now));

    internal TimeSpan LatestSyncAt(TimeSpan time) =>
        new(_latest.Where(sync => sync.Ends <= time.Ticks).Select(sync => sync.Takes).Append(0).Max());

    /// <summary>Syncs that begin within <paramref name="duration"/> take until its end or longer.</summary>
    public void Stall(TimeSpan duration)
    {
        Note($"disk stalls for {duration.TotalSeconds} s");
        _stalledUntil = Math.Max(_stalledUntil, _node.World.LocalNow + duration.Ticks);
    }

    /// <summary>Flips one bit of one value of <paramref name="table"/>, chosen by seed; returns its key, or null when there is none to damage.</summary>
    public byte[]? Rot(Table table)
    {
        var rows = _tables[(int)table];
        if (rows.Count == 0)
            return null;
        var (key, value) = rows.At(_random.Next(rows.Count));
        if (value.Length == 0)
            return null;
        var bit = _random.Next(value.Length * 8);
        value = [.. value];
        value[bit / 8] ^= (byte)(1 << (bit % 8));
        rows.Put(key, value);
        (WasDamaged, IsRotten) = (true, true);
        Note($"bit {bit} of {table}/{Convert.ToHexString(key)} rots");
        return key;
    }

    /// <summary>Deletes everything on the disk.</summary>
    /// <exception cref="InvalidOperationException">The node is up.</exception>
    public void Wipe()
    {
        if (_node.IsUp)
            throw new InvalidOperationException($"the disk of {_node.Id} can be wiped only while the node is down");
        (WasDamaged, IsRotten) = (true, false);
        Wipes++;
        Note("disk is wiped");
        foreach (var table in _tables)
            table.Clear();
    }

    /// <summary>Ends all faults. A store that has failed must still be opened again.</summary>
    public void Heal()
    {
        Faults = new DiskFaults();
        SyncsTake = InsertsTake = TimeSpan.Zero;
        IsFull = false;
        _stalledUntil = 0;
        _failNextSync = false;
    }

    /// <summary>True when a write or a sync has failed and the store was not opened again since.</summary>
    internal bool HasFailed => _open is { HasFailed: true };

    internal SimStore Open()
    {
        if (HasFailed)
            LoseUnsynced();
        _open?.Dispose();
        _insertions = new();
        return _open = new SimStore(this, _node.Id);
    }

    internal void Crash()
    {
        _open?.Dispose();
        _open = null;
        LoseUnsynced();
    }

    internal byte[]? Get(Table table, ReadOnlySpan<byte> key) => _tables[(int)table].Get(key);

    /// <summary>Blocks the running actor, unless the row was read before.</summary>
    internal void AwaitRow(ReadOnlySpan<byte> key)
    {
        if (_cached.Add(key.ToArray()))
            _node.World.Block(ColdReadsTake.Ticks);
    }

    /// <summary>The value under <paramref name="key"/> that would certainly survive a crash now.</summary>
    internal byte[]? GetDurable(Table table, byte[] key)
    {
        ForgetSynced();
        foreach (var undo in _undo)
        {
            if (undo.Table == table && undo.Key.AsSpan().SequenceEqual(key))
                return undo.Before;
        }

        return Get(table, key);
    }

    internal IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to) => _tables[(int)table].Scan(from, to);

    /// <summary>The snapshots that were not disposed, also those from before a crash.</summary>
    internal int OpenSnapshots { get; private set; }

    internal IStoreSnapshot Snapshot()
    {
        OpenSnapshots++;
        return new View(this, Image());
    }

    internal SortedTable[] Image() => [.. _tables.Select(table => table.Copy())];

    /// <summary>Replaces everything on the disk by an <see cref="Image"/>. No store may be open.</summary>
    internal void Restore(SortedTable[] image)
    {
        MakeDurable();
        for (var i = 0; i < _tables.Length; i++)
            _tables[i] = image[i].Copy();
    }

    /// <summary>Applies a write set; throws when the disk is full.</summary>
    internal void Write(WriteSet writes)
    {
        if (IsFull)
            throw new StoreFailedException($"the disk of {_node.Id} is full");
        ForgetSynced();
        var before = _undo.Count;
        foreach (var operation in writes.Operations)
            Apply(operation);
        _unsynced.Enqueue(_undo.Count - before);
        _writes++;
        Volume.Measure();
    }

    /// <summary>Makes all writes so far durable. This blocks the running actor. Throws when the sync fails.</summary>
    internal void Sync()
    {
        var world = _node.World;
        var takes = _random.Between(Faults.MinSync, _random.Chance(Faults.Slow) ? Faults.SlowSync : Faults.MaxSync).Ticks;
        _syncBegan = world.LocalNow;
        world.Block(Math.Max(Math.Max(takes, SyncsTake.Ticks), _stalledUntil - world.LocalNow));
        _syncEnds = world.LocalNow;
        _latest.Enqueue((_syncEnds, _syncEnds - _syncBegan));
        if (_latest.Count > 2 * SyncTimes.Latest)
            _latest.Dequeue();
        if (_failNextSync || _random.Chance(Faults.SyncFailure))
        {
            _failNextSync = false;
            throw new StoreFailedException($"a sync of the disk of {_node.Id} failed");
        }

        Syncs++;
        _syncs.Enqueue((world.LocalNow, _writes));
    }

    /// <summary>Reports an insertion, after the earlier ones. It blocks no actor.</summary>
    /// <returns>True when it takes no time, and needs no report.</returns>
    internal bool Insert(Action report)
    {
        var isSlow = HasSlowInsertions && _random.Chance(Faults.Slow);
        var takes = InsertsTake + (isSlow ? _random.Between(Faults.MinSync, Faults.SlowSync) : TimeSpan.Zero);
        var waiting = _insertions;
        if (takes == TimeSpan.Zero && waiting.Count == 0)
            return true;
        waiting.Enqueue(report);
        var world = _node.World;
        _insertionEnds = Math.Max(waiting.Count > 1 ? _insertionEnds : 0, world.LocalNow + takes.Ticks);
        world.After(_insertionEnds - world.LocalNow, new ActionEvent(() => waiting.Dequeue()()) { Owner = world.RunningLife });
        return false;
    }

    /// <summary>Makes all writes so far durable at once, as an operating system does after a while.</summary>
    internal void MakeDurable()
    {
        _undo.Clear();
        _unsynced.Clear();
    }

    private void Apply(WriteSet.Operation operation)
    {
        var table = _tables[(int)operation.Table];
        switch (operation.Kind)
        {
            case WriteSet.Kind.Put:
                var key = operation.Key.ToArray();
                _undo.Add(new Undo(operation.Table, key, table.Put(key, operation.Value.ToArray())));
                break;
            case WriteSet.Kind.Delete:
                Delete(operation.Table, operation.Key.ToArray());
                break;
            case WriteSet.Kind.DeleteRange:
                foreach (var (inRange, _) in table.Scan(operation.Key.Span, operation.Value.ToArray()))
                    Delete(operation.Table, inRange);
                break;
        }
    }

    private void Delete(Table table, byte[] key)
    {
        if (_tables[(int)table].Delete(key) is { } old)
            _undo.Add(new Undo(table, key, old));
    }

    /// <summary>Drops the undo records of writes that a finished sync has made durable.</summary>
    private void ForgetSynced()
    {
        var durable = 0L;
        while (_syncs.TryPeek(out var sync) && sync.At <= _node.World.Now)
            durable = _syncs.Dequeue().Writes;
        var undos = 0;
        while (_writes - _unsynced.Count < durable)
            undos += _unsynced.Dequeue();
        _undo.RemoveRange(0, undos);
    }

    /// <summary>Keeps a part of the unsynced writes, from the first on, and undoes the others. The seed chooses how many.</summary>
    private void LoseUnsynced()
    {
        ForgetSynced();
        _syncs.Clear();
        var sets = _unsynced.ToArray();
        var kept = _random.Next(sets.Length + 1);
        foreach (var undos in sets.Skip(kept).Reverse())
        {
            for (var i = 0; i < undos; i++)
                Revert(_undo[^(i + 1)]);
            _undo.RemoveRange(_undo.Count - undos, undos);
        }

        if (sets.Length > 0)
            Note($"disk kept {kept} of {sets.Length} unsynced writes");
        _undo.Clear();
        _unsynced.Clear();
    }

    private void Revert(Undo undo)
    {
        if (undo.Before is null)
            _tables[(int)undo.Table].Delete(undo.Key);
        else
            _tables[(int)undo.Table].Put(undo.Key, undo.Before);
    }

    private void Note(string what) => _node.World.Trace.Note(_node.World.Now, "*", _node.Id.Value, what);

    private sealed class View(SimDisk disk, SortedTable[] tables) : IStoreSnapshot
    {
        public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to) => tables[(int)table].Scan(from, to);

        public void Dispose() => disk.OpenSnapshots--;
    }

    private readonly record struct Undo(Table Table, byte[] Key, byte[]? Before);
}
