using Actors.Replication;

namespace Actors.Hosting.Http;

/// <summary>The names of replicas' roles in the status.</summary>
internal static class Roles
{
    /// <summary>
    /// The role of a replica that counts itself a member, but is not in the newest view. It has not heard of that view yet, and will join
    /// again.
    /// </summary>
    public const string LeftOut = "left-out";

    public static string NameOf(ReplicaRole role) => role switch
    {
        ReplicaRole.OutOfService => "out-of-service",
        _ => role.ToString().ToLowerInvariant(),
    };

    /// <summary>True for the primary, or the head of a chain.</summary>
    public static bool Leads(string role) => role is "primary" or "head";

    /// <summary>True for a member that serves.</summary>
    public static bool IsMember(string role) => Leads(role) || role is "backup" or "middle" or "tail";
}
