using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text.Json;

namespace Actors.Clustering;

/// <summary>The <see cref="ClusterReport"/> as metrics. A collection reports the last examination, and starts the next one.</summary>
/// <remarks>So nothing is sent while no program collects. While the root has a leader, only that node examines the cluster.</remarks>
internal sealed class ClusterMeter
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);
    private static readonly ConcurrentDictionary<ClusterMeter, bool> Living = [];
    private static readonly Meter Meter = new("Actors");

    private readonly ClusterNode _node;
    private readonly Action _examine;
    private volatile ClusterReport? _health;

    static ClusterMeter()
    {
        Meter.CreateObservableGauge(
            "actors.cluster.survives", () => Living.Keys.Select(node => node.Survives()), "{failure}",
            "How many more failures the weakest group survives; -1 when it takes no writes, NaN where another node reports it");
        Meter.CreateObservableGauge(
            "actors.cluster.stuck", () => Living.Keys.SelectMany(node => node.Stuck()), "{trouble}",
            "Stuck groups, hand-overs and decommissions, by kind");
    }

    public ClusterMeter(ClusterNode node)
    {
        _node = node;
        _examine = node.Jobs.OnDemand("examine the cluster", async stop =>
        {
            _health = await node.Admin.ExamineAsync(null, stop).ConfigureAwait(false) with { Replicas = [] };
            await Task.Delay(Pause, node.Time, stop).ConfigureAwait(false);
        });
    }

    private KeyValuePair<string, object?> Tag => new("node", _node.Id.Value);

    /// <summary>A kind as the metrics and the HTTP API write it.</summary>
    public static string WordOf(TroubleKind kind) => JsonNamingPolicy.KebabCaseLower.ConvertName(kind.ToString());

    /// <summary>Reports until the node stops.</summary>
    public void Start()
    {
        Living[this] = true;
        _node.Jobs.Stopping.Register(() => Living.TryRemove(this, out _));
    }

    /// <summary>The last result; null where another node reports.</summary>
    public ClusterReport? Collect()
    {
        if (_node.Root!.Local is { LeadsRoot: false, Condition: "" } or { Refusal: not null })
            return _health = null;
        _examine();
        return _health;
    }

    // A series that is left out would keep its last value in OpenTelemetry.
    private Measurement<double> Survives() => new(Collect()?.Weakest?.Survives ?? double.NaN, Tag);

    private IEnumerable<Measurement<long>> Stuck()
    {
        var troubles = Collect()?.Troubles ?? [];
        return Enum.GetValues<TroubleKind>().Select(kind => new Measurement<long>(
            troubles.Count(trouble => trouble.Kind == kind), Tag, new KeyValuePair<string, object?>("kind", WordOf(kind))));
    }
}
