using System.Diagnostics.Metrics;
using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Failover;
using Actors.Timing;
using Akka.Actor;
using Akka.Cluster;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Actors.Persistence.Monitoring;

/// <summary>The leases, evictions and shard regions as metrics.</summary>
/// <remarks>A collection reports the last count of the regions, and starts the next one. So nothing runs between collections.</remarks>
internal sealed class MemberMeter
{
    /// <summary>How long an eviction has its own series.</summary>
    private static readonly TimeSpan Recent = TimeSpan.FromMinutes(15);

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly WeakSet<MemberMeter> Living = new();
    private static readonly Meter Meter = new("Actors");

    /// <summary>The number of a state in the metrics is its index.</summary>
    private static readonly string[] States =
        [LeaseStates.Missing, LeaseStates.Held, LeaseStates.Suspected, LeaseStates.Revoked, LeaseStates.Unused];

    private readonly Cluster _cluster;
    private readonly IHostedNode _host;
    private readonly MemberMonitor _monitor;
    private readonly ProcessReports _reports;
    private readonly Action _count;
    private volatile IReadOnlyList<(string Member, RegionCount Region)> _regions = [];

    static MemberMeter()
    {
        Meter.CreateObservableGauge(
            "actors.failover.lease.held", () => Each((meter, failover) => [meter.Measure(failover.HoldsLease ? 1 : 0)]), null,
            "1 while this member holds its lease, and 0 while its entities pause");
        Meter.CreateObservableGauge(
            "actors.failover.timeout", () => Each((meter, failover) => [meter.Measure(failover.Timeout.TotalSeconds)]), "s",
            "How long this member may be silent now before it is evicted");
        Meter.CreateObservableGauge(
            "actors.failover.member.lease", () => Each((meter, failover) => meter.Leases(failover)), null,
            "The lease of a member in the roster: 0 missing, 1 held, 2 suspected, 3 revoked, 4 unused");
        Meter.CreateObservableCounter(
            "actors.failover.evictions", () => Each((meter, failover) => meter.Counts(failover)), "{eviction}",
            "Evictions that this member has seen, by reason");
        Meter.CreateObservableGauge(
            "actors.failover.eviction.duration", () => Each((meter, failover) => meter.Durations(failover)), "s",
            "From an evicted member's last sign of life until its shards could start elsewhere; for 15 minutes");
        Meter.CreateObservableGauge(
            "actors.sharding.shards", () => Regions(region => region.Shards), "{shard}", "The shards of a region on a member");
        Meter.CreateObservableGauge(
            "actors.sharding.entities", () => Regions(region => region.Entities), "{entity}", "The live entities of a region on a member");
    }

    public MemberMeter(ActorSystem system, IHostedNode host, MemberMonitor monitor, ProcessReports reports)
    {
        _cluster = Cluster.Get(system);
        _host = host;
        _monitor = monitor;
        _reports = reports;
        _count = host.Node.Jobs.OnDemand("count the entities", async stop =>
        {
            _regions = await CountAsync().ConfigureAwait(false);
            await Task.Delay(Pause, stop).ConfigureAwait(false);
        });
    }

    private string Self => _host.NameOf(_cluster.SelfAddress);

    /// <summary>Reports until the node stops.</summary>
    public void Start()
    {
        Living.Add(this);
        _host.Node.Jobs.Stopping.Register(() => Living.Remove(this));
    }

    private static IEnumerable<Measurement<double>> Each(Func<MemberMeter, FailoverMonitor, IEnumerable<Measurement<double>>> measure) =>
        Living.Items.SelectMany(meter => meter._monitor.Failover is { } failover ? measure(meter, failover) : []);

    private static IEnumerable<Measurement<double>> Regions(Func<RegionCount, int> value)
    {
        foreach (var meter in Living.Items)
        {
            meter._count();
            foreach (var (member, region) in meter._regions)
                yield return meter.Measure(value(region), new("member", member), new("region", region.Name));
        }
    }

    private Measurement<double> Measure(double value, params Tag[] tags) => new(value, (Tag[])[new("node", Self), .. tags]);

    // A restarted member has two runs for a moment. The worse state counts.
    private IEnumerable<Measurement<double>> Leases(FailoverMonitor failover) =>
        from lease in failover.Leases()
        group Array.IndexOf(States, lease.State) by _host.NameOf(AkkaMembers.AddressOf(lease.Run)) into states
        select Measure(states.Max(), new Tag("member", states.Key));

    private IEnumerable<Measurement<double>> Counts(FailoverMonitor failover) =>
        failover.History.Counts().Select(count => Measure(count.Value, new Tag("reason", count.Key)));

    private IEnumerable<Measurement<double>> Durations(FailoverMonitor failover) =>
        from eviction in failover.History.Latest()
        where !eviction.IsOver || TimeProvider.System.GetUtcNow() - eviction.At < Recent
        group eviction.Seconds by (eviction.Member, eviction.Reason) into lengths
        select Measure(lengths.Last(), new("member", lengths.Key.Member), new("reason", lengths.Key.Reason));

    // Client nodes serve no metrics. So the node that leads the metadata group counts their regions too.
    private async Task<IReadOnlyList<(string, RegionCount)>> CountAsync()
    {
        var reachable = _cluster.State.Members.Except(_cluster.State.Unreachable).Select(member => member.Address);
        var clients = _host.Node.Root?.Local.LeadsRoot is true ? reachable.Where(address => _host.NodeAt(address).IsNone) : [];
        var counts = await Task.WhenAll(clients.Append(_cluster.SelfAddress).Distinct().Select(RegionsAtAsync)).ConfigureAwait(false);
        return [.. counts.SelectMany(regions => regions)];
    }

    private async Task<IEnumerable<(string, RegionCount)>> RegionsAtAsync(Address address)
    {
        var report = await _reports.AskAsync(address).ConfigureAwait(false);
        var name = _host.NameOf(address);
        return report?.Member?.Regions.Select(region => (name, region)) ?? [];
    }
}
