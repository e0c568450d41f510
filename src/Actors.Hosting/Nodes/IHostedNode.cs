using Actors.Clustering;
using Actors.Hosting.Monitoring;
using Actors.Hosting.Projections;
using Actors.Membership;
using Actors.Replication;
using Akka.Actor;

namespace Actors.Hosting;

/// <summary>What a feature needs of the node of an actor system, with a disk or without one.</summary>
internal interface IHostedNode
{
    ClusterNode Node { get; }

    /// <summary>See <see cref="NodeSettings.GroupKeys"/>.</summary>
    IReadOnlyDictionary<Type, KeyedGroup> GroupKeys { get; }

    /// <summary>Null on a node without the root, such as a client node.</summary>
    ProjectionRoster? Projections => null;

    /// <summary>True when a node with a disk starts for the first time.</summary>
    bool IsNew => false;

    /// <summary>The node with a disk that has an address, or none.</summary>
    NodeId NodeAt(Address address);

    /// <summary>The name of a member's node, such as <c>n1</c>. A client node has no name, so it is its host and port.</summary>
    string NameOf(Address address) => NodeAt(address) is { IsNone: false } node ? node.Value : MemberNames.HostAndPort(address);

    /// <summary>Starts a group that the feature needs. A client node asks the cluster to create it.</summary>
    /// <param name="machine">The name under which <c>actors node</c> knows the state machine.</param>
    IReplicatedGroup AddGroup(GroupId id, string machine, Func<IStateMachine> make, Func<GroupSettings, GroupSettings> with);
}
