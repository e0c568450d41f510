using Actors.Membership;

namespace Actors.Replication;

/// <summary>Groups that the project keeps for itself. They are not listed among an application's groups, nor in its status.</summary>
internal static class ReservedGroups
{
    /// <summary>The prefix of their names.</summary>
    public const string Prefix = "actors.";

    /// <summary>The root, which holds the nodes of the cluster and a record of each group.</summary>
    public static readonly GroupId Root = new(Prefix + "cluster");

    /// <summary>False for the groups that only say which groups exist and where they are.</summary>
    public static bool HasUserData(GroupId group) =>
        group != Root && group.Value is not (Prefix + "directory" or Prefix + "groups" or Prefix + "keyspaces" or Prefix + "views");

    public static bool Contains(GroupId group) => group.Value.StartsWith(Prefix, StringComparison.Ordinal);
}
