using Akka.Actor;

namespace Actors.Replication;

/// <summary>Prefetcher → replica: the rows of a parked read are in memory now.</summary>
internal sealed record Prefetched(string Client, Request Read, TimeSpan Deadline) : INoSerializationVerificationNeeded;

/// <summary>The reads that wait for their prefetch.</summary>
/// <remarks>
/// A read is parked only where the protocol would have sent its answer. The applied state has all that the read must see from then
/// on, and it only grows by committed entries. So the read needs no second confirmation, even if this replica has ceased to lead.
/// </remarks>
internal sealed class ParkedReads(ReplicaContext context, QueryRunner queries)
{
    private readonly HashSet<(string Client, long Sequence)> _parked = [];
    private List<Prefetched> _ready = [];

    /// <summary>Orders the prefetch, unless the read is a copy of a parked one. False when too many reads wait.</summary>
    public bool TryPark(string client, Request read)
    {
        if (_parked.Contains((client, read.Sequence)))
            return true;
        if (_parked.Count >= context.Settings.MaxPendingEntries)
            return false;
        _parked.Add((client, read.Sequence));
        var done = new Prefetched(client, read, context.Now + read.ReadTimeout);
        var (prefetch, rows, reads) = queries.PrefetchOf(read);
        context.Actor.Parent.Tell(new PrefetchOrder(prefetch, rows, reads, done.Deadline, context.Self, done), ActorRefs.NoSender);
        return true;
    }

    /// <summary>The read runs after the messages that are in the mailbox already, so that more answers share a message.</summary>
    public void OnPrefetched(Prefetched m)
    {
        _ready.Add(m);
        if (_ready.Count == 1)
            context.Self.Tell(new Ready(), ActorRefs.NoSender);
    }

    /// <summary>The prefetched reads whose clients still wait.</summary>
    public List<Prefetched> TakeReady()
    {
        (var ready, _ready) = (_ready, []);
        _parked.ExceptWith(ready.Select(each => (each.Client, each.Read.Sequence)));
        return ready.FindAll(each => context.Now < each.Deadline);
    }

    public sealed record Ready : INoSerializationVerificationNeeded;
}
