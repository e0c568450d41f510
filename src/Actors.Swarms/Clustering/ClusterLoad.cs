using System.Text;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Swarms;

/// <summary>Gives each group and keyspace of a cluster a user on every node. Create it before the first node.</summary>
internal sealed class ClusterLoad
{
    private const int MaxStates = 2_000_000;

    private readonly SimCluster _cluster;
    private readonly List<(string Name, Func<ClusterNode, IReplicatedGroup> At, KeyValueLoad Load)> _targets = [];
    private int _users;

    /// <param name="think">The longest pause of a user.</param>
    public ClusterLoad(SimCluster cluster, TimeSpan think)
    {
        _cluster = cluster;
        foreach (var group in cluster.Settings.Groups)
            Add(group.Id.Value, node => node.ClientOf(group.Id));
        foreach (var keyspace in cluster.Settings.Keyspaces)
            Add(keyspace.Name, node => node.Replication.Keyspace(keyspace.Name).Keys);
        cluster.Started += (member, context) =>
        {
            if (!member.Settings.IsStranger)
                AddUsers(member.Node, context);
        };

        void Add(string name, Func<ClusterNode, IReplicatedGroup> at)
        {
            var random = cluster.Simulation.RandomFor($"load {name}");
            _targets.Add((name, at, new KeyValueLoad(cluster.Simulation, random) { Crowd = 0, LongestValue = 0, Think = think }));
        }
    }

    /// <summary>The number of operations with a known outcome.</summary>
    public int Known => _targets.Sum(target => target.Load.Known);

    /// <summary>Starts one more user of each group and keyspace.</summary>
    public void AddUsers(ClusterNode node, SimNodeContext context)
    {
        foreach (var (_, at, load) in _targets)
            KeyValueWorkload.Start(context, load, ++_users, at(node));
    }

    public string? UseAll(SimMember member) => UseAll(member.Node);

    /// <summary>Writes once, and reads all keys into the histories. Returns the first failure, or null.</summary>
    public string? UseAll(ClusterNode node) =>
        _cluster.Await(Task.WhenAll(_targets.Select(target => UseAsync(target.Name, new KeyValueClient(target.At(node)), target.Load))))
            .FirstOrDefault(failure => failure is not null);

    /// <summary>Checks the histories so far. From then on, the keys of this group may lack earlier writes.</summary>
    public void OnLoss(GroupId group)
    {
        RequireLinearizable();
        foreach (var (name, _, load) in _targets)
            load.MayLose([.. load.KeyNames.Where(key => _cluster.GroupOf(name, key) == group)]);
    }

    public void RequireLinearizable()
    {
        foreach (var (name, _, load) in _targets)
            _cluster.Simulation.RequireLinearizable(Linearizability.Check(new KeyValueModel(), load.History, MaxStates), name);
    }

    private static async Task<string?> UseAsync(string name, KeyValueClient client, KeyValueLoad load)
    {
        if (await client.TryIncrementAsync("uses"u8.ToArray()).ConfigureAwait(false) is { Outcome: not Outcome.Ok } failed)
            return $"a write to {name}: {failed.Error}";
        foreach (var key in load.KeyNames)
        {
            var entry = load.History.Begin(0, new KeyValueOperation.Get(key));
            var read = await client.TryGetAsync(Encoding.UTF8.GetBytes(key)).ConfigureAwait(false);
            if (read.Outcome is not Outcome.Ok)
                return $"a read of {name}: {read.Error}";
            load.History.Done(entry, new KeyValueResult(true, read.Found ? Encoding.UTF8.GetString(read.Value.Span) : null));
        }

        return null;
    }
}
