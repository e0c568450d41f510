using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting;

/// <summary>Closes the targets of backups at the end, and checks the restore. The jobs run beside the metadata group.</summary>
internal sealed class BackupFeature(NodeSettings settings) : NodeFeature
{
    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Store, Start)];

    public override IEnumerable<FeatureCheck> HealthChecks => [new("restore", Check)];

    /// <summary>Degraded while the settings of this node order a restore that the cluster has not carried out.</summary>
    public static HealthCheckResult Check(HostParts parts) => parts.Disk.Node.Admin.BackupStatus.IgnoredRestore is [_, ..] line
        ? HealthCheckResult.Degraded(line)
        : HealthCheckResult.Healthy();

    private void Start(HostParts parts) => settings.BackupConnections.ForEach(each => parts.System.RegisterOnTermination(each.Dispose));
}
