using Actors.Membership;
using Actors.Replication;
using Actors.Typed;
using static Actors.Testing.SimulatedNodes;

namespace Actors.Tests.TypedTests;

public sealed class MachineLevelTests
{
    // Task.Run leaves the test's synchronization context, so that tasks continue on the simulation's thread.
    [Theory]
    [InlineData(Protocol.PrimaryBackup)]
    [InlineData(Protocol.Chain)]
    public Task All_replicas_switch_to_a_new_version_at_one_entry_and_then_refuse_the_old_one(Protocol protocol) => Task.Run(() =>
    {
        var versions = Names.ToDictionary(node => node, _ => (byte)1);
        using var nodes = new SimulatedNodes(seed: 1, protocol, node => new Diary(versions[node]));
        nodes.Simulation.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal("1", Run(Names[0], version: 2));
        Assert.Equal("11", Run(Names[0], version: 1));       // a node can return until the level has risen
        Assert.Equal("111", Run(Names[1], version: 3));
        Assert.Equal("1111", Run(Names[2], version: 2));
        Assert.Equal("11112", Run(Names[0], version: 2));

        Assert.Equal("111122", Run(Names[2], version: 1));
        Assert.Equal("the state machine is at level 2, and this program knows levels up to 1: run the version that the other nodes run", nodes.Status(Names[2]).Fault);
        Assert.Equal("1111222", Run(Names[2], version: 3));
        Assert.Equal("11112223", Run(Names[0], version: 3));
        nodes.Simulation.RunFor(TimeSpan.FromSeconds(1));
        Assert.All(Names, node => Assert.Equal("11112223", nodes.Await(At(node).QueryAsync(false, ReadMode.Stale))));

        string Run(NodeId node, byte version)
        {
            nodes.Simulation.Node(node).Crash();
            versions[node] = version;
            nodes.Simulation.Node(node).Restart();
            nodes.Simulation.RunFor(TimeSpan.FromSeconds(10));
            return nodes.Await(At(Names[1]).SubmitAsync(true));
        }

        TypedGroup<bool, string> At(NodeId node) => new(nodes.Client(node));
    });

    /// <summary>Notes the level at which each command was applied.</summary>
    private sealed class Diary(byte version) : StateMachine<bool, string>
    {
        public override byte HighestLevel => version;

        protected override string Apply(bool command)
        {
            if (command)
                List<int>("levels").Add(Level);
            return string.Concat(List<int>("levels"));
        }
    }
}
