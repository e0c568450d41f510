using Actors.Hosting;
using Actors.Persistence.TransactionStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Simulator;
using Actors.TestKit;
using Akka.Actor;
using Akka.Hosting;

namespace Actors.SimulatedBank;

/// <summary>Transactions and reads of copies on a few lists. One seed in five has no faults, and no request may fail then.</summary>
public sealed class ListSwarm
{
    public const string Shape = "--Shape=lists";

    private readonly SimulatedCluster _cluster;
    private readonly Witness _witness;
    private readonly Random _random;
    private readonly VisitDraws _draws;
    private readonly ListHistory _history = new();
    private readonly List<Task> _calls = [];
    private readonly bool _isCalm;
    private TaskCompletionSource<SimulatedNode>? _committing;

    private ListSwarm(SimulatedCluster cluster)
    {
        _cluster = cluster;
        _witness = new Witness(cluster.Log);
        _random = cluster.Random;
        _draws = new VisitDraws(_random);
        _isCalm = _random.Next(5) == 0;
        var groups = $"akka.persistence.journal.replicated.groups = {_random.GetItems([1, 1, 2, 4], 1)[0]}";
        var electionTimeout = TimeSpan.FromMilliseconds(_random.GetItems([150, 300], 1)[0]);        // a short one ends within a lease
        cluster.Log(groups);
        cluster.FaultKinds = [.. cluster.FaultKinds, FaultKind.Partition, FaultKind.DiskStall, FaultKind.BlockedPool];
        cluster.ConfigureServices = services =>
        {
            var instances = services.Select(service => service.ImplementationInstance).ToList();
            var node = instances.OfType<SimulatedNode>().Single();
            instances.OfType<ActorsBuilder>().Single().ConfigureAkka(akka => akka.AddHocon(groups, HoconAddMode.Prepend))
                .ConfigureJournal(journal => journal with { ElectionTimeout = electionTimeout });
            services.AddSingleton<Action>(() => _committing?.TrySetResult(node));
            services.AddSingleton(_witness).AddSingleton<ILoggerProvider, InvariantWatch>();
        };
    }

    private SimulatedNode AnyNode => _cluster.Nodes[_random.Next(_cluster.Nodes.Count)];

    public static async Task RunAsync(SimulatedCluster cluster)
    {
        var swarm = new ListSwarm(cluster);
        await swarm.LoadAsync();
        await cluster.HealAsync();
        if (swarm._witness.Violation is null)
            await cluster.EventuallyAsync(swarm.CheckAsync);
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
        await _cluster.StartAsync(faults: _isCalm ? 0 : _random.Next(0, 2), nodes: _random.Next(8) == 0 ? 5 : 3);
        if (!_isCalm && _cluster.HasVirtualTime)
            _ = _cluster.InjectAsync(FaultKind.ClockDrift, TimeSpan.FromSeconds(10), _cluster.Nodes);
        var strikes = _isCalm ? Task.CompletedTask : StrikeCommitsAsync();
        var transactions = TransactAsync(strikes);
        await Task.WhenAll(strikes, transactions, GlanceAsync(_random.GetItems([.. VisitDraws.Names], 1)[0], transactions));
        await Task.WhenAll(_calls);
    }

    private async Task TransactAsync(Task strikes)
    {
        for (var bursts = 0; _cluster.HasFaults || !strikes.IsCompleted || bursts < 10; bursts++)
        {
            await Task.Delay(_random.Next(1_000));
            for (var burst = _random.Next(1, 7); burst > 0; burst--)
            {
                var (root, manner) = _draws.Next();
                _calls.Add(CallAsync(AnyNode, root, manner));
            }
        }
    }

    // A node loads a copy after a few reads. Some of these fall between a write's entry and its commit.
    private async Task GlanceAsync(string busy, Task until)
    {
        for (; !until.IsCompleted; await Task.Delay(_random.Next(600)))
        {
            var list = _random.Next(2) == 0 ? busy : VisitDraws.Quiet;
            if (list != busy && _random.Next(2) == 0)
                _calls.Add(CallAsync(AnyNode, _draws.QuietWrite(), Manner.Plain));
            await Task.Delay(_random.Next(8));
            Glance(AnyNode, list, times: 7);
        }
    }

    private void Glance(SimulatedNode node, string list, int times = 1) =>
        _calls.AddRange(Enumerable.Range(0, times).Select(_ => CallAsync(node, new Visit(list, Number: 0, []), Manner.Glance)));

    // The first node leads the journal at the start. The others write as soon as they can, while it still reads.
    private async Task IsolatePrimaryAsync()
    {
        var primary = _cluster.Nodes[0];
        for (var round = 0; round < 6; round++)
        {
            Glance(primary, VisitDraws.Quiet, times: 3);
            await Task.Delay(60);
        }

        var fault = _cluster.InjectAsync(FaultKind.Isolate, TimeSpan.FromMilliseconds(_random.Next(1_000, 2_000)), primary);
        _calls.Add(CallAsync(_cluster.Nodes[1], _draws.QuietWrite(), Manner.Plain));
        for (; !fault.IsCompleted; await Task.Delay(40))
            Glance(primary, VisitDraws.Quiet);
    }

    // A drawn fault seldom falls between the steps of one commit.
    private async Task StrikeCommitsAsync()
    {
        var isolatesPrimary = _random.Next(3) == 0;
        if (isolatesPrimary)
            await IsolatePrimaryAsync();
        for (var strikes = isolatesPrimary ? 1 : 2; strikes > 0; strikes--)
        {
            await Task.Delay(_random.Next(500, 2_500));
            _committing = new TaskCompletionSource<SimulatedNode>(TaskCreationOptions.RunContinuationsAsynchronously);
            var root = await _committing.Task.WaitAsync(TimeSpan.FromMinutes(2));
            await Task.Delay(_random.Next(25));
            var kind = _random.GetItems([FaultKind.Crash, FaultKind.Pause, FaultKind.Isolate], 1)[0];
            await _cluster.InjectAsync(kind, TimeSpan.FromMilliseconds(_random.Next(2_000, 6_000)), root);
        }
    }

    private async Task CallAsync(SimulatedNode node, Visit root, Manner manner)
    {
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
        foreach (var name in VisitDraws.AllNames)
            lists[name] = [.. (await services.GetRequiredService<Lists>()[name].Ask(new ShowNumbers())).Numbers];
        _history.Check(lists);
        _cluster.Log($"{_history.Answered} of {_history.Count} requests have their sights");
    });
}
