using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text;
using Actors.Membership;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Akka.Event;

namespace Actors.EntityRuntime;

/// <summary>The copies of entities on this node. It loads one for an entity that is read often between its writes.</summary>
internal sealed class EntityCopies(EntityHost host, IServiceProvider services)
{
    /// <summary>A load costs about as much as a few asks of the owner.</summary>
    private const int ReadsBeforeLoad = 6;
    private const int MaxLoads = 16;
    private const long MaxBytes = 64 << 20;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(10);

    private static readonly Counter<long> Reads = new Meter("Actors")
        .CreateCounter<long>("actors.entity.copy.reads", "{request}", "The reads that a copy on the caller's node has answered");

    private readonly ConcurrentDictionary<(Type Class, string Id), EntityCopy> _copies = [];

    /// <summary>By the hash of an id: its last change, and the reads since in the lowest byte. A race only miscounts.</summary>
    private readonly ulong[] _misses = new ulong[1 << 15];
    private long _bytes;
    private int _loads;
    private int _isSweeping;
    private int _isAsking;

    /// <summary>False when the owner must answer.</summary>
    public bool TryAnswer(Type type, string id, object request, out ReadOnlyMemory<byte> reply)
    {
        reply = default;
        if (!_copies.TryGetValue((type, id), out var copy) || copy.IsOutdated)
        {
            NoteMiss(type, id, outdated: copy);
            return false;
        }

        if (!copy.TryAnswer(request, out reply))
            return false;
        Reads.Add(1);
        return true;
    }

    private void NoteMiss(Type type, string id, EntityCopy? outdated)
    {
        if (outdated is not null)
            Remove((type, id), outdated);
        if (host.Journal.Known is not { } groups || host.FindClass(type) is not { } hosted)
            return;
        var address = hosted.AddressOf(id, groups);
        if (!host.Node.MemberLeases.TryGetValue(new GroupId(address.Group), out var lease))
            return;
        var hash = MemberLease.HashOf(Encoding.UTF8.GetBytes(address.PersistenceId));
        var changedAt = lease.ChangedAt(hash);
        if (!IsReadOften(hash, changedAt))
            return;
        var hasRoom = Volatile.Read(ref _loads) < MaxLoads && Volatile.Read(ref _bytes) < MaxBytes;
        if (!lease.IsInUse)
            AllowCopies(groups.Unchecked[groups.IndexOf(address.PersistenceId)]);
        else if (hasRoom && lease.Holds() && lease.IsCommitted(changedAt))
            Load(new EntityCopy(host, hosted, new EntityFactory(services, type, id), lease, hash, changedAt), type, groups, address);
    }

    private bool IsReadOften(ulong hash, long changedAt)
    {
        ref var slot = ref _misses[(hash >> 16) % (ulong)_misses.Length];
        var tag = (hash + (ulong)changedAt) << 8;
        var reads = slot >> 8 == tag >> 8 ? (slot & byte.MaxValue) + 1 : 1;
        slot = tag | (reads % ReadsBeforeLoad);
        return reads == ReadsBeforeLoad;
    }

    // The load must not run in the caller's trace, or count as one of its writes.
    private void Load(EntityCopy copy, Type type, JournalGroups groups, EntityAddress address)
    {
        Interlocked.Increment(ref _loads);
        ThreadPool.UnsafeQueueUserWorkItem(_ => _ = LoadAsync(copy, (type, address.Id), groups, address), state: null);
    }

    // A copy without a state stays too, so that an entity that cannot have one is not loaded again and again.
    private async Task LoadAsync(EntityCopy copy, (Type, string) key, JournalGroups groups, EntityAddress address)
    {
        try
        {
            await copy.LoadAsync(groups, address).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            host.Log.Debug("'{0}' gets no copy: {1}", address.PersistenceId, e.Message);
        }

        Interlocked.Decrement(ref _loads);
        if (Interlocked.Exchange(ref _isSweeping, 1) == 0)
            host.Node.Jobs.RepeatAction("drop unused copies of entities", SweepInterval, Sweep);
        if (_copies.TryAdd(key, copy))
            Interlocked.Add(ref _bytes, copy.Bytes);
        else
            copy.Dispose();
    }

    private void AllowCopies(JournalClient journal)
    {
        if (Interlocked.Exchange(ref _isAsking, 1) == 0)
            ThreadPool.UnsafeQueueUserWorkItem(_ => _ = AllowCopiesAsync(journal), state: null);
    }

    private async Task AllowCopiesAsync(JournalClient journal)
    {
        await journal.Entities.AllowCopiesAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Volatile.Write(ref _isAsking, 0);
    }

    // This also takes the data of an erased entity out of the memory.
    private void Sweep()
    {
        foreach (var (key, copy) in _copies)
        {
            if (copy.IsOutdated || !copy.WasUsed)
                Remove(key, copy);
            copy.WasUsed = false;
        }
    }

    private void Remove((Type, string) key, EntityCopy copy)
    {
        if (!_copies.TryRemove(KeyValuePair.Create(key, copy)))
            return;
        Interlocked.Add(ref _bytes, -copy.Bytes);
        copy.Dispose();
    }
}
