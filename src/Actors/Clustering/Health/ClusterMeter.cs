using System.Diagnostics.Metrics;
using System.Text.Json;
using Actors.Backups;
using Actors.Timing;

namespace Actors.Clustering;

/// <summary>The <see cref="ClusterReport"/> as metrics. A collection reports the last examination, and starts the next one.</summary>
/// <remarks>So nothing is sent while no program collects. While the root has a leader, only that node examines the cluster.</remarks>
internal sealed class ClusterMeter
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);
    private static readonly WeakSet<ClusterMeter> Living = new();
    private static readonly Meter Meter = new("Actors");

    private readonly ILocalGroups _node;
    private readonly LocalRoot _local;
    private readonly ClusterBackups _backups;
    private readonly Action _examine;
    private readonly Action _compareClocks;
    private volatile ClusterReport? _health;

    static ClusterMeter()
    {
        Meter.CreateObservableGauge(
            "actors.cluster.survives", () => Living.Items.Select(node => node.Survives()), "{failure}",
            "How many more failures the weakest group survives; -1 when it takes no writes, NaN where another node reports it");
        Meter.CreateObservableGauge(
            "actors.cluster.stuck", () => Living.Items.SelectMany(node => node.Stuck()), "{trouble}",
            "Stuck groups, hand-overs and decommissions, by kind");
        Meter.CreateObservableGauge(
            "actors.transfer.progress", () => Living.Items.SelectMany(node => node.Transfers()), null,
            "The share of a group's state that a member has fetched");
        Meter.CreateObservableGauge(
            "actors.store.damaged", () => Living.Items.Select(node => node.Damaged()), null, "1 when a file of the store is damaged");
        AgeGauge("actors.backup.age", "The age of the last good backup; -1 without one", status => status.LastGoodAge);
        BackupGauge(
            "actors.backup.interval", "s", "actors.backup.every; 0 without a schedule", status => status.Every?.TotalSeconds ?? 0);
        AgeGauge(
            "actors.backup.point.age", "The age of the newest increment or good backup; -1 without one", status => status.LastPointAge);
        BackupGauge(
            "actors.backup.point.interval", "s", "actors.backup.increment-every; 0 without increments",
            status => status.IncrementEvery?.TotalSeconds ?? 0);
        BackupGauge(
            "actors.backup.failed", null, "1 when the last scheduled backup has failed", status => status.Failure is "" ? 0 : 1);
        BackupGauge(
            "actors.backup.twin", null, "1 when the target has backups of a cloned cluster", status => status.Twin is "" ? 0 : 1);
        BackupGauge(
            "actors.restore.awaited", null, "1 until actors.restore-from is done", status => status.AwaitedRestore is "" ? 0 : 1);
    }

    public ClusterMeter(ILocalGroups node, Examination examination, LocalRoot local, ClusterBackups backups)
    {
        _node = node;
        _local = local;
        _backups = backups;
        _compareClocks = node.Jobs.OnDemand("compare the clocks", backups.CompareClocksAsync);
        _examine = node.Jobs.OnDemand("examine the cluster", async stop =>
        {
            _health = await examination.RunAsync(null).WaitAsync(stop).ConfigureAwait(false) with { Replicas = [] };
            await Task.Delay(Pause, node.Time, stop).ConfigureAwait(false);
        });
    }

    private KeyValuePair<string, object?> Tag => new("node", _node.Id.Value);

    /// <summary>A kind as the metrics and the HTTP API write it.</summary>
    public static string WordOf(TroubleKind kind) => JsonNamingPolicy.KebabCaseLower.ConvertName(kind.ToString());

    /// <summary>Reports until the node stops.</summary>
    public void Start()
    {
        Living.Add(this);
        _node.Jobs.Stopping.Register(() => Living.Remove(this));
    }

    /// <summary>The last result; null where another node reports.</summary>
    public ClusterReport? Collect()
    {
        if (_local is { LeadsRoot: false, Condition: "" } or { Refusal: not null })
            return _health = null;
        _examine();
        return _health;
    }

    // Each node reports these from its copy of the root.
    private static void BackupGauge(string name, string? unit, string description, Func<BackupStatus, double> read) =>
        Meter.CreateObservableGauge(
            name,
            () => from meter in Living.Items
                  select new Measurement<double>(read(meter._backups.Status), meter.Tag),
            unit, description);

    // An unknown age is left out. It never becomes unknown again, so OpenTelemetry keeps no old value but -1.
    private static void AgeGauge(string name, string description, Func<BackupStatus, TimeSpan?> read) =>
        Meter.CreateObservableGauge(name, () => Living.Items.SelectMany(meter => meter.Age(read)), "s", description);

    private IEnumerable<Measurement<double>> Age(Func<BackupStatus, TimeSpan?> read)
    {
        _compareClocks();
        var status = _backups.StatusWithAges;
        var seconds = status.LastGoodId is "" ? -1 : read(status)?.TotalSeconds;
        return seconds is { } known ? [new(known, Tag)] : [];
    }

    // A series that is left out would keep its last value in OpenTelemetry.
    private Measurement<double> Survives() => new(Collect()?.Weakest?.Survives ?? double.NaN, Tag);

    private Measurement<long> Damaged() => new(_local.Damage?.Reason is null ? 0 : 1, Tag);

    private IEnumerable<Measurement<double>> Transfers() =>
        from transfer in Collect()?.Transfers ?? []
        select new Measurement<double>(
            transfer.Percent / 100.0, Tag, new("group", transfer.Group.Value), new("member", transfer.Node.Value));

    private IEnumerable<Measurement<long>> Stuck()
    {
        var troubles = Collect()?.Troubles ?? [];
        return Enum.GetValues<TroubleKind>().Select(kind => new Measurement<long>(
            troubles.Count(trouble => trouble.Kind == kind), Tag, new KeyValuePair<string, object?>("kind", WordOf(kind))));
    }
}
