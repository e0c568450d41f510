using Actors.Membership;

namespace Actors.Replication;

/// <summary>Groups that the project keeps for itself. They are not listed among an application's groups, nor in its status.</summary>
internal static class ReservedGroups
{
    /// <summary>The prefix of their names.</summary>
    public const string Prefix = "actors.";

    /// <summary>The prefix for <see cref="GroupKind.Order"/>.</summary>
    public const string OrderPrefix = Prefix + "order.";

    /// <summary>The root, which holds the nodes of the cluster and a record of each group.</summary>
    public static readonly GroupId Root = new(Prefix + "cluster");

    /// <summary>The names of the groups of <see cref="GroupKind.Metadata"/>.</summary>
    public static readonly string[] Metadata =
        [Root.Value, Prefix + "directory", Prefix + "groups", Prefix + "keyspaces", Prefix + "views"];

    public static bool HasUserData(GroupId group) => GroupDescriptor.FromName(group).HasUserData;

    public static bool Contains(GroupId group) => group.Value.StartsWith(Prefix, StringComparison.Ordinal);
}
