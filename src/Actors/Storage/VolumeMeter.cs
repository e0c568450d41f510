using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace Actors.Storage;

/// <summary>The volumes of the nodes in this process, as metrics.</summary>
internal static class VolumeMeter
{
    private static readonly ConcurrentDictionary<Volume, string> Nodes = [];
    private static readonly Meter Meter = new("Actors");

    static VolumeMeter()
    {
        Gauge("actors.store.volume.free", "The free space of the volume that holds the data folder", space => space.Free);
        Gauge("actors.store.volume.size", "The size of the volume that holds the data folder", space => space.Total);
        Gauge("actors.store.volume.reserve", "With less free space, the volume counts as full", space => space.Reserve);
    }

    public static void Report(Volume volume, string node, CancellationToken until)
    {
        Nodes[volume] = node;
        until.Register(() => Nodes.TryRemove(volume, out _));
    }

    private static void Gauge(string name, string description, Func<VolumeSpace, long> read) => Meter.CreateObservableGauge(
        name,
        () => from node in Nodes
              let space = node.Key.Space
              where space.HasValue
              select new Measurement<long>(read(space.Value), new KeyValuePair<string, object?>("node", node.Value)),
        "By", description);
}
