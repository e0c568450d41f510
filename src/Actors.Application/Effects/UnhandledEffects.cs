using Actors.Clustering;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.EntityRuntime;

/// <summary>Finds the effects that wait because no handler was added for them.</summary>
internal static class UnhandledEffects
{
    private static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(500);

    /// <summary>A line for each class that has such effects.</summary>
    public static async Task<List<string>> OfEntitiesAsync(EntityHost host, IEnumerable<HostedClass> entities, CancellationToken stop)
    {
        List<string> lines = [];
        foreach (var entity in entities.Where(entity => entity.Class.EffectType is not null && !HasHandler(host.System, entity)))
        {
            if (await HasEffectsAsync(host, entity, stop).ConfigureAwait(false))
                lines.Add($"the effects of '{entity.Name}' have no handler: call AddEffectHandler on a member");
        }

        return lines;
    }

    /// <summary>The name of a state machine that this node leads, if it has such effects. Members fetch those of the journal.</summary>
    public static string? OfStateMachine(ReplicaStatus leader, ClusterNode node)
    {
        var leadsEffects = leader.Node == node.Id && leader.Backlog is { Effects: > 0 };
        if (!leadsEffects || node is not DiskNode self || self.SettingsOf(leader.Group) is not { } group)
            return null;
        var name = EffectWorker.NameFor(group);
        return self.HasEffectHandler(name) || group.StateMachine() is JournalMachine ? null : name;
    }

    public static string LineOfStateMachine(string name) =>
        $"the effects of '{name}' have no handler on their leader: call AddEffectHandler on each node";

    private static bool HasHandler(ActorSystem system, HostedClass entity)
    {
        var role = DueFeed.RoleOf(DueKind.Effect, entity.Name);
        var cluster = Cluster.Get(system);
        return cluster.SelfRoles.Contains(role) || cluster.State.Members.Any(member => member.HasRole(role));
    }

    private static async Task<bool> HasEffectsAsync(EntityHost host, HostedClass entity, CancellationToken stop)
    {
        if (host.Journal.Known is not { } groups)
            return false;
        var list = DueList.PrefixOf(DueKind.Effect, entity.Name);
        var reads = groups.Within(Limit).Unchecked.Select(journal => journal.Entities.ReadDueAsync(list, after: []));
        try
        {
            var pages = await Task.WhenAll(reads).WaitAsync(stop).ConfigureAwait(false);
            return Array.Exists(pages, page => page.Items.Count > 0);
        }
        catch (OperationFailedException)
        {
            return false;
        }
    }
}
