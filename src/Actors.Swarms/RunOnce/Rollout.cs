using Actors.Membership;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>Knows which release of an application each node runs, and deploys the next ones by rolling restarts.</summary>
internal sealed class Rollout
{
    private const string Switched = "a running group switched to running once";

    private readonly Simulation _simulation;
    private readonly NodeId[] _nodes;
    private readonly AppRelease[] _releases;
    private int _instances;

    public Rollout(Simulation simulation, IEnumerable<NodeId> nodes, AppRelease first)
    {
        _simulation = simulation;
        _nodes = [.. nodes];
        _releases = Array.ConvertAll(_nodes, _ => first);
        simulation.RandomFor("rollout").Shuffle(_nodes);
        simulation.Sometimes(Switched);
    }

    /// <summary>Null when all nodes of a group report that its switch is done.</summary>
    public static string? WhyNotSwitched(GroupId group, IReadOnlyList<ReplicaStatus> statuses)
    {
        if (ReplicaStatus.LeaderIn(statuses) is not { } leader)
            return $"{group} has no leader";
        var done = statuses.Where(status => status.Execution is Execution.Once).Select(status => status.Node);
        return leader.Nodes.Except(done).Select(node => $"{group} has not switched on {node}").FirstOrDefault();
    }

    /// <summary>The same for all typed groups and shards of a cluster.</summary>
    public static string? WhyNotSwitched(SimCluster cluster)
    {
        var knowsShards = cluster.Running.Any(member => member.Node.Balancers.All(each => each.Keyspace.Map is not null));
        if (!knowsShards)
            return "no running node knows the shards";
        return new ClusterHealth(cluster).Survey()
            .Where(each => !ReservedGroups.Contains(each.Group))
            .Select(each => WhyNotSwitched(each.Group, each.Replicas))
            .FirstOrDefault(why => why is not null);
    }

    /// <summary>The code of a new instance of the state machine.</summary>
    public MachineCode CodeOn(NodeId node)
    {
        var place = Array.IndexOf(_nodes, node);
        return new MachineCode(_releases[place], 1 + place, _simulation.RandomFor($"instance {++_instances}"));
    }

    /// <summary>Deploys the release that opts in, waits for the switch, and deploys the random release.</summary>
    /// <param name="work">Runs the simulation before each restart.</param>
    /// <param name="awaitSwitch">Runs it until the switch is done everywhere.</param>
    public void Switch(Action work, Action awaitSwitch)
    {
        Deploy(AppRelease.OptedIn, work);
        awaitSwitch();
        _simulation.Reached(Switched);
        Deploy(AppRelease.Random, work);
    }

    // The nodes crash, because an orderly stop would store the state and hide a switch that does not.
    private void Deploy(AppRelease release, Action work)
    {
        for (var place = 0; place < _nodes.Length; place++)
        {
            work();
            var node = _simulation.Node(_nodes[place]);
            _simulation.Note($"{node.Id} gets the release {release}");
            _releases[place] = release;
            if (node.IsUp)
                node.Crash();
            node.Restart();
        }
    }
}
