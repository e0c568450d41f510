using Actors.Hosting;
using Actors.Membership;
using Actors.Storage;
using Actors.TestKit;

namespace Actors.Simulator;

/// <summary>Stands in for RocksDB. A power loss keeps the writes up to the last sync, and the first few of the later ones.</summary>
internal sealed class MemoryDisk(SeededRandom random, Action onWrite)
{
    private readonly Incarnation _incarnation = Incarnation.Draw(random);
    private readonly List<InMemoryStore> _versions = [new()];       // the first one is synced; also the lock

    public DiskFaults Faults { get; set; } = new();

    /// <summary>No sync ends before this task.</summary>
    public Task Stall { get; set; } = Task.CompletedTask;

    public NodeStore Open(WorkOwner process)
    {
        lock (_versions)
            return new NodeStore(new Handle(this, _versions[^1].Copy(), process), _incarnation);
    }

    public void LosePower()
    {
        lock (_versions)
        {
            var kept = _versions[random.Next(_versions.Count)];
            _versions.RemoveAll(version => version != kept);
        }
    }

    private void Keep(InMemoryStore version, bool sync, WorkOwner process)
    {
        TimeSpan takes;
        lock (_versions)
        {
            if (process.IsDead)     // in real time, its threads still run
                throw new StoreFailedException($"{process.Name} has ended");
            _versions.Add(version);
            takes = random.Between(Faults.MinSync, random.Chance(Faults.Slow) ? Faults.SlowSync : Faults.MaxSync);
        }

        if (!sync)
            return;
        onWrite();
        Stall.Wait();
        Thread.Sleep((int)Math.Ceiling(takes.TotalMilliseconds));
        lock (_versions)
            _versions.RemoveRange(0, Math.Max(0, _versions.IndexOf(version)));
    }

    private sealed class Handle(MemoryDisk disk, InMemoryStore store, WorkOwner process) : IStore
    {
        public byte[]? Get(Table table, ReadOnlySpan<byte> key) => store.Get(table, key);

        public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to) => store.Scan(table, from, to);

        public IStoreSnapshot Snapshot() => store.Snapshot();

        public void Write(WriteSet writes, bool sync)
        {
            store.Write(writes, sync);
            disk.Keep(store.Copy(), sync, process);
        }

        public void Dispose()
        {
        }
    }
}
