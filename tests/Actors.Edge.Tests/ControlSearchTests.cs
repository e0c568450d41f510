using Actors.Edge.Control;
using Actors.Edge.Simulation;
using Actors.Membership;
using Actors.Swarms;

namespace Actors.Edge.Tests;

public sealed class ControlSearchTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void An_edge_soon_finds_the_control_group_again_although_99_other_edges_are_down(int members)
    {
        using var simulation = new TestKit.Simulation(seed: 1, new SimGroupOptions().Apply());
        using var edges = new SimEdges(simulation, SimEdges.In("eu"), (_, _, _, _) => throw new HttpRequestException())
        {
            DeadNodes = [.. Enumerable.Range(2, 99).Select(n => new NodeId($"e{n}"))],
        };
        edges.Start(members, () => new ControlMachine());
        var cut = simulation.Network.Isolate(new("e1"));
        simulation.RunFor(TimeSpan.FromSeconds(20));
        Assert.False(edges["e1"].Edge!.Follower.HasControl);

        cut.End();
        simulation.RunFor(TimeSpan.FromSeconds(7));

        Assert.True(edges["e1"].Edge!.Follower.HasControl);
    }
}
