using Actors.Replication;
using Actors.Replication.Client;
using Actors.Sharding;
using Akka.Actor;

namespace Actors.Clustering;

/// <summary>Starts and ends the groups of this node, and reaches their replicas.</summary>
internal interface IGroupHost : ILocalGroups
{
    IActorRef Replicas { get; }

    GroupHandle AddGroup(GroupSettings group);

    Keyspace AddKeyspace(KeyspaceSettings settings);

    void DropDeleted();

    void Receive(object message);
}
