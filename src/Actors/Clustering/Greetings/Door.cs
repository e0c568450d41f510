using Actors.Membership;
using Akka.Actor;

namespace Actors.Clustering;

/// <summary>The actor through which the nodes of a cluster reach one of them. Its name has the cluster's id and the node's name.</summary>
/// <remarks>So a message finds no receiver when another cluster or another node has taken the address, on every transport.</remarks>
internal sealed class Door(Action<object> pass) : UntypedActor
{
    public static string NameOf(UInt128 cluster, NodeId node) => $"{ClusterIdentity.TextOf(cluster)}-{node}";

    public static Props Props(Action<object> pass) =>
        LocalProps.Create(() => new Door(pass)).WithDispatcher(ActorsConfig.RelayDispatcher);

    protected override void OnReceive(object message) => pass(message);
}
