using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Actors.Clustering;
using Actors.Membership;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Timing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Erasing;

/// <summary>Hears from the journal of open erasures, starts their work, and reports a missed bound. Without any, it does nothing.</summary>
internal sealed class ErasureWatch
{
    private static readonly WeakSet<ErasureWatch> Living = new();
    private static readonly Meter Meter = new("Actors");

    private readonly ConcurrentDictionary<string, long> _oldest = [];
    private readonly ClusterNode _node;
    private readonly ErasureBound _bound;
    private readonly ErasureSurvey _survey;
    private readonly AutomaticPurge _purge;
    private readonly ErasureListing _listing;
    private readonly Action _startPurge;
    private readonly Action _startListing;

    static ErasureWatch() => Meter.CreateObservableGauge(
        "actors.erasure.overdue",
        () => Living.Items.Select(watch => new Measurement<double>(watch.Overdue.TotalSeconds, watch.Tag)),
        "s", "How long an erasure has been incomplete beyond actors.erase-within; usually 0");

    public ErasureWatch(ClusterNode node, ErasureBound bound, ErasureSurvey survey, AutomaticPurge purge, ErasureListing listing)
    {
        _node = node;
        _bound = bound;
        _survey = survey;
        _purge = purge;
        _listing = listing;
        _startPurge = node.Jobs.OnDemand("purge erased data", purge.RunAsync);
        _startListing = node.Jobs.OnDemand("list the erasures", listing.RunAsync);
    }

    private KeyValuePair<string, object?> Tag => new("node", _node.Id.Value);

    /// <summary>That of the oldest open erasure; zero without one.</summary>
    private TimeSpan Age => _oldest.Values.DefaultIfEmpty(ErasureLedger.NoneOpen).Min() is not ErasureLedger.NoneOpen and var oldest
        ? _node.Time.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds(oldest)
        : TimeSpan.Zero;

    private TimeSpan Overdue => TimeSpan.FromTicks(Math.Max(0, (Age - _bound.Limit).Ticks));

    public void Start(PersistenceGroups journals)
    {
        journals.ErasuresSeen += OnErasuresSeen;
        Living.Add(this);
        _node.Jobs.Stopping.Register(() => Living.Remove(this));
    }

    /// <summary>An entity of this node was erased. A restore a moment later must not bring it back.</summary>
    public void OnErased()
    {
        if (_listing.Target is not null)
            _startListing();
    }

    public HealthCheckResult Check()
    {
        if (Overdue == TimeSpan.Zero)
            return HealthCheckResult.Healthy();
        var reason = _purge.Obstacle is [_, ..] known ? known : "'actors purge' names the obstacle";
        return HealthCheckResult.Degraded($"an erasure is older than {ErasureBound.Setting}, and its data is not purged: {reason}");
    }

    private void OnErasuresSeen(string group, long? oldest)
    {
        if (!_survey.HasGroup(group))
            return;
        _oldest[group] = oldest ?? ErasureLedger.NoneOpen;
        if (oldest is null || !_node.Leads(new GroupId(_survey.FirstGroup!)))
            return;

        // A target may still come while the erasure is open.
        if (_listing.Target is not null || Age == TimeSpan.Zero)
            _startListing();
        if (Age >= _bound.PurgeAfter)
            _startPurge();
    }
}
