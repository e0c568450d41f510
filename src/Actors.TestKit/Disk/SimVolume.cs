using Actors.Replication;
using Actors.Storage;
using Akka.Actor;

namespace Actors.TestKit;

/// <summary>Gives the disk of a node with replicas a size, which its rows fill. Without this, a simulated disk has no end.</summary>
internal sealed class SimVolume
{
    public const long Reserve = 2 << 20;

    private readonly Simulation _simulation;
    private readonly SimNode _node;
    private long _size;

    private SimVolume(Simulation simulation, SimNode node)
    {
        _simulation = simulation;
        _node = node;
        simulation.After(WatchdogTick.Interval, Tick);
    }

    public (long Free, long Total) Space => (_size - Used, _size);

    private long Used =>
        Enum.GetValues<Table>().Sum(table => _node.Disk.Scan(table, [], null).Sum(row => row.Key.Length + row.Value.Length));

    /// <summary>Resizes the volume of a node, so that this multiple of the reserve is free.</summary>
    public static void LeaveFree(Simulation simulation, SimNode node, double reserves)
    {
        var volume = node.Disk.Size ??= new SimVolume(simulation, node);
        volume._size = volume.Used + (long)(reserves * Reserve);
        node.Disk.Volume.Measure();
    }

    private void Tick()
    {
        if (_node.IsUp)
            _node.Actor(ReplicationNode.Name).Tell(WatchdogTick.Instance, ActorRefs.NoSender);
        _simulation.After(WatchdogTick.Interval, Tick);
    }
}
