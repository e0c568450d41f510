using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>Checks transactions and keys that expire for linearizability, in a group, a chain, or a keyspace whose shards change.</summary>
internal sealed class TransactionSwarm : WholeNodeSwarm
{
    private const string Name = "map";
    private const string Expired = "only an expiry explained a history";
    private const string MetMove = "a transaction met a hand-over";
    private const int UsersPerNode = 3;
    private const int MaxStates = 200_000;

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(10);

    /// <summary>Clocks and disks stay right, so that each time to live is exact and no group needs an operator.</summary>
    private static readonly FaultKind[] Kinds =
    [
        FaultKind.Crash, FaultKind.Pause, FaultKind.Isolate, FaultKind.Partition, FaultKind.CutOneWay, FaultKind.Clog,
        FaultKind.DiskStall, FaultKind.SlowDisk, FaultKind.FalseSuspicion,
    ];

    private readonly TransactionClients _clients;
    private readonly List<ClusterNode> _waiting = [];       // once for each operation under way

    private TransactionSwarm(SimCluster cluster)
        : base(cluster)
    {
        cluster.Settings = DrawSettings() with { Parts = SimSettings.WithPatientRoot };
        _clients = new TransactionClients(_simulation, 2 + _random.Next(5));
        foreach (var name in (string[])[Expired, MetMove, TransactionClients.SeveralChanged, TransactionClients.ConditionFailed])
            _simulation.Sometimes(name);
    }

    protected override int Answers => _clients.History.Entries.Count(entry => entry.Outcome is OperationOutcome.Done);

    private bool IsSharded => _cluster.Settings.Keyspaces.Count > 0;

    /// <inheritdoc cref="BackupSwarm.Run"/>
    public static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions simulation)
    {
        if (options.Nodes is not null || options.Down > 0)
            throw new ArgumentException("Nodes and Down are for single groups; transactions run in a whole cluster");
        using var cluster = new SimCluster(seed, new SimSettings(), simulation);
        cluster.Simulation.World.FailsOnDivergence = true;
        var swarm = new TransactionSwarm(cluster);
        var mix = new FaultMix { Nodes = cluster.Settings.InitialNodes, Duration = Duration, MaxEvents = 6, Kinds = Kinds };
        plan ??= options.Change(mix.Draw(cluster.Simulation.RandomFor("plan")));
        return swarm.Run(plan, () => swarm.Play(plan));
    }

    private SimSettings DrawSettings()
    {
        var commit = Any([CommitRule.All, CommitRule.Majority]);
        if (_random.Chance(0.5))
            return SimSettings.Of(3).WithCopies(Name, _random.Chance(0.5) ? Change : group => group with { Protocol = Protocol.Chain });
        var settings = SimSettings.Of(Any([3, 4])).WithKeyspace(Name, 1 + _random.Next(2), Change);
        return settings with { Keyspaces = [settings.Keyspaces[0] with { ShardKeyParts = 1 }] };

        GroupSettings Change(GroupSettings group) => group with { Commit = commit, LogLimitBytes = 8_000 };
    }

    private void Play(FaultPlan plan)
    {
        foreach (var name in _cluster.Settings.InitialNodes)
            _cluster.Add(name.Value);
        ReadUntilNoTimerIsLeft("The Cluster Begins");
        _simulation.Execute(plan);
        for (var end = _simulation.Now + Duration; _simulation.Now < end; _simulation.RunFor(Seconds(0, 0.06)))
        {
            if (IsSharded && _random.Chance(0.01))
                Start(node => ReshapeAsync(node, Name));
            Start(UseAsync);
        }

        Heal();
        _simulation.RunFor(Seconds(2, 3));
        ReadUntilNoTimerIsLeft("Each Key Expires");
        RequireNoThrow();
        _simulation.RequireLinearizable(Search());
        foreach (var expiry in _clients.History.Entries.Where(entry => entry.Operation is TransactionModel.Expiry))
            _clients.History.NotApplied(expiry);
        if (Search().Verdict is LinearizabilityVerdict.NotLinearizable)
            _simulation.Reached(Expired);
    }

    private LinearizabilityResult Search() => Linearizability.Check(new TransactionModel(), _clients.History, MaxStates);

    private IReplicatedGroup MapAt(ClusterNode node) => IsSharded ? node.Replication.Keyspace(Name).Keys : node.ClientOf(new GroupId(Name));

    private async Task UseAsync(ClusterNode node)
    {
        if (_waiting.Count(each => each == node) >= UsersPerNode)
            return;
        var operation = _clients.Draw();
        if (operation is TransactionModel.Transaction && IsSharded && IsMoving(Name))
            _simulation.Reached(MetMove);
        _waiting.Add(node);
        await _clients.RunAsync(MapAt(node), operation).ConfigureAwait(false);
        _waiting.Remove(node);
    }

    /// <summary>Reads all keys into the history, until each is answered and has no time to live.</summary>
    private void ReadUntilNoTimerIsLeft(string property) => _cluster.Require(property, () =>
    {
        if (Awake is not [var member, ..])
            return "no node runs";
        var reads = _clients.Keys.Select(key => _clients.RunAsync(MapAt(member.Node), new TransactionModel.GetWithExpiry(key)));
        var left = _cluster.Await(Task.WhenAll(reads)).Count(result => result is not { Ok: false });
        return left == 0 ? null : $"{left} keys cannot be read, or still have a time to live";
    });
}
