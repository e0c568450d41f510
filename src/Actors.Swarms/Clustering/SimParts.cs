using Actors.Clustering;
using Actors.Membership;
using Actors.Storage;
using Akka.Event;

namespace Actors.Swarms;

/// <summary>The parts from which a simulated node builds the shipped <see cref="ClusterNode"/>.</summary>
internal static class SimParts
{
    /// <summary>The parts of a node without replicas. What waits for an answer continues at once, so a seed repeats its run.</summary>
    /// <param name="context">The node.</param>
    /// <param name="nodes">All nodes that can hold replicas.</param>
    /// <param name="logged">Gets each line that the node's jobs log.</param>
    public static NodeParts Of(SimNodeContext context, IReadOnlyList<NodeId> nodes, Action<string>? logged = null) => new()
    {
        Node = context.Id,
        Nodes = nodes,
        Peers = context.Peers,
        Clock = context.Clock,
        Time = new SimTime(context),
        Continuations = TaskCreationOptions.None,
        Random = context.Random,
        ActorOf = context.ActorOf,
        Log = new TraceLog(context, logged),
    };

    /// <summary>Opens the node's disk. Its incarnation stays the same until the disk is wiped.</summary>
    public static NodeDisk DiskOf(Simulation simulation, SimNodeContext context)
    {
        var store = context.OpenStore();
        var incarnation = Incarnation.Draw(simulation.RandomFor($"incarnation {context.Id} {context.Node.Disk.Wipes}"));
        return new NodeDisk("simulation", store, incarnation, StartOf(store, context.Clock)) { Volume = context.Node.Disk.Volume };
    }

    /// <summary>Passes the hints of the simulated membership service to a node.</summary>
    public static void PassHints(SimNodeContext context, DiskNode node) => context.OnHint(hint => node.Hint(hint.Peer, hint.Suspected));

    // If the disk fails at once, the replicas fail soon too, so the number does not matter.
    private static long StartOf(IStore store, Timing.IClock clock)
    {
        try
        {
            return NodeStart.Next(store, clock);
        }
        catch (StoreFailedException)
        {
            return 0;
        }
    }

    /// <summary>Writes to the trace. An exception that a job has not handled ends the run.</summary>
    private sealed class TraceLog(SimNodeContext context, Action<string>? logged) : LoggingAdapterBase(DefaultLogMessageFormatter.Instance)
    {
        public override bool IsDebugEnabled => true;

        public override bool IsInfoEnabled => true;

        public override bool IsWarningEnabled => true;

        public override bool IsErrorEnabled => true;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null)
        {
            var (world, line) = (context.Node.World, $"{message}");
            world.Trace.Note(world.LocalNow, "*", context.Id.Value, line);
            world.Require(cause is null, "Tasks Handle Their Exceptions", $"{line}: {cause}");
            logged?.Invoke(line);
        }
    }
}
