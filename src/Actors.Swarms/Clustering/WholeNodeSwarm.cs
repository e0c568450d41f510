using Actors.Clustering;
using Actors.Membership;
using Actors.Replication.Operations;

namespace Actors.Swarms;

/// <summary>The base of the swarms that use a <see cref="SimCluster"/> as its clients and its operator.</summary>
internal abstract class WholeNodeSwarm(SimCluster cluster)
{
    protected readonly SimCluster _cluster = cluster;
    protected readonly Simulation _simulation = cluster.Simulation;
    protected readonly SeededRandom _random = cluster.Simulation.RandomFor("swarm");
    protected double _accidents;        // the chance of a fault at a critical moment, beside those of the plan

    /// <summary>The number of answers that the clients have got.</summary>
    protected abstract int Answers { get; }

    protected List<SimMember> Awake => [.. _cluster.Running.Where(member => !member.Machine.IsPaused)];

    protected SwarmRun Run(FaultPlan plan, Action story)
    {
        // With the context of a test, a task that ends between two steps would continue on another thread.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            Play(story);
            return SwarmRun.Of(_simulation, Answers, null, plan);
        }
        catch (SimulationFailedException failure)
        {
            return SwarmRun.Of(_simulation, Answers, failure, plan);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    /// <summary>A refusal that the story does not expect fails only its seed. As an exception, it would end the whole sweep.</summary>
    private void Play(Action story)
    {
        try
        {
            story();
        }
        catch (OperationFailedException refusal)
        {
            _simulation.Fail("No Unexpected Refusal", $"{refusal}");
        }
    }

    protected void Heal()
    {
        _accidents = 0;
        _simulation.Heal();
    }

    /// <summary>True for an exception with which a replica restarts after a fault.</summary>
    protected virtual bool IsExpected(Exception thrown) => thrown is Storage.StoreFailedException;

    protected void RequireNoThrow()
    {
        if (_simulation.Failures.FirstOrDefault(f => !IsExpected(f.Exception.GetBaseException())) is { } thrown)
            _simulation.Fail("No Actor Throws", $"{thrown}");
    }

    protected Task ReshapeAsync(ClusterNode node, string keyspace)
    {
        if (MapOf(node, keyspace) is not { Shards: var shards })
            return Task.CompletedTask;
        var shard = Any(shards).Group;
        if (_cluster.Root.Group(shard)?.Nodes is [_, ..] holders && node.Nodes.Except(holders).ToList() is [var to] && _random.Chance(0.3))
            return MoveAsync(node.Admin, shard, Any(holders), to);
        return shards.Count > 1 + _random.Next(2) ? node.Admin.MergeAsync(shard) : node.Admin.SplitAsync(shard);
    }

    protected static Sharding.ShardMap? MapOf(ClusterNode node, string keyspace) =>
        node.Balancers.FirstOrDefault(each => each.Keyspace.Name == keyspace)?.Keyspace.Map;

    protected bool IsMoving(string keyspace) => _cluster.Running.Select(member => MapOf(member.Node, keyspace))
        .MaxBy(map => map?.Version)?.Moves.Any(move => move.IsUnderWay) is true;

    /// <summary>Starts work on a node that runs, after the present step.</summary>
    protected void Start(Func<DiskNode, Task> work) => _simulation.After(TimeSpan.Zero, () =>
    {
        if (Awake is [_, ..] members && Any(members).Node is var node)
            node.Jobs.Start("use the cluster", _ => work(node));
    });

    protected T Any<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];

    protected TimeSpan Seconds(double least, double most) => _random.Between(TimeSpan.FromSeconds(least), TimeSpan.FromSeconds(most));

    // An operator's move is refused while the balancer is on.
    private static async Task MoveAsync(IClusterAdmin admin, GroupId shard, NodeId from, NodeId to)
    {
        await admin.SetBalanceAsync(isOn: false).ConfigureAwait(false);
        try
        {
            await admin.MoveAsync(shard, from, to).ConfigureAwait(false);
        }
        catch (KeyNotFoundException)
        {
            // the shard was merged meanwhile
        }
        finally
        {
            await admin.SetBalanceAsync(isOn: true).ConfigureAwait(false);
        }
    }
}
