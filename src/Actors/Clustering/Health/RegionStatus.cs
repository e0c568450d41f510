using Actors.Membership;

namespace Actors.Clustering;

/// <summary>One region of the cluster. It exists while a node has it in its zone, or a keyspace names it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="IsClosed">True when an operator has closed it in each keyspace with <c>home = key</c>.</param>
/// <param name="Nodes">Its nodes, without those that are decommissioned.</param>
/// <param name="Shards">The shards that are at home in it, or have a copy on its nodes.</param>
/// <param name="Promises">One for each keyspace whose settings <c>home</c> or <c>survive</c> concern it.</param>
public sealed record RegionStatus(
    string Name, bool IsClosed, IReadOnlyList<NodeId> Nodes, IReadOnlyList<GroupId> Shards, IReadOnlyList<RegionPromise> Promises)
{
    /// <summary>Those of <see cref="Nodes"/> that do not answer now.</summary>
    public IReadOnlyList<NodeId> Down { get; init; } = [];
}

/// <summary>What a keyspace promises about its copies.</summary>
/// <param name="Keyspace">Its name.</param>
/// <param name="Setting">Such as <c>home = eu</c> or <c>survive = region</c>.</param>
/// <param name="Breaches">One line for each way in which the promise is not kept. Empty while it holds.</param>
public sealed record RegionPromise(string Keyspace, string Setting, IReadOnlyList<string> Breaches);
