using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting;

/// <summary>Closes the targets of backups at the end, and checks the restore. The jobs run beside the metadata group.</summary>
internal sealed class BackupFeature(NodeSettings settings) : NodeFeature
{
    private VersionCheck? _versions;

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Store, Start)];

    public override IEnumerable<FeatureCheck> HealthChecks =>
        settings.Backups.To is null ? [new("restore", Check)] : [new("restore", Check), new("backup-versions", CheckVersionsAsync)];

    /// <summary>Degraded while the settings of this node order a restore that the cluster has not carried out.</summary>
    public static HealthCheckResult Check(HostParts parts) => parts.Disk.Node.Admin.BackupStatus.IgnoredRestore is [_, ..] line
        ? HealthCheckResult.Degraded(line)
        : HealthCheckResult.Healthy();

    private Task<HealthCheckResult> CheckVersionsAsync(HostParts parts, CancellationToken stop) =>
        (_versions ??= new VersionCheck(settings.Backups.To!, parts.Disk.Node.Jobs.Stopping)).RunAsync(stop);

    private void Start(HostParts parts) => settings.BackupConnections.ForEach(each => parts.System.RegisterOnTermination(each.Dispose));
}
