using Actors.Clustering;

namespace Actors.Swarms;

/// <summary>The shipped <see cref="ClientNode"/> beside a <see cref="SimCluster"/>. Each start of its machine is a new one.</summary>
internal sealed class SimClientNode
{
    /// <param name="seeds">Returns addresses, as a name in DNS does.</param>
    /// <param name="started">Called at each start.</param>
    /// <param name="around">Stands between the client node and its addresses, as a port mapping does.</param>
    public SimClientNode(
        SimCluster cluster, string machine, Func<IEnumerable<string>> seeds, Action<ClientNode, SimNodeContext>? started = null,
        Func<INodeNetwork, INodeNetwork>? around = null)
    {
        Machine = cluster.Simulation.AddNode(machine, context =>
        {
            var network = new SimAddresses(context, context.Id, []);
            var reached = around?.Invoke(network) ?? network;
            var joining = new ClientJoining("simulation", reached, _ => Task.FromResult<IReadOnlyList<string>>([.. seeds()]))
            {
                Id = cluster.Settings.ClusterId,
            };
            Client = new ClientNode(SimParts.Of(context, []) with { Node = default, Peers = network }, joining);
            started?.Invoke(Client, context);
        });
    }

    public SimNode Machine { get; }

    /// <summary>The latest run.</summary>
    public ClientNode Client { get; private set; } = null!;
}
