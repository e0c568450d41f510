using Actors.Timing;

namespace Actors.Replication;

/// <summary>Runs the queries of a replica, each until shortly before its client gives up. The group waits meanwhile.</summary>
/// <param name="longest">The limit for clients that would wait longer.</param>
/// <param name="guard">Null unless the class runs once.</param>
internal sealed class QueryRunner(Applier applier, IClock clock, TimeSpan longest, CallGuard? guard)
{
    /// <summary>The rest of the time-out is for the way of the refusal.</summary>
    private const double ShareOfTimeout = 0.9;

    /// <summary>A pause of the process must not refuse an ordinary query whose client is impatient.</summary>
    private static readonly TimeSpan ShortestTimeout = TimeSpan.FromSeconds(1);

    private readonly QueryDeadline _deadline = applier.State.Calls!.Deadline = new QueryDeadline(clock);
    private readonly ReadTimer _lookups = new(clock);
    private readonly ReadTimer _scans = new(clock);
    private OverdueQuery? _overdue;

    /// <summary>Raised before each query.</summary>
    public event Action? Begins;

    /// <summary>True when the last query had to be ended.</summary>
    public bool WasOverdue => _deadline.Overrun is not QueryOverrun.None;

    /// <summary>Null when the query needs a prefetch, because queries of its kind wait for the disk at present.</summary>
    /// <param name="reads">From <see cref="ReadsOf"/>.</param>
    /// <param name="through">See <see cref="Applier.Query"/>.</param>
    public Applied? RunIfWarm(in Request read, QueryReads reads, IStateReader? through = null)
    {
        var timer = TimerOf(reads);
        if (timer is { IsCold: true })
            return null;
        applier.State.Timer = timer;
        try
        {
            return Run(read, through);
        }
        catch (ColdStateException)
        {
            return null;
        }
        finally
        {
            applier.State.Timer = null;
        }
    }

    /// <summary>For a read that <see cref="RunIfWarm"/> has not run.</summary>
    public (Prefetch Prefetch, StoredRows Rows, QueryReads Reads) PrefetchOf(in Request read)
    {
        // A later query of the same batch may have changed the kind.
        var reads = ReadsOf(read) is QueryReads.Lookup ? QueryReads.Lookup : QueryReads.Scan;
        return (applier.Prefetches!.PrefetchOf(read.Payload, applier.State), applier.State.StoredRows(TimerOf(reads)!), reads);
    }

    public Applied RunPrefetched(in Request read)
    {
        applier.State.IsPrefetched = true;
        var answer = Run(read, through: null);
        applier.State.IsPrefetched = false;
        return answer;
    }

    public QueryReads ReadsOf(in Request read) => applier.Prefetches?.ReadsOf(read.Payload.Span) ?? QueryReads.InPlace;

    private ReadTimer? TimerOf(QueryReads reads) => reads switch
    {
        QueryReads.Lookup => _lookups,
        QueryReads.Scan => _scans,
        _ => null,
    };

    private Applied Run(in Request read, IStateReader? through)
    {
        var timeout = TimeSpan.FromTicks(Math.Clamp(read.ReadTimeout.Ticks, Math.Min(ShortestTimeout.Ticks, longest.Ticks), longest.Ticks));
        var limit = timeout * ShareOfTimeout;
        var start = clock.Elapsed;
        _deadline.Begin(start + limit);
        if (start >= _overdue?.Until)
            _overdue = null;
        if (_overdue?.Covers(read.Payload.Span, limit) is true)
            return _overdue.Refusal;

        Begins?.Invoke();
        var answer = guard is not null && applier.OnceFrom > 0 ? guard.Query(read.Payload, through) : applier.Query(read.Payload, through);
        if (!WasOverdue)
            return answer;

        var setting = timeout == longest ? "actors.call-timeout" : "the time-out of the request";
        var line = _deadline.Overrun is QueryOverrun.Stack
            ? "the query has nearly filled the stack: end its recursion, also when the data has a cycle"
            : $"the query has run for {limit.TotalSeconds:0.#} s without an end: let it read less, or raise {setting}";
        var refusal = new Applied(Outcome.Failed, default, applier.Revision, line);
        var end = clock.Elapsed;
        _overdue = new OverdueQuery(read.Payload.ToArray(), limit, Until: end + (end - start), refusal);
        return refusal;
    }

    /// <summary>Its client has sent copies while it ran. They get the same refusal at once, so the group serves again.</summary>
    private sealed record OverdueQuery(byte[] Query, TimeSpan Limit, TimeSpan Until, Applied Refusal)
    {
        /// <summary>False for another query, and for a new try with clearly more time.</summary>
        public bool Covers(ReadOnlySpan<byte> query, TimeSpan limit) => limit * ShareOfTimeout <= Limit && query.SequenceEqual(Query);
    }
}
