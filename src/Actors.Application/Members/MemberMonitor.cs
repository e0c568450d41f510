using Actors.Hosting.Monitoring;
using Actors.Persistence.Members;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Persistence.Monitoring;

/// <summary>Describes this member of an Akka cluster for the dashboard, the status and the metrics.</summary>
internal sealed class MemberMonitor(ActorSystem system, MemberPrograms programs, RegionQueries regions, Func<FailoverMonitor?> failover)
{
    /// <summary>Null without fast failover, and before its start.</summary>
    public FailoverMonitor? Failover => failover();

    public static bool IsMember(ActorSystem system) => ((ExtendedActorSystem)system).Provider is IClusterActorRefProvider;

    public async Task<MemberReport> ReportAsync()
    {
        var program = programs.Own;
        var counts = program.IsAdmitted ? await regions.CountAsync().ConfigureAwait(false) : [];      // a held region is silent
        return new MemberReport(MemberNames.RunOf(Cluster.Get(system).SelfUniqueAddress), counts, Failover?.Report())
        {
            Program = program,
        };
    }
}
