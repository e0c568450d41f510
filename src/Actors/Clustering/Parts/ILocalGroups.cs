using Actors.Broadcast;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Sharding;

namespace Actors.Clustering;

/// <summary>The groups of this node and their clients. It starts and ends no group, and knows nothing of the root.</summary>
internal interface ILocalGroups
{
    /// <summary>How long a replica may take to answer. A stopped node must not delay the status.</summary>
    static readonly TimeSpan StatusTimeout = TimeSpan.FromMilliseconds(500);

    NodeId Id { get; }

    IReadOnlyList<NodeId> Nodes { get; }

    TimeProvider Time { get; }

    Jobs Jobs { get; }

    ReplicationHandle Replication { get; }

    IReadOnlyList<ShardBalancer> Balancers { get; }

    IBroadcast? Broadcast { get; }

    GroupHandle ClientOf(GroupId group);

    GroupSettings? SettingsOf(GroupId group);

    GroupDescriptor? DescriptorOf(GroupId group);
}
