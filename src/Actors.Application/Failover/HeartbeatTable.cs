using Actors.Replication;

namespace Actors.Persistence.Failover;

/// <summary>Answers the reads of the roster at one replica, and tells each reader who else has read.</summary>
/// <remarks>
/// This knowledge is not replicated. It decides only when a member is suspected, and safety does not depend on that. Unlike Akka's
/// heartbeats, the reads never wait behind the application's messages.
/// </remarks>
internal sealed class HeartbeatTable
{
    private const int MaxRuns = 1_024;

    private readonly Dictionary<long, (long Answers, long Read)> _last = [];
    private HeartbeatMark _mark;

    public RosterAnswer Answer(RosterQuery query, IStateReader state)
    {
        if (_last.Count >= MaxRuns)     // most of them have ended
            _last.Clear();
        _mark = _last.Count == 0 ? new HeartbeatMark(query.Key ^ query.Answers, 1) : _mark with { Reads = _mark.Reads + 1 };

        // Behind a one-way cut, a member keeps asking, but gets no lease. It must count as silent.
        if (!_last.TryGetValue(query.Key, out var last) || query.Answers > last.Answers)
            _last[query.Key] = (query.Answers, _mark.Reads);
        var present = _last.Where(run => run.Value.Read > query.Since.Reads).Select(run => run.Key);
        var stored = state.Annex;
        var news = Roster.VersionOf(stored) == query.Version ? null : stored ?? [];
        return new RosterAnswer(_mark, query.Since.Replica == _mark.Replica ? [.. present] : null, news);
    }
}
