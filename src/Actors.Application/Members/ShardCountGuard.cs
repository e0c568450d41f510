using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Replication;
using Actors.Timing;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Microsoft.Extensions.Hosting;

namespace Actors.Persistence.Members;

/// <summary>Carries the <see cref="ShardCountPolicy"/> out: it holds the regions, and then resumes them or ends the process.</summary>
/// <param name="shards">The numbers of shards, by the names of the regions.</param>
internal sealed class ShardCountGuard(
    ActorSystem system, IReadOnlyDictionary<string, int> shards, IClock clock, ContractGate? gate, IHostApplicationLifetime? host,
    RefusedProcess process)
{
    private static readonly TimeSpan HeldInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan AdmittedInterval = TimeSpan.FromSeconds(1);

    private readonly List<RegionHold> _holds = [];
    private volatile EntityReport[] _entities = [.. shards.Select(each => new EntityReport(each.Key, each.Value, Coordinator: null))];
    private volatile string? _obstacle = "this process has not joined the Akka cluster";
    private volatile string? _refusal;

    public IReadOnlyList<EntityReport> Entities => _entities;

    public bool IsAdmitted => _obstacle is null;

    /// <summary>Why the regions wait; null when they work.</summary>
    public string? Obstacle => _obstacle;

    /// <summary>Why this process ends; usually null.</summary>
    public string? Refusal => _refusal;

    /// <summary>Call it before the regions start.</summary>
    public void Hold(RegionHolds regions, NodeLifecycle lifecycle)
    {
        _holds.AddRange(_entities.Select(entity => regions.Hold(entity.Name)));

        // A held region would not answer the request to hand its shards over.
        lifecycle.OnStop(NodeStage.Application, "stop-held-regions", () =>
        {
            _holds.ForEach(hold => hold.StopIfHeld());
            return Task.CompletedTask;
        });
    }

    /// <summary>Call it after the regions have started.</summary>
    public void Start(Jobs jobs, MemberPrograms programs) => jobs.Start("compare the numbers of shards", stop => RunAsync(programs, stop));

    private async Task RunAsync(MemberPrograms programs, CancellationToken stop)
    {
        var settings = await Task.WhenAll(_holds.Select(hold => hold.Settings)).WaitAsync(stop).ConfigureAwait(false);
        _entities = [.. _entities.Zip(settings, (entity, own) => entity with { Coordinator = CoordinatorSettings.ReportOf(system, own) })];

        if (gate is not null)
            await gate.Opened.WaitAsync(stop).ConfigureAwait(false);
        var cluster = Cluster.Get(system);
        while (cluster.SelfMember.Status is MemberStatus.Removed)
            await Task.Delay(HeldInterval, stop).ConfigureAwait(false);
        var joinedAt = clock.Elapsed;
        while (cluster.SelfMember.Status is var status and (MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up))
        {
            var (own, peers) = (programs.Own, programs.Peers());
            if (ShardCountPolicy.Refusal(own, peers) is { } refusal)
            {
                Refuse(cluster, refusal);
                return;
            }

            if (!IsAdmitted)
            {
                var waited = clock.Elapsed - joinedAt;
                _obstacle = ShardCountPolicy.Obstacle(own, peers, isUp: status is not MemberStatus.Joining, waited);
                if (IsAdmitted)
                    _holds.ForEach(hold => hold.Resume());
            }

            await Task.Delay(IsAdmitted ? AdmittedInterval : HeldInterval, stop).ConfigureAwait(false);
        }
    }

    private void Refuse(Cluster cluster, string refusal)
    {
        _refusal = refusal;
        cluster.Leave(cluster.SelfAddress);
        process.End(host, Logging.GetLogger(cluster.System, typeof(ShardCountGuard)), refusal);
    }
}
