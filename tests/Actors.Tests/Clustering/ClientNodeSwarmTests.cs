using Actors.Swarms;

namespace Actors.Tests.ClusteringTests;

/// <summary>Client nodes come, write and go, while the nodes are replaced under all faults at once.</summary>
public sealed class ClientNodeSwarmTests
{
    private static readonly Swarm Clients = new("client-nodes", ClusterSwarm.RunWithClients) { HasMembers = false };

    [Fact]
    public async Task The_histories_are_linearizable_and_each_client_node_is_served_in_the_end()
    {
        var sweep = await Sweeps.RunAsync(Clients, 25);

        if (sweep.Seeds >= 25)
            Assert.All(ClusterClients.Events, name => Assert.True(sweep.Sometimes.GetValueOrDefault(name) > 0, name));
    }
}
