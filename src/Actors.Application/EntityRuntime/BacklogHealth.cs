using Actors.Clustering;
using Actors.Hosting;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Cluster;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.EntityRuntime;

/// <summary>Says which work stands still until an operator acts. A restart would not help, so the check fails no probe.</summary>
/// <remarks>A group that does not answer is left to the check <c>replication</c>.</remarks>
internal sealed class BacklogHealth(IReadOnlyCollection<HostedClass> entities) : NodeFeature
{
    private static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(500);

    public override IEnumerable<FeatureCheck> HealthChecks => [new("backlog", CheckAsync)];

    private static bool HasHandler(ActorSystem system, HostedClass entity)
    {
        var role = DueFeed.RoleOf(DueKind.Effect, entity.Name);
        var cluster = Cluster.Get(system);
        return cluster.SelfRoles.Contains(role) || cluster.State.Members.Any(member => member.HasRole(role));
    }

    /// <summary>Null unless this node leads a state machine, and lacks its handler. Members fetch the effects of the journal.</summary>
    private static string? MissingHandlerOf(ReplicaStatus leader, ClusterNode node)
    {
        if (leader.Node != node.Id || node is not DiskNode self || self.SettingsOf(leader.Group) is not { } group)
            return null;
        var name = EffectWorker.NameFor(group);
        return self.HasEffectHandler(name) || group.StateMachine() is JournalMachine ? null : name;
    }

    private static async Task<bool> HasEffectsAsync(ActorSystem system, HostedClass entity, CancellationToken stop)
    {
        if (EntityHost.Of(system).Journal.Known is not { } groups)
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

    private async Task<HealthCheckResult> CheckAsync(ActorSystem system, CancellationToken stop)
    {
        var node = IHostedNode.Of(system).Node;
        var replicas = await node.Replication.StatusAsync(Limit, stop).ConfigureAwait(false);
        List<string> troubles = [];
        foreach (var group in replicas.GroupBy(replica => replica.Group))
        {
            var leader = ReplicaStatus.LeaderIn(group);
            if (leader?.Backlog is { Parked: > 0 and var parked })
                troubles.Add($"{group.Key}: {parked} parked: run or drop each with 'actors backlog'");
            if (leader?.Backlog is { Effects: > 0 } && MissingHandlerOf(leader, node) is { } name)
                troubles.Add($"the effects of '{name}' have no handler on their leader: call AddEffectHandler on each node");
        }

        foreach (var entity in entities.Where(entity => entity.Class.EffectType is not null && !HasHandler(system, entity)))
        {
            if (await HasEffectsAsync(system, entity, stop).ConfigureAwait(false))
                troubles.Add($"the effects of '{entity.Name}' have no handler: call AddEffectHandler on a member");
        }

        if (entities.Count > 0 && InboxGuard.Of(system).IsPaused)
            troubles.Add(InboxFeature.PausedLine);
        return troubles.Count == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(string.Join("; ", troubles.Distinct()));
    }
}
