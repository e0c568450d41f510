using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Hosting;

/// <summary>The result of creating a group or a keyspace.</summary>
public enum GroupCreation
{
    /// <summary>The group exists and has a primary.</summary>
    Created,

    /// <summary>The group is in the catalog, but one of its founding nodes is not up. The group starts when all of them are.</summary>
    Waiting,

    /// <summary>A group with this name already exists.</summary>
    Exists,

    /// <summary>The name or a setting is wrong. Nothing was created.</summary>
    Invalid,

    /// <summary>Nothing was created, because this node cannot reach a quorum of the root.</summary>
    Unavailable,

    /// <summary>No answer came in time. The group may exist now or a little later.</summary>
    Unknown,
}

/// <summary>One group of the cluster.</summary>
/// <param name="Id">The name of the group.</param>
/// <param name="Protocol">The protocol, with its HOCON name.</param>
/// <param name="IsCreated">True when the group was created while the cluster ran. False when it is in the configuration.</param>
/// <param name="Settings">The settings that were given when the group was created.</param>
public sealed record CatalogGroup(GroupId Id, string Protocol, bool IsCreated, IReadOnlyDictionary<string, string> Settings)
{
    /// <summary>See <see cref="GroupSettings.IsLossy"/>.</summary>
    public bool IsLossy { get; init; }

    /// <summary>What decides on the group's views.</summary>
    public ViewAuthority Authority { get; init; }

    /// <summary>False for a group with another state machine, which must get no commands for keys.</summary>
    internal bool IsKeyValue { get; init; } = true;

    /// <summary>True for a group with the state machine <c>leases</c>.</summary>
    internal bool HasLeases { get; init; }

    /// <summary>True for a group with a typed state machine.</summary>
    internal bool IsTyped { get; init; }
}

/// <summary>One keyspace of the cluster.</summary>
/// <param name="Name">The name of the keyspace.</param>
/// <param name="IsCreated">True when it was created while the cluster ran. False when it is in the configuration.</param>
/// <param name="Settings">The settings that were given when it was created.</param>
public sealed record CatalogKeyspace(string Name, bool IsCreated, IReadOnlyDictionary<string, string> Settings);

/// <summary>The groups and keyspaces of the cluster: those of the configuration, and those that were created while it ran.</summary>
public interface IGroupCatalog
{
    /// <summary>All groups that this node knows, sorted by name.</summary>
    IReadOnlyList<CatalogGroup> Groups { get; }

    /// <summary>All keyspaces that this node knows, sorted by name.</summary>
    IReadOnlyList<CatalogKeyspace> Keyspaces => [];

    /// <summary>The group with that name. Null when this node does not know it.</summary>
    CatalogGroup? Find(string name) => Groups.FirstOrDefault(group => group.Id.Value == name);

    /// <summary>Creates a group on all nodes. It still exists after a restart.</summary>
    /// <remarks>
    /// While a node is down, the group starts on a majority of its nodes, and gets the others later. But with <c>members</c> or
    /// <c>durability = memory</c>, it waits for all its members.
    /// </remarks>
    /// <param name="name">1 to 64 of a-z, 0-9, '-', '_', '.', beginning with a letter or digit, and not with <c>actors.</c></param>
    /// <param name="settings">The settings of <c>actors.groups.NAME</c> in HOCON. Items of a list are separated by commas.</param>
    /// <returns>The result. If it is not <see cref="GroupCreation.Created"/>, also one line that says why.</returns>
    Task<(GroupCreation Result, string Error)> TryCreateAsync(string name, IReadOnlyDictionary<string, string> settings);

    /// <summary>As <see cref="TryCreateAsync"/>, for <c>actors.keyspaces.NAME</c>. The name has at most 53 characters.</summary>
    Task<(GroupCreation Result, string Error)> TryCreateKeyspaceAsync(string name, IReadOnlyDictionary<string, string> settings) =>
        throw new NotSupportedException($"{GetType().Name} cannot create a keyspace");

    /// <summary>Says what a deletion would do, and changes nothing. The plan is forced when a group has no quorum.</summary>
    /// <inheritdoc cref="DeleteAsync" path="/exception"/>
    Task<DeletionPlan> PlanDeletionAsync(string name, bool isKeyspace, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot delete");

    /// <summary>Deletes a created or retired group or keyspace with all its data. Once it has begun, the cluster completes it.</summary>
    /// <remarks>
    /// The name can be created again. The shards of a second keyspace <c>orders</c> are then <c>orders.s10001</c> and so on, and its
    /// clients must connect again. A deleted group may also return in the configuration, but a keyspace may not.
    /// </remarks>
    /// <param name="plan">From <see cref="PlanDeletionAsync"/>, or just the name.</param>
    /// <param name="cancellation">Ends the waiting, and takes nothing back.</param>
    /// <exception cref="KeyNotFoundException">Nothing with this name was created or is retired.</exception>
    /// <exception cref="OperationFailedException">As in <see cref="IClusterAdmin"/>. A name of the configuration is refused.</exception>
    Task DeleteAsync(DeletionPlan plan, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot delete");
}
