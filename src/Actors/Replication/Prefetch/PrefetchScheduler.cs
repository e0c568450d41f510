using Actors.Storage;
using Actors.Timing;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>Replica → node: run a prefetch, and then send <paramref name="Completion"/> to <paramref name="ReplyTo"/>.</summary>
/// <param name="Deadline">Nobody waits for the query after this time, so its remaining reads are left out.</param>
internal sealed record PrefetchOrder(
    Prefetch Prefetch, StoredRows Rows, QueryReads Reads, TimeSpan Deadline, IActorRef ReplyTo, object Completion)
    : INoSerializationVerificationNeeded;

/// <summary>Shares a node's disk among the prefetches of all its groups. Its children read, on threads that may wait.</summary>
internal sealed class PrefetchScheduler(SyncTimes syncs, IClock clock) : UntypedActor
{
    /// <summary>A faster rebuild would take the processors from the writes, also where the disk has room for it.</summary>
    private const int MostScanReaders = 6;

    private readonly Queue<Work> _lookups = new();
    private readonly Queue<Work> _scans = new();
    private readonly Queue<Work> _forks = new();        // after new scans, so that a short scan need not wait for a long one
    private readonly Stack<IActorRef> _idle = new();
    private readonly ReaderLimit _limit = new();
    private int _running;
    private int _runningScans;

    public static Props Props(SyncTimes syncs, IClock clock) =>
        LocalProps.Create(() => new PrefetchScheduler(syncs, clock)).WithDispatcher(ActorsConfig.RelayDispatcher);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case PrefetchOrder m: (m.Reads is QueryReads.Lookup ? _lookups : _scans).Enqueue(new Work(new Job(m), m.Prefetch)); break;
            case Done m: OnDone(m); break;
            default: Unhandled(message); break;
        }

        var now = clock.Elapsed;
        _limit.Adapt(syncs.At(now), now);
        while (_running < _limit.Value && NextQueue().TryDequeue(out var work))
        {
            if (now < work.Job.Order.Deadline)
                Start(work);
            else
                End(work);
        }
    }

    // Lookups go first, but one reader stays for the scans.
    private Queue<Work> NextQueue()
    {
        var scans = _scans.Count > 0 ? _scans : _forks;
        var scanReaders = _lookups.Count == 0 ? MostScanReaders : 1;
        return scans.Count > 0 && _runningScans < scanReaders ? scans : _lookups;
    }

    private void Start(Work work)
    {
        Count(work, +1);
        if (!_idle.TryPop(out var reader))
            reader = Context.ActorOf(Akka.Actor.Props.Create<Reader>().WithDispatcher(ActorsConfig.ReadDispatcher));
        reader.Tell(work, Self);
    }

    private void OnDone(Done m)
    {
        Count(m.Work, -1);
        _idle.Push(Sender);
        if (m.Work.IsAwaited)
            m.Work.Job.Open += m.Rows.Forks.Count;
        m.Rows.Ahead.ForEach(next => _forks.Enqueue(m.Work with { Prefetch = next, IsAwaited = false }));
        m.Rows.Forks.ForEach(fork => _forks.Enqueue(m.Work with { Prefetch = fork }));
        End(m.Work);
    }

    private void Count(Work work, int change)
    {
        _running += change;
        if (work.Job.Order.Reads is QueryReads.Scan)
            _runningScans += change;
    }

    private static void End(Work work)
    {
        if (!work.IsAwaited)
            return;
        if (--work.Job.Open == 0)
            work.Job.Order.ReplyTo.Tell(work.Job.Order.Completion, ActorRefs.NoSender);
    }

    private sealed class Job(PrefetchOrder order)
    {
        public PrefetchOrder Order => order;

        /// <summary>The prefetch and its forks, as far as they have not ended.</summary>
        public int Open { get; set; } = 1;
    }

    private sealed record Work(Job Job, Prefetch Prefetch, bool IsAwaited = true) : INoSerializationVerificationNeeded;

    private sealed record Done(Work Work, StoredRows Rows) : INoSerializationVerificationNeeded;

    private sealed class Reader : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            var work = (Work)message;
            var rows = work.Job.Order.Rows with { Forks = [], Ahead = [] };
            try
            {
                work.Prefetch(rows);
            }
            catch (Exception)
            {
                // A flush may have changed the rows meanwhile. The query itself will meet each real fault again.
            }

            Sender.Tell(new Done(work, rows), Self);
        }
    }
}
