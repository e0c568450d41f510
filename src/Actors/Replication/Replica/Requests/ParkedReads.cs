using Actors.Wire;
using Akka.Actor;
using Akka.Dispatch;

namespace Actors.Replication;

/// <summary>A read that waits. As a message after a prefetch, it says that the read's rows are in memory now.</summary>
internal sealed record ParkedRead(string Client, Request Read, TimeSpan Deadline, bool IsPrefetched) : INoSerializationVerificationNeeded;

/// <summary>The reads that wait for their prefetch, and the scans that wait until the replica has handled its other messages.</summary>
/// <remarks>
/// A read is parked only where the protocol would have sent its answer. The applied state has all that the read must see from then
/// on, and it only grows by committed entries. So the read needs no second confirmation, even if this replica has ceased to lead.
/// </remarks>
internal sealed class ParkedReads(ReplicaContext context, QueryRunner queries) : ICorked
{
    /// <summary>After scans of so much time, all messages in the mailbox go first.</summary>
    private static readonly TimeSpan ScanTurn = TimeSpan.FromMilliseconds(5);

    private readonly HashSet<(string Client, long Sequence)> _parked = [];
    private readonly Queue<ParkedRead> _lookups = new();
    private readonly Queue<ParkedRead> _scans = new();
    private readonly Dispatchers _dispatchers = context.Actor.System.Dispatchers;
    private TimeSpan _scanned;      // since the last turn began
    private bool _isTurnDue;

    /// <summary>Null when the read must be parked.</summary>
    public Applied? RunIfQuick(in Request read)
    {
        var reads = queries.ReadsOf(read);
        if (reads is not QueryReads.Scan)
            return queries.RunIfWarm(read, reads);
        var mustWait = _scanned >= ScanTurn || _scans.Count > 0;
        return mustWait ? null : RunScan(read, isPrefetched: false);
    }

    /// <summary>Drops the copy of a parked read. False when too many reads wait.</summary>
    public bool TryPark(string client, Request read)
    {
        if (_parked.Contains((client, read.Sequence)))
            return true;
        if (_parked.Count >= context.Settings.MaxPendingEntries)
            return false;
        _parked.Add((client, read.Sequence));
        var parked = new ParkedRead(client, read, context.Now + read.ReadTimeout, IsPrefetched: false);
        if (queries.ReadsOf(read) is QueryReads.Scan)
            Enqueue(parked);
        else
            Prefetch(parked);
        return true;
    }

    /// <summary>The read runs after the messages that are in the mailbox already. So more answers share a message, too.</summary>
    public void Enqueue(ParkedRead parked)
    {
        (queries.ReadsOf(parked.Read) is QueryReads.Lookup ? _lookups : _scans).Enqueue(parked);
        AskForTurn();
    }

    /// <summary>Runs all prefetched lookups, and scans for one turn.</summary>
    public List<(ParkedRead Parked, Applied Answer)> TakeTurn(AnswerBudget budget)
    {
        (_scanned, _isTurnDue) = (TimeSpan.Zero, false);
        var answers = new List<(ParkedRead, Applied)>();
        while (!budget.IsSpent && _lookups.TryDequeue(out var lookup))
            Answer(lookup, () => queries.RunPrefetched(lookup.Read));
        while (!budget.IsSpent && _scanned < ScanTurn && _scans.TryDequeue(out var scan))
            Answer(scan, () => RunScan(scan.Read, scan.IsPrefetched));
        if (_lookups.Count + _scans.Count > 0)
            AskForTurn();
        return answers;

        void Answer(ParkedRead parked, Func<Applied?> run)
        {
            var isAwaited = context.Now < parked.Deadline;
            var answer = isAwaited ? run() : null;
            if (answer is { } result)
                answers.Add((parked, budget.Count(result, queries.WasOverdue)));
            if (isAwaited && answer is null)
                Prefetch(parked);
            else
                _parked.Remove((parked.Client, parked.Read.Sequence));
        }
    }

    public void Uncork() => _dispatchers.Lookup(ActorsConfig.ReadDispatcher).Schedule(SendTurn);

    private Applied? RunScan(in Request read, bool isPrefetched)
    {
        var start = context.Now;
        var answer = isPrefetched ? queries.RunPrefetched(read) : queries.RunIfWarm(read, queries.ReadsOf(read));
        _scanned += context.Now - start;
        if (_scanned >= ScanTurn)
            AskForTurn();
        return answer;
    }

    private void Prefetch(ParkedRead parked)
    {
        var (prefetch, rows, reads) = queries.PrefetchOf(parked.Read);
        var order = new PrefetchOrder(prefetch, rows, reads, parked.Deadline, context.Self, parked with { IsPrefetched = true });
        context.Actor.Parent.Tell(order, ActorRefs.NoSender);
    }

    // A replica may run on a thread of the network. Turn after turn of scans would keep that thread from reading and sending.
    // So their next turn comes from another thread, when this one has ended its batch.
    private void AskForTurn()
    {
        if (_isTurnDue)
            return;
        _isTurnDue = true;
        if (_scanned < ScanTurn)
            SendTurn();
        else if (!Cork.Hold(this))
            Uncork();
    }

    private void SendTurn() => context.Self.Tell(new Turn(), ActorRefs.NoSender);

    public sealed record Turn : INoSerializationVerificationNeeded;
}
