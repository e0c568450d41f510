using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;
using Akka.Actor;

namespace Actors.TestKit;

/// <summary>Runs <see cref="NearHolders"/> on a simulated node without replicas.</summary>
internal static class SimNearHolders
{
    public static void Start(SimNodeContext context, Keyspace keyspace, IReadOnlyList<NodeId> region)
    {
        var holders = context.ActorOf(NearHolders.Props(keyspace, context.Id, region, context.Peers), ReplicationNode.Name);
        var client = new SimGroupClient(new GroupId(keyspace.Name), message => holders.Tell(message, ActorRefs.NoSender));
        keyspace.AskHolder = (query, timeout) => client.QueryAsync(query, ReadMode.Near, timeout);
    }
}
