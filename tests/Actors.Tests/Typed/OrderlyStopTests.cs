using Actors.Replication;
using Akka.Actor;
using static Actors.Testing.SimulatedNodes;

namespace Actors.Tests.TypedTests;

public sealed class OrderlyStopTests
{
    // Task.Run leaves the test's synchronization context, so that tasks continue on the simulation's thread.
    [Theory]
    [InlineData(Protocol.PrimaryBackup, 1)]
    [InlineData(Protocol.Chain, 2)]
    public Task A_node_that_stops_under_load_applies_no_entry_twice(Protocol protocol, int seed) => Task.Run(() =>
    {
        List<string> applied = [];
        using var nodes = new SimulatedNodes(seed, protocol, node => new BuggyMachine(command => applied.Add($"{node} {command}")));
        var simulation = nodes.Simulation;
        var sent = 0;
        simulation.RunFor(TimeSpan.FromSeconds(5));

        foreach (var (index, name) in Names.Index())
        {
            var client = new Typed.TypedGroup<string, long>(nodes.Client(Names[(index + 1) % Names.Length]));
            nodes.Await(client.SubmitAsync($"{sent++}"));
            for (var i = 0; i < 40; i++)
            {
                if (i == 20)
                    simulation.Node(name).Actor(ReplicationNode.Name).Tell(StoreAndStop.Instance, ActorRefs.NoSender);
                _ = client.SubmitAsync($"{sent++}");
                simulation.RunFor(TimeSpan.FromMilliseconds(5));
            }

            simulation.Node(name).Crash();
            simulation.Node(name).Restart();
            simulation.RunFor(TimeSpan.FromSeconds(10));
        }

        Assert.Distinct(applied);
        Assert.Equal(Names.Length * sent, applied.Count);
    });
}
