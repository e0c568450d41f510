using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using Actors.Benchmarks.Systems;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Configuration;

namespace Actors.Benchmarks.Moves;

/// <summary>Akka.Cluster.Sharding: each counter is an actor on one of three nodes. When its shard moves, the actor stops, and another node starts it again.</summary>
/// <remarks>An actor loads its state from a database then. Here the state is in the memory of this process, which all nodes share. So the database costs nothing.</remarks>
internal sealed class AkkaSharding : IShardedSystem
{
    private const int Nodes = 3;
    private const int Shards = 30;
    private const string Type = "counters";

    private static readonly TimeSpan AskLimit = TimeSpan.FromSeconds(5);
    private static readonly ConcurrentDictionary<string, long> Stored = [];

    private readonly int[] _ports = Site.FreePorts(Nodes + 1);
    private readonly List<ActorSystem> _systems = [];
    private readonly Allocation _allocation;
    private IActorRef _region = ActorRefs.Nobody;
    private bool _isMoved;

    public AkkaSharding() => _allocation = new Allocation(_ports);

    public string Name => "Akka.Cluster.Sharding";

    public string Version { get; } = $"Akka.Cluster.Sharding {Report.VersionOf(typeof(ClusterSharding))}";

    public async Task StartAsync(CancellationToken cancellation)
    {
        foreach (var port in _ports)
        {
            _systems.Add(ActorSystem.Create("sharding", ConfigurationFactory.ParseString($$"""
                akka.loglevel = WARNING
                akka.actor.provider = cluster
                akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = {{port}} }
                akka.cluster.seed-nodes = ["akka.tcp://sharding@127.0.0.1:{{_ports[0]}}"]
                akka.cluster.sharding.rebalance-interval = 1 s
                """).WithFallback(ClusterSharding.DefaultConfig())));
        }

        while (_systems.Any(system => Cluster.Get(system).State.Members.Count(member => member.Status is MemberStatus.Up) < _ports.Length))
            await Task.Delay(100, cancellation);
        foreach (var system in _systems.Take(Nodes))
        {
            var sharding = ClusterSharding.Get(system);
            await sharding.StartAsync(Type, name => Props.Create(() => new Counter(name)), ClusterShardingSettings.Create(system), new ByKey(), _allocation, PoisonPill.Instance);
        }

        _region = await ClusterSharding.Get(_systems[Nodes]).StartProxyAsync(Type, null!, new ByKey());
    }

    /// <summary>The values are in the database, and do not move.</summary>
    public Task FillAsync(string key, byte[] value) => Task.CompletedTask;

    public Task IncrementAsync(string key) => _region.Ask<long>(key, AskLimit);

    public Task<long> ReadAsync(string key) => Task.FromResult(Stored.GetValueOrDefault(key));

    public async Task MoveAsync(CancellationToken cancellation)
    {
        _isMoved = !_isMoved;
        _allocation.Move(_isMoved);
        while (!_allocation.IsDone)
            await Task.Delay(10, cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_systems.Select(system => system.Terminate()));
        Stored.Clear();
    }

    private sealed class Counter : ReceiveActor
    {
        public Counter(string key) => Receive<string>(_ => Sender.Tell(Stored.AddOrUpdate(key, 1, (_, count) => count + 1)));
    }

    private sealed class ByKey() : HashCodeMessageExtractor(Shards)
    {
        public override string EntityId(object message) => message as string ?? "";
    }

    /// <summary>Gives each node a third of the shards. After a move, the second node also has those of the third.</summary>
    private sealed class Allocation(int[] ports) : IShardAllocationStrategy
    {
        private volatile bool _isMoved;
        private volatile bool _isDone = true;

        public bool IsDone => _isDone;

        public void Move(bool isMoved) => (_isMoved, _isDone) = (isMoved, false);

        public Task<IActorRef> AllocateShard(IActorRef requester, string shardId, IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations)
            => Task.FromResult(currentShardAllocations.Keys.FirstOrDefault(region => NodeOf(region) == Wanted(shardId)) ?? requester);

        public Task<IImmutableSet<string>> Rebalance(IImmutableDictionary<IActorRef, IImmutableList<string>> currentShardAllocations, IImmutableSet<string> rebalanceInProgress)
        {
            var misplaced = currentShardAllocations.SelectMany(region => region.Value.Where(shard => Wanted(shard) != NodeOf(region.Key))).ToImmutableHashSet();
            _isDone = misplaced.IsEmpty && rebalanceInProgress.Count == 0;
            return Task.FromResult<IImmutableSet<string>>(misplaced.Except(rebalanceInProgress));
        }

        private int Wanted(string shard) => int.Parse(shard, CultureInfo.InvariantCulture) % Nodes is var third && third == 2 && _isMoved ? 1 : third;

        // The region on the coordinator's own node has no port in its path. The coordinator is on the oldest node, the first.
        private int NodeOf(IActorRef region) => region.Path.Address.Port is { } port ? Array.IndexOf(ports, port) : 0;
    }
}
