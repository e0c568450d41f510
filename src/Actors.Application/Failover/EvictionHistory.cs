using Actors.Hosting.Monitoring;
using Actors.Persistence.Failover;
using Actors.Timing;

namespace Actors.Persistence.Monitoring;

/// <summary>The latest evictions that this process has seen. Thread-safe.</summary>
/// <remarks>They are only in memory. An evicted node learns of its own eviction from the histories of the others.</remarks>
internal sealed class EvictionHistory(IClock clock, TimeProvider time)
{
    public const int Kept = 32;

    private readonly Lock _lock = new();
    private readonly List<(Eviction Eviction, TimeSpan Since)> _latest = [];
    private readonly Dictionary<string, long> _counts = EvictionReasons.All.ToDictionary(reason => reason, _ => 0L);

    /// <summary>How many evictions this process has seen, for each reason.</summary>
    public IReadOnlyDictionary<string, long> Counts()
    {
        lock (_lock)
            return _counts.ToDictionary();
    }

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<Eviction> Latest()
    {
        lock (_lock)
            return _latest.ConvertAll(each => each.Eviction.IsOver ? each.Eviction : UntilNow(each.Eviction, each.Since));
    }

    /// <summary>Notes a verdict, and returns the word for its reason.</summary>
    public string Begin(string run, string member, EvictionCause? cause)
    {
        var eviction = new Eviction(run, member, WordOf(cause?.Reason), time.GetUtcNow(), Seconds: 0, IsOver: false);
        lock (_lock)
        {
            _counts[eviction.Reason]++;
            _latest.Add((eviction, cause?.Since ?? clock.Elapsed));
            if (_latest.Count > Kept)
                _latest.RemoveAt(0);
        }

        return eviction.Reason;
    }

    /// <summary>Notes that the shards of a run can start elsewhere.</summary>
    public void End(string run)
    {
        lock (_lock)
        {
            var index = _latest.FindIndex(each => each.Eviction.Run == run);
            if (index < 0)
                return;
            var (eviction, since) = _latest[index];
            _latest[index] = (UntilNow(eviction, since) with { IsOver = true }, since);
        }
    }

    private static string WordOf(EvictionReason? reason) => reason switch
    {
        EvictionReason.Silent => EvictionReasons.Silent,
        EvictionReason.Ended => EvictionReasons.Ended,
        EvictionReason.BrokenLink => EvictionReasons.BrokenLink,
        EvictionReason.BlockedPool => EvictionReasons.BlockedPool,
        EvictionReason.Downed => EvictionReasons.Downed,
        _ => EvictionReasons.Unknown,
    };

    private Eviction UntilNow(Eviction eviction, TimeSpan since) =>
        eviction with { Seconds = Math.Round((clock.Elapsed - since).TotalSeconds, 2) };
}
