using Actors.Hosting;
using Actors.Persistence.Failover;
using Actors.Persistence.Monitoring;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Persistence.Members;

/// <summary>Finds the members that would mishandle an erasure or a transaction. Akka's roles tell that as soon as a member joins.</summary>
internal sealed class ErasureRoles(ActorSystem system, IHostedNode host)
{
    /// <summary>The member knows erasures, and the contexts of messages, timers and effects.</summary>
    public const string Known = "actors-knows-erasures";

    public const string KnowsTransactions = "actors-knows-transactions";

    /// <summary>The roles of the members that run entities begin with this.</summary>
    public const string EntityPrefix = "actors-entity-";

    /// <summary>The member's version of the projection asks for erasures.</summary>
    public static string OfProjection(string name) => $"actors-erasures-{name}";

    /// <summary>The member's version of the projection keeps nothing personal.</summary>
    public static string OfImpersonal(string name) => $"actors-impersonal-{name}";

    public bool IsImpersonal(string projection) => Find(member => member.HasRole(OfImpersonal(projection))) is not null;

    /// <summary>A member from before the last release that runs entities or is in the roster; null for none.</summary>
    /// <remarks>Such a client node greets as the last release does, so only its roles show it.</remarks>
    public string? FindOlderMember() => Find(static member =>
        !member.HasRole(Known) && member.Roles.Any(role => role is AkkaMembers.Role || IsOfEntity(role)));

    /// <summary>Null for none. Such a member would not wait for an intent.</summary>
    public string? FindMemberWithoutTransactions() =>
        Find(static member => !member.HasRole(KnowsTransactions) && member.Roles.Any(IsOfEntity));

    public string? FindReader(string projection) => Find(member => member.HasRole(OfProjection(projection)));

    private static bool IsOfEntity(string role) => role.StartsWith(EntityPrefix, StringComparison.Ordinal);

    private string? Find(Func<Member, bool> fits)
    {
        if (!MemberMonitor.IsMember(system))
            return null;
        var found = Cluster.Get(system).State.Members.FirstOrDefault(member => member.Status is not MemberStatus.Down && fits(member));
        return found is null ? null : host.NameOf(found.Address);
    }
}
