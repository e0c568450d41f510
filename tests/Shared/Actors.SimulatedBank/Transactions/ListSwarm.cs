using Actors.Hosting;
using Actors.Persistence.TransactionStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Simulator;
using Actors.TestKit;
using Akka.Actor;
using Akka.Hosting;

namespace Actors.SimulatedBank;

/// <summary>Transactions on a few lists, with one to four groups. One seed in five has no faults, and no request may fail then.</summary>
/// <remarks>In one seed of three, a projection is rebuilt by scans, also while a struck commit is undecided.</remarks>
public sealed class ListSwarm
{
    public const string Shape = "--Shape=lists";

    private readonly SimulatedCluster _cluster;
    private readonly Witness _witness;
    private readonly Random _random;
    private readonly VisitDraws _draws;
    private readonly ListHistory _history = new();
    private readonly Rebuilds? _rebuilds;
    private readonly bool _isCalm;
    private TaskCompletionSource<SimulatedNode>? _committing;

    private ListSwarm(SimulatedCluster cluster)
    {
        _cluster = cluster;
        _witness = new Witness(cluster.Log);
        _random = cluster.Random;
        _draws = new VisitDraws(_random);
        _isCalm = _random.Next(5) == 0;
        _rebuilds = cluster.Seed % 3 == 2 ? new Rebuilds(cluster) : null;
        var groups = $"akka.persistence.journal.replicated.groups = {_random.GetItems([1, 1, 2, 4], 1)[0]}";
        cluster.Log(groups);
        cluster.FaultKinds = [.. cluster.FaultKinds, FaultKind.Partition, FaultKind.DiskStall, FaultKind.BlockedPool];
        cluster.ConfigureServices = services =>
        {
            var instances = services.Select(service => service.ImplementationInstance).ToList();
            var node = instances.OfType<SimulatedNode>().Single();
            var declared = instances.OfType<ActorsBuilder>().Single();
            declared.ConfigureAkka(akka => akka.AddHocon(groups, HoconAddMode.Prepend));
            _rebuilds?.Declare(declared);
            services.AddSingleton<Action>(() => _committing?.TrySetResult(node));
            services.AddSingleton(_witness).AddSingleton<ILoggerProvider, InvariantWatch>();
        };
    }

    public static async Task RunAsync(SimulatedCluster cluster)
    {
        var swarm = new ListSwarm(cluster);
        await swarm.LoadAsync();
        await cluster.HealAsync();
        if (swarm._witness.Violation is null)
            await cluster.EventuallyAsync(swarm.CheckAsync);
        if (swarm._witness.Violation is null && swarm._rebuilds is not null)
            await cluster.EventuallyAsync(() => Rebuilds.AuditAsync(cluster.Nodes[0]));
        if (swarm._witness.Violation is { } violation)
            throw violation;
    }

    private static async Task<int> CountOpenRunsAsync(IServiceProvider services)
    {
        var journal = HostParts.Of(services.GetRequiredService<ActorSystem>()).Entities.Journal.Known!;
        var pages = await Task.WhenAll(
            from client in journal.Unchecked
            from kind in new[] { TransactionQuery.Intents, TransactionQuery.Decisions }
            select client.Transactions.ReadOpenAsync(kind));
        return pages.Sum(page => page.Items.Count);
    }

    private async Task LoadAsync()
    {
        await _cluster.StartAsync(faults: _isCalm ? 0 : _random.Next(0, 3));
        var strikes = _isCalm ? Task.CompletedTask : StrikeCommitsAsync();
        List<Task> calls = [];
        for (; _cluster.HasFaults || !strikes.IsCompleted || calls.Count < 60; await Task.Delay(_random.Next(800)))
        {
            for (var burst = _random.Next(1, 7); burst > 0; burst--)
                calls.Add(CallAsync(_cluster.Nodes[_random.Next(_cluster.Nodes.Count)]));
        }

        await Task.WhenAll([strikes, .. calls]);
    }

    // A drawn fault seldom falls between the steps of one commit.
    private async Task StrikeCommitsAsync()
    {
        for (var strikes = 0; strikes < 2; strikes++)
        {
            await Task.Delay(_random.Next(1_000, 4_000));
            _committing = new TaskCompletionSource<SimulatedNode>(TaskCreationOptions.RunContinuationsAsynchronously);
            var root = await _committing.Task.WaitAsync(TimeSpan.FromMinutes(2));
            await Task.Delay(_random.Next(25));
            var kind = _random.GetItems([FaultKind.Crash, FaultKind.Pause, FaultKind.Isolate], 1)[0];
            var fault = _cluster.InjectAsync(kind, TimeSpan.FromMilliseconds(_random.Next(2_000, 6_000)), root);
            if (_rebuilds is not null)
                await _rebuilds.TryRebuildAsync(_cluster.Nodes.First(node => node != root));
            await fault;
        }
    }

    private async Task CallAsync(SimulatedNode node)
    {
        var (root, manner) = _draws.Next();
        var end = _history.Begin(root);
        try
        {
            var sights = await node.CallAsync(services => services.GetRequiredService<Lists>().RunAsync(root, manner));
            end(Ending.Stored, manner is Manner.Timer ? null : sights.All);
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
        {
            _witness.Require(root.Refuses, "No Conflict Reaches A Caller", e.Message);
            end(Ending.NotStored, null);
        }
        catch (Exception e)
        {
            var isDocumented = e is NodeDownException or AskTimeoutException or OperationFailedException or EntityFailedException;
            _witness.Require(!_isCalm, "No Conflict Reaches A Caller", e.Message);
            _witness.Require(isDocumented || !node.IsRunning, "Calls Fail As Documented", $"{e}");
            end(e is OperationFailedException { NotApplied: true } ? Ending.NotStored : Ending.Unknown, null);
        }
    }

    // An entity resolves its own intents, so the open runs are counted before any list is read.
    private Task CheckAsync() => _cluster.Nodes[0].CallAsync(async services =>
    {
        if (await CountOpenRunsAsync(services) is > 0 and var open)
            throw new PropertyException("Nothing Stays Held", $"{open} runs have intents or a decision");
        Dictionary<string, int[]> lists = [];
        foreach (var name in VisitDraws.Names.Append(Lists.Copies))
            lists[name] = [.. (await services.GetRequiredService<Lists>()[name].Ask(new ShowNumbers())).Numbers];
        _history.Check(lists);
        _cluster.Log($"{_history.Answered} of {_history.Count} requests have their sights");
    });
}
