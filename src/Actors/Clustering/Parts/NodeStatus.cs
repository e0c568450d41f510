using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>One node of the cluster.</summary>
/// <param name="Name">Its name.</param>
/// <param name="State">Its state.</param>
/// <param name="IsUp">True when it has answered just now.</param>
public sealed record NodeStatus(NodeId Name, NodeState State, bool IsUp)
{
    internal const string LibraryLabel = "library-version";
    internal const string ApplicationLabel = "application-version";

    /// <summary>The address of its last start; empty when none is known.</summary>
    public string Address { get; init; } = "";

    /// <summary><c>REGION</c>, <c>REGION/ZONE</c>, or empty.</summary>
    public string Zone { get; init; } = "";

    /// <summary>Its tags.</summary>
    public IReadOnlyList<string> Tags { get; init; } = [];

    /// <summary>The groups that it belongs to, with the shards and the system groups.</summary>
    public IReadOnlyList<GroupId> Groups { get; init; } = [];

    /// <summary>Its version of the library. It is <c>older</c> for a refused one that reports none, and empty without an answer.</summary>
    public string LibraryVersion { get; init; } = "";

    /// <summary>The informational version of its entry assembly; empty when it is not known.</summary>
    public string ApplicationVersion { get; init; } = "";

    /// <param name="answer">The node's answer for any group, also for one that it does not hold.</param>
    internal NodeStatus WithVersionsOf(ReplicaStatus? answer) => answer is null ? this : this with
    {
        LibraryVersion = answer.Labels.GetValueOrDefault(LibraryLabel, "older"),
        ApplicationVersion = answer.Labels.GetValueOrDefault(ApplicationLabel, ""),
    };
}

/// <summary>The nodes of the cluster, as one of them knows them.</summary>
/// <param name="ClusterId">The value for <c>actors.cluster-id</c>; empty until the cluster has begun.</param>
/// <param name="Condition">What the cluster waits for, in one line; usually empty.</param>
/// <param name="Nodes">In the order of their names, with those that were decommissioned.</param>
public sealed record NodeList(string ClusterId, string Condition, IReadOnlyList<NodeStatus> Nodes);

/// <summary>How far the decommission of a node has come.</summary>
/// <param name="Node">The node.</param>
/// <param name="IsDone">True when the machine may be turned off.</param>
/// <param name="Waiting">One line for each group that the decommission still waits for.</param>
public sealed record DecommissionProgress(NodeId Node, bool IsDone, IReadOnlyList<string> Waiting)
{
    /// <summary>One line for each keyspace whose promise the remaining nodes cannot keep.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}
