using Actors.Broadcast;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting;

/// <summary>Starts a participant for each broadcast group.</summary>
internal sealed class BroadcastFeature : NodeFeature
{
    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Replication, Start)];

    public override IEnumerable<FeatureCheck> HealthChecks => [new("broadcast", Check)];

    private static void Start(HostParts parts)
    {
        var host = parts.Disk;
        host.Node.StartBroadcast(host.Settings.BroadcastGroups);
    }

    /// <summary>Degraded while this node cannot deliver the messages of a broadcast group that it declares.</summary>
    /// <remarks>No probe of a roll-out includes it, because the rest of the roll-out may be just what helps the group.</remarks>
    private static HealthCheckResult Check(HostParts parts)
    {
        var node = parts.Disk;
        var broadcast = (BroadcastHandle)node.Broadcast;
        var declared = broadcast.Groups.Where(group => !node.Settings.OwnBroadcastGroups.Contains(group.Value));
        var troubles = declared.Select(broadcast.TroubleOf).OfType<string>().ToList();
        return troubles.Count == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(string.Join("; ", troubles));
    }
}
