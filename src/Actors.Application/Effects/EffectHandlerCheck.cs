using Actors.Hosting;
using Actors.Replication;
using Actors.Typed;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Event;

namespace Actors.EntityRuntime;

/// <summary>Finds a forgotten <c>AddEffectHandler</c>. A single node does not start. In a cluster, another member may have it.</summary>
internal sealed class EffectHandlerCheck(ActorsBuilder declared) : NodeFeature
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StatusLimit = TimeSpan.FromMilliseconds(500);

    private HashSet<string> _logged = [];

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Serving, Start)];

    private static async Task<IEnumerable<string>> FindWaitingAsync(IHostedNode host, List<string> machines, CancellationToken stop)
    {
        if (machines.Count == 0)
            return [];
        var replicas = await host.Node.Replication.StatusAsync(StatusLimit, stop).ConfigureAwait(false);
        return replicas.GroupBy(replica => replica.Group).Select(ReplicaStatus.LeaderIn).OfType<ReplicaStatus>()
            .Select(leader => UnhandledEffects.OfStateMachine(leader, host.Node)).OfType<string>()
            .Intersect(machines).Select(UnhandledEffects.LineOfStateMachine);
    }

    private void Start(HostParts parts)
    {
        var entities = declared.Durable.Values
            .Where(entity => entity.Class.EffectType is not null && !parts.Entities.EffectOwners.Contains(entity.Name)).ToList();
        var kind = parts.Plan.Kind;
        var machines = kind is NodeKind.Client ? [] : MachinesWithoutHandler(parts.Disk);
        List<string> names = [.. entities.Select(entity => entity.Name), .. machines];
        if (names.Count == 0)
            return;
        if (kind is NodeKind.Test or NodeKind.Development)
        {
            throw new ConfigurationException(string.Join("; ", names.Select(name =>
                $"nothing would carry out the effects of '{name}': call AddEffectHandler<YourHandler>(\"{name}\")")));
        }

        var host = parts.Host;
        var log = Logging.GetLogger(parts.System, typeof(EffectHandlerCheck));
        host.Node.Jobs.Repeat("look for effects without a handler", Pause, async stop =>
        {
            // Before it is up, a member does not know the roles of the others.
            var knowsMembers = entities.Count > 0 && Cluster.Get(parts.System).SelfMember.Status is MemberStatus.Up;
            HashSet<string> lines = [.. await FindWaitingAsync(host, machines, stop).ConfigureAwait(false)];
            if (knowsMembers)
                lines.UnionWith(await UnhandledEffects.OfEntitiesAsync(parts.Entities, entities, stop).ConfigureAwait(false));
            foreach (var line in lines.Except(_logged))
                log.Error("{0}", line);
            _logged = lines;
        });
    }

    private static List<string> MachinesWithoutHandler(HostedDiskNode host)
    {
        var groups = host.Settings.Groups.Concat(host.FeatureGroups).Select(group => (Name: group.Id.Value, Create: group.StateMachine));
        var keyspaces = host.Settings.Keyspaces.Select(keyspace => (keyspace.Name, Create: keyspace.StateMachine));
        return
        [
            .. from each in groups.Concat(keyspaces)
               where !host.Node.HasEffectHandler(each.Name)
               where each.Create() is IEmitsEffects { Contract.Effect: not null }
               select each.Name,
        ];
    }
}
