using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.TestKit;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.KeyValue;

/// <summary>A key-value map on three simulated nodes that fail, and a client node that uses it.</summary>
internal sealed class MapUnderFaults : IDisposable
{
    private readonly ClusterNode _client;
    private readonly IKeyspace? _keyspace;
    private readonly List<Task> _users = [];
    private readonly Task _watch;
    private bool _isOver;
    private bool _isReshaped;

    /// <param name="kind"><c>group</c>, <c>chain</c> or <c>keyspace</c>.</param>
    public MapUnderFaults(string kind, int seed)
    {
        var settings = kind switch
        {
            "group" => SimSettings.Of(3).WithCopies("map"),
            "chain" => SimSettings.Of(3).WithCopies("map", group =>
                group with { Protocol = Protocol.Chain, Reads = ReadGuard.Any, LeaseDuration = TimeSpan.FromMilliseconds(800) }),
            _ => SimSettings.Of(3).WithKeyspace("map", shards: 2),
        };
        settings = settings with { Keyspaces = [.. settings.Keyspaces.Select(keyspace => keyspace with { ShardKeyParts = 1 })] };
        (Cluster, Random) = (new SimCluster(seed, settings).Begin(), new Random(seed));
        var pod = new SimClientNode(Cluster, "pod", () => ["n1", "n2", "n3"]);
        Cluster.Wait(2);
        _client = pod.Client.Node;
        _keyspace = kind == "keyspace" ? _client.Replication.Keyspace("map") : null;
        Map = new KeyValueClient(_keyspace?.Keys ?? _client.Replication.Group(new GroupId("map")));
        _watch = _keyspace is null ? WatchGroupAsync() : WatchAsync(_keyspace, Cluster.Await(_keyspace.PositionAsync(default)));
    }

    public SimCluster Cluster { get; }

    public Random Random { get; }

    public KeyValueClient Map { get; }

    public TimeSpan Now => Cluster.Simulation.Now;

    /// <summary>What a watch has seen that often ends and resumes.</summary>
    public List<(KeyValueChange Change, TimeSpan At)> Seen { get; } = [];

    /// <summary>Repeats a step until the faults are over.</summary>
    public void Repeat(Func<Task> step) => _users.Add(RepeatAsync(step));

    /// <summary>Crashes, cuts off and pauses nodes, splits and merges shards, and then lets all come to rest.</summary>
    public void Run()
    {
        var network = Cluster.Simulation.Network;
        network.Faults = new LinkFaults { Loss = 0.01, Duplicate = 0.01 };
        for (var round = 0; round < 6; round++)
        {
            var (machine, seconds) = (Cluster.Members[Random.Next(3)].Machine, 4 * Random.NextDouble());
            if (_keyspace is { Shards: var shards })
                _users.Add(ReshapeAsync(_keyspace, shards[Random.Next(shards.Count)], isSplit: round % 3 < 2));
            Cluster.Wait(2 * Random.NextDouble());
            Action[] faults = [machine.Crash, () => network.Isolate(machine.Id), () => machine.Pause(TimeSpan.FromSeconds(seconds))];
            faults[Random.Next(faults.Length)]();
            Cluster.Wait(seconds);
            network.Heal();
            if (!machine.IsUp)
                machine.Restart();
            Cluster.Wait(2);
        }

        (_isOver, network.Faults) = (true, new LinkFaults());
        Cluster.Await(Task.WhenAll(_users));
        Cluster.Settle();
        Cluster.Wait(15);
        Assert.Null(_watch.Exception);
        Assert.Equal(_keyspace is not null, _isReshaped);
    }

    public List<KeyValueEntry> Entries()
    {
        return Cluster.Await(ScanAsync());

        async Task<List<KeyValueEntry>> ScanAsync()
        {
            var entries = new List<KeyValueEntry>();
            await foreach (var page in Map.ScanPagesAsync("").ConfigureAwait(false))
                entries.AddRange(page.Entries);
            return entries;
        }
    }

    public void Dispose() => Cluster.Dispose();

    private async Task ReshapeAsync(IKeyspace keyspace, GroupId shard, bool isSplit)
    {
        try
        {
            await (isSplit ? keyspace.SplitAsync(shard) : keyspace.MergeAsync(shard)).ConfigureAwait(false);
            _isReshaped = true;
        }
        catch (OperationFailedException)
        {
            // A fault or another hand-over was in the way.
        }
    }

    private async Task RepeatAsync(Func<Task> step)
    {
        for (; !_isOver; await Task.Delay(TimeSpan.FromMilliseconds(1 + Random.Next(400)), _client.Time).ConfigureAwait(false))
            await step().ConfigureAwait(false);
    }

    private async Task WatchGroupAsync()
    {
        for (var after = 0L; ; Seen.RemoveAll(seen => seen.Change.Revision > after))
        {
            await foreach (var change in Map.WatchAsync("", after).ConfigureAwait(false))
            {
                Seen.Add((change, Now));
                after = change.ResumeAfter;
                if (Random.Next(20) == 0)
                    break;
            }
        }
    }

    private async Task WatchAsync(IKeyspace keyspace, string after)
    {
        while (true)
        {
            await foreach (var (change, position) in keyspace.WatchAsync(default, after).ConfigureAwait(false))
            {
                if (!change.IsPosition)
                    Seen.Add((change, Now));
                after = position;
                if (Random.Next(20) == 0)
                    break;
            }
        }
    }
}
