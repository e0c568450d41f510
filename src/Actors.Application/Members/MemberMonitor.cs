using Actors.Hosting.Monitoring;
using Actors.Persistence.Failover;
using Actors.Persistence.Members;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Persistence.Monitoring;

/// <summary>Describes this member of an Akka cluster for the dashboard, the status and the metrics.</summary>
internal sealed class MemberMonitor(ActorSystem system) : IExtension
{
    public RegionQueries Regions { get; } = new(system);

    /// <summary>Null without fast failover, and before its start.</summary>
    public FailoverMonitor? Failover => system.HasExtension<FastFailover>() ? FastFailover.Of(system).Monitor : null;

    public static MemberMonitor Of(ActorSystem system) => system.WithExtension<MemberMonitor, Id>();

    public static bool IsMember(ActorSystem system) => ((ExtendedActorSystem)system).Provider is IClusterActorRefProvider;

    public static async Task<MemberReport?> ReportAsync(ActorSystem system)
    {
        if (!IsMember(system))
            return null;
        var monitor = Of(system);
        var program = MemberPrograms.Of(system).Own;
        var regions = program.IsAdmitted ? await monitor.Regions.CountAsync().ConfigureAwait(false) : [];      // a held region is silent
        return new MemberReport(MemberNames.RunOf(Cluster.Get(system).SelfUniqueAddress), regions, monitor.Failover?.Report())
        {
            Program = program,
        };
    }

    private sealed class Id : ExtensionIdProvider<MemberMonitor>
    {
        public override MemberMonitor CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
