using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Actors.Hosting.Platform;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Storage;
using Akka.Actor;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting;

/// <summary>Watches the store, its volume, the calls of state machines and the load of the machine.</summary>
internal sealed class WatchdogFeature : NodeFeature
{
    private static readonly TimeSpan LogSizeInterval = TimeSpan.FromSeconds(5);

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Replication, Start)];

    // It fails no probe, because a full node still reads and deletes.
    public override IEnumerable<FeatureCheck> HealthChecks => [new("disk", CheckDisk)];

    private static HealthCheckResult CheckDisk(HostParts parts) => parts.Disk.Files?.Volume.Level >= SpaceLevel.Full
        ? HealthCheckResult.Degraded("the disk is full, except for actors.disk-reserve: delete data, or enlarge the volume")
        : HealthCheckResult.Healthy();

    private static void Start(HostParts parts)
    {
        var host = parts.Disk;
        var jobs = host.Node.Jobs;
        if (host.Files is { } files)
        {
            jobs.RepeatAction("describe the store", LogSizeInterval, () => Describe(files, host.Labels));
            if (host.Node.Root is { } root)
            {
                var idle = new IdleNodePurge(root.Local, files.Reclaimer, host.Labels, host.IsNew);
                jobs.RepeatAction("purge a node without groups", WatchdogTick.Interval, idle.Tick);
            }

            VolumeMeter.Report(files.Volume, host.Settings.Node.Value, jobs.Stopping);

            // The store measures as it writes. Compactions and other programs change the free space too.
            jobs.RepeatAction("measure the volume", WatchdogTick.Interval, () => files.Volume.Measure());
        }

        jobs.RepeatAction("look for calls that hang", WatchdogTick.Interval, () => EndProcessIfHung(host));
        if (!parts.Plan.Platform.HasRealTime)
            return;
        Precompiler.PrepareFailover();
        ProcessorWaits.Watch();
    }

    // .NET cannot stop a thread, and an orderly stop would wait for it.
    private static void EndProcessIfHung(HostedDiskNode host)
    {
        host.Node.Replicas.Tell(WatchdogTick.Instance, ActorRefs.NoSender);
        var timeout = host.Settings.CallTimeout;
        var isExcused = Debugger.IsAttached || host.Node.Root?.DiskWatch is { IsStuck: true };
        if (!isExcused && host.Calls.FindHang(timeout / WatchdogTick.Interval) is { } caller)
            Environment.FailFast($"{caller} has hung for {timeout.TotalSeconds} s (actors.call-timeout): restart this node");
    }

    private static void Describe(RocksDbStore store, ConcurrentDictionary<string, string> labels)
    {
        const int NamedQuarantines = 10;        // a label has at most 256 characters
        labels["log-bytes"] = store.LogBytes.ToString(CultureInfo.InvariantCulture);
        labels[Purge.QuarantinesLabel] = string.Join(", ", store.Quarantines.Order(StringComparer.Ordinal).Take(NamedQuarantines));
    }
}
