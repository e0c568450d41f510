using Actors.Replication.Operations;
using Actors.Simulator;
using Actors.TestKit;
using Actors.Typed;
using Akka.Actor;
using Akka.Hosting;

namespace Actors.SimulatedBank;

/// <summary>What a seed of the swarm does beside its random faults.</summary>
public enum Scenario
{
    /// <summary>The only fault is a rolling restart. The nodes may change too.</summary>
    OrderlyStops,
    Releases,
    ChangingNodes,
    InterruptedJoin,
    FailingFrontEnd,
    InterruptedMessages,
    IsolatedReads,

    /// <summary>Each fifth seed has it, so the draw of the others is that of the recorded seeds.</summary>
    Indexes,

    /// <summary>Each seed that ends in 7 has it, for the same reason.</summary>
    Rebuilds,
}

/// <summary>The swarm <c>application</c>: entities, projections and a topic on up to five changing members and a thin client.</summary>
public sealed class ApplicationSwarm
{
    public const string Shape = "--Shape=swarm";
    public const string OtherScenario = "this seed has another scenario";

    private const string Serves = "Every Node Serves Soon";

    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan GatewayDrainTime = TimeSpan.FromSeconds(3);
    private static readonly string[] Ids = ["a", "b", "c", "d", "e", "f"];
    private static readonly string[] QuietIds = ["quiet-1", "quiet-2", "quiet-3"];

    private static readonly Scenario[] Scenarios = [.. Enum.GetValues<Scenario>()[..^2], Scenario.OrderlyStops, Scenario.Releases];

    private readonly SimulatedCluster _cluster;
    private readonly Witness _witness;
    private readonly Customers _customers;
    private readonly Shoppers _shoppers;
    private readonly ProfileUsers _profileUsers;
    private readonly Releases? _releases;
    private readonly Members? _members;
    private readonly Rebuilds? _rebuilds;
    private readonly Random _random;
    private readonly Scenario _scenario;
    private readonly bool _isMixed;
    private SimulatedNode _frontEnd = null!;
    private int _numbers;

    private ApplicationSwarm(SimulatedCluster cluster)
    {
        _cluster = cluster;
        _witness = new Witness(cluster.Log);
        _customers = new Customers(cluster, _witness);
        _random = cluster.Random;
        _shoppers = new Shoppers(_random, _witness);
        _profileUsers = new ProfileUsers(cluster, _witness);
        _scenario = cluster.Seed switch
        {
            > 0 when cluster.Seed % 5 == 0 => Scenario.Indexes,
            > 0 when cluster.Seed % 10 == 7 => Scenario.Rebuilds,
            _ => _random.GetItems(Scenarios, 1)[0],
        };
        _isMixed = _random.Next(4) == 0;
        _releases = _scenario is Scenario.Releases ? new Releases(cluster, _witness) : null;
        _members = _scenario is Scenario.Indexes ? new Members(cluster, _witness) : null;
        _rebuilds = _scenario is Scenario.Rebuilds ? new Rebuilds(cluster) : null;
        var journals = $"akka.persistence.journal.replicated.groups = {_random.Next(1, 3)}";
        cluster.ConfigureServices = services =>
        {
            // Each start draws again, as in a roll-out or a rollback.
            var instances = services.Select(service => service.ImplementationInstance).ToList();
            var declared = instances.OfType<ActorsBuilder>().Single();
            if (instances.OfType<SimulatedNode>().Single() is var node && node != _frontEnd)
            {
                _releases?.Declare(declared, node);
                _members?.Declare(declared, node);
                _rebuilds?.Declare(declared);
            }

            declared.DirectCalls = !_isMixed || _random.Next(2) == 0;
            declared.ConfigureAkka(akka => akka.AddHocon(journals, HoconAddMode.Prepend));
            services.AddSingleton(_witness).AddSingleton<ILoggerProvider, InvariantWatch>();
        };
        cluster.FaultKinds = IsOrderly
            ? [FaultKind.RollingRestart]
            : [.. cluster.FaultKinds, FaultKind.Partition, FaultKind.DiskStall, FaultKind.BlockedPool];
    }

    private SimulatedNode[] Processes => [.. _cluster.Nodes, _frontEnd];

    private bool IsOrderly => _scenario is Scenario.OrderlyStops;

    public static Task RunAsync(SimulatedCluster cluster) => RunAsync(cluster, only: null);

    /// <param name="only">A seed with another scenario fails at once with <see cref="OtherScenario"/>.</param>
    public static async Task RunAsync(SimulatedCluster cluster, Scenario? only)
    {
        var swarm = new ApplicationSwarm(cluster);
        if (only is not null && swarm._scenario != only)
            throw new OperationCanceledException(OtherScenario);
        await swarm.LoadAsync();
        await swarm.RecoverAsync();
        await swarm.CompareAsync();
        if (swarm._witness.Violation is { } violation)
            throw violation;
    }

    private static Task PublishAsync(SimulatedNode node, int number) =>
        node.CallAsync(services => services.GetRequiredService<Topic<Append>>().PublishAsync(new Append(number)));

    private async Task LoadAsync()
    {
        var faults = IsOrderly ? 1 : _random.Next(2, 5);
        await _cluster.StartAsync(faults, nodes: _random.Next(6) == 0 ? 4 : 3);
        _frontEnd = _cluster.AddFrontEnd<ApplicationSwarm>("--Shape=front");
        if (_cluster.HasVirtualTime && !IsOrderly && _random.Next(2) == 0)
            DisturbClocks();
        var changes = _scenario switch
        {
            Scenario.Releases => _releases!.RollOutAndBackAsync(),
            Scenario.Indexes => _members!.RollOutAsync(),
            Scenario.Rebuilds => _rebuilds!.RepeatAsync(),
            Scenario.ChangingNodes => ChangeNodesAsync(),
            Scenario.InterruptedJoin => InterruptJoinAsync(),
            Scenario.FailingFrontEnd => StrikeFrontEndAsync(),
            Scenario.InterruptedMessages => InterruptMessagesAsync(),
            Scenario.IsolatedReads => ReadWhileIsolatedAsync(),
            _ => _random.Next(5) == 0 ? ChangeNodesAsync() : Task.CompletedTask,
        };
        for (; _cluster.HasFaults || !changes.IsCompleted; await Task.Delay(_random.Next(IsOrderly ? 150 : 400)))
        {
            var id = _random.GetItems(Ids, 1)[0];
            for (var burst = _random.Next(1, 6); burst > 0; burst--)
                _ = UseAsync(_random.GetItems(Processes, 1)[0], id);
        }

        await changes;
    }

    // A wrong clock shows only beside another fault, so it lasts as long as those.
    private void DisturbClocks()
    {
        var time = TimeSpan.FromMilliseconds(_random.Next(5_000, 15_000));
        _ = _cluster.InjectAsync(FaultKind.ClockDrift, time, Processes);
        _ = _cluster.InjectAsync(FaultKind.ClockJump, time * _random.NextDouble(), _random.GetItems(Processes, 1));
    }

    private async Task ChangeNodesAsync()
    {
        await Task.Delay(_random.Next(5_000));
        var added = _cluster.AddNode(isClient: _random.Next(3) == 0);
        if (IsOrderly || _random.Next(2) == 0)
            return;
        await Task.Delay(_random.Next(5_000));
        await _cluster.RemoveNodeAsync(added.IsClient ? added : _cluster.Nodes[_random.Next(_cluster.Nodes.Count)]);
    }

    private async Task StrikeFrontEndAsync()
    {
        await Task.Delay(_random.Next(5_000));
        var kind = _random.GetItems([FaultKind.Crash, FaultKind.Pause, FaultKind.Isolate], 1)[0];
        await _cluster.InjectAsync(kind, TimeSpan.FromMilliseconds(_random.Next(6_000)), _frontEnd);
    }

    // The first node leads the journal at the start. It fails between the delivery of a message and its confirmation.
    // Then the node of a shop fails between the ask of a handler and its commit.
    private async Task InterruptMessagesAsync()
    {
        await Task.Delay(_random.Next(1_500));
        for (var calls = _random.Next(40, 80); calls > 0; calls--)
        {
            _ = UseAsync(_frontEnd, Ids[0]);
            await Task.Delay(1);
        }

        await _cluster.InjectAsync(FaultKind.Crash, TimeSpan.FromMilliseconds(_random.Next(3_000)), _cluster.Nodes[0]);
        var debited = new TaskCompletionSource<SimulatedNode>();
        _witness.OnDebit = node => debited.TrySetResult(node);
        var shop = await debited.Task.WaitAsync(TimeSpan.FromMinutes(2));
        await _cluster.InjectAsync(FaultKind.Crash, TimeSpan.FromMilliseconds(_random.Next(3_000)), shop);
    }

    // At first, only the member that has welcomed a newcomer knows of it.
    private async Task InterruptJoinAsync()
    {
        var nodes = _cluster.Nodes.ToArray();
        _random.Shuffle(nodes);
        var welcomed = new TaskCompletionSource<SimulatedNode>();
        _witness.OnJoin = contact => welcomed.TrySetResult(contact ?? nodes[1]);
        await _cluster.InjectAsync(FaultKind.Crash, TimeSpan.FromMilliseconds(_random.Next(4_000)), nodes[0]);
        var contact = await welcomed.Task.WaitAsync(TimeSpan.FromMinutes(2));
        var kind = _random.GetItems([FaultKind.Crash, FaultKind.PowerLoss, FaultKind.Isolate], 1)[0];
        await _cluster.InjectAsync(kind, TimeSpan.FromMilliseconds(_random.Next(8_000)), contact);
    }

    // No write makes these entities wait at the isolated node. So only its lease keeps them from answering beside their successors.
    private async Task ReadWhileIsolatedAsync()
    {
        var nodes = _cluster.Nodes.ToArray();
        _random.Shuffle(nodes);
        await AskQuietAsync(nodes[0], () => new GetEntries());
        var fault = _cluster.InjectAsync(FaultKind.Isolate, TimeSpan.FromMilliseconds(_random.Next(6_000, 10_000)), nodes[0]);
        for (; !fault.IsCompleted; await Task.Delay(1_000))
        {
            _ = AskQuietAsync(nodes[1], () => new Append(++_numbers));
            _ = AskQuietAsync(nodes[0], () => new GetEntries());
        }

        Task AskQuietAsync(SimulatedNode node, Func<IRequest<Entries>> request) =>
            Task.WhenAll(QuietIds.Select(id => TryAsync(node, () => AskAsync(node, id, request()))));
    }

    private Task UseAsync(SimulatedNode node, string id) => TryAsync(node, async () =>
    {
        if (_members is not null && _random.Next(4) > 0)
            await _members.UseAsync(node, ++_numbers);
        else if (_releases is not null && _random.Next(3) == 0)
            await _releases.UseAsync(node, ++_numbers);
        else if (_random.Next(7) == 0)
            await _profileUsers.UseAsync(node, ++_numbers);
        else if (_random.Next(12) == 0)
            await _shoppers.UseAsync(node, ++_numbers);
        else if (_random.Next(2) == 0)
            await _customers.UseAsync(node, ++_numbers);
        else if (_random.Next(6) == 0)
            await PublishAsync(node, ++_numbers);
        else if (_random.Next(4) == 0)
            await node.CallAsync(services => MarkAsync(services.GetRequiredService<Entities<ILedger>>()[id], node));
        else
            await AskAsync(node, id, _random.Next(3) == 0 ? new GetEntries() : new Append(++_numbers), repeats: _random.Next(2) == 0);
    });

    private async Task TryAsync(SimulatedNode node, Func<Task> call)
    {
        var start = DateTime.UtcNow;
        try
        {
            if (node.IsRunning)
                await call();
        }
        catch (EntityFailedException e)
        {
            // Without direct calls, Akka may drop an ask in a hand-off. The stop of its gateway then ends it before its timeout.
            var wasDropped = _isMixed && node == _frontEnd && DateTime.UtcNow - start > GatewayDrainTime;

            // An entity fails each ask that is left in its mailbox or its stash.
            _witness.Require(!IsOrderly || e.NotApplied || wasDropped, "An Orderly Stop Answers", e.Message);
        }
        catch (AskTimeoutException e) when (IsOrderly && !_isMixed)
        {
            // At the end of its own actor system, a call fails at once.
            _witness.Require(DateTime.UtcNow - start < AskTimeout, "No Call Times Out In An Orderly Stop", $"at {node}: {e.Message}");
        }
        catch (Exception e)
        {
            var isDocumented = e is NodeDownException or AskTimeoutException or OperationFailedException;
            _witness.Require(isDocumented || !node.IsRunning, "Calls Fail As Documented", $"{e}");
        }
    }

    // A thin client promises no order across a broken connection. Its marks must still not arrive twice then.
    private Mark NewMark(SimulatedNode from, bool isAsked)
    {
        var number = ++_numbers;
        var hasOrder = from != _frontEnd || IsOrderly;
        return new Mark(hasOrder ? $"{from}.{from.Starts}" : $"{from}, mark {number}", number, isAsked);
    }

    private async Task<int> MarkAsync(EntityRef entity, SimulatedNode from)
    {
        for (var tells = _random.Next(6); tells > 0; tells--)
        {
            entity.Tell(NewMark(from, isAsked: false));
            await Task.Delay(_random.Next(3) * _random.Next(20));
        }

        var mark = NewMark(from, isAsked: true);
        try
        {
            return await entity.Ask(mark);
        }
        catch (EntityFailedException e) when (e.NotApplied)
        {
            _witness.OnOutcome(mark.Number, hasArrived: false);
            throw;
        }
    }

    private Task<int[]> AskAsync(SimulatedNode node, string id, IRequest<Entries> request, bool repeats = true) =>
        _witness.CheckAsync(id, request, () => node.CallAsync(services =>
        {
            var entity = services.GetRequiredService<Entities<ILedger>>()[id];
            return repeats ? entity.AskRepeating(request) : entity.Ask(request);
        }));

    // A process that a fault has evicted may learn of that only now.
    private async Task RecoverAsync()
    {
        _cluster.Log("the faults have ended");
        var starts = _cluster.Nodes.ToDictionary(node => node, node => node.Starts);
        var since = DateTime.UtcNow;
        await _cluster.HealAsync();
        await Task.WhenAll(Processes.Select(node => _cluster.EventuallyAsync(
            () => Task.WhenAll(Ids.Select(id => AskAsync(node, id, new Append(++_numbers)))), TimeSpan.FromMinutes(1))));
        var time = DateTime.UtcNow - since;
        _cluster.Log($"all nodes serve after {time.TotalSeconds:F1} s");
        _witness.Require(time <= RecoveryTime, Serves, $"it takes {time.TotalSeconds:F1} s");
        foreach (var node in _cluster.Nodes)
        {
            _witness.Require(node.Starts <= starts[node] + 1, Serves, $"{node} needs {node.Starts - starts[node]} starts");
            starts[node] = node.Starts;
        }

        await Task.Delay(RecoveryTime);
        foreach (var node in _cluster.Nodes)
            _witness.Require(node.IsRunning && node.Starts == starts[node], "No Healthy Node Is Evicted", $"{node} has ended");
    }

    private async Task CompareAsync()
    {
        if (_witness.Violation is not null)
            return;
        var nodes = _cluster.Nodes.Where(node => !node.IsClient).ToList();
        var last = ++_numbers;
        await PublishAsync(_frontEnd, last);
        await _cluster.EventuallyAsync(async () =>
        {
            var ledgers = await Task.WhenAll(Ids.Concat(QuietIds).Select(id => AskAsync(nodes[0], id, new GetEntries())));
            var events = ledgers.Sum(numbers => numbers.Length);
            var counted = await nodes[0].CallAsync(all => all.GetRequiredService<TypedGroup<Append, long>>().QueryAsync(new AllEntries()));
            if (counted != events)
                throw new PropertyException("Each Event Counts Once", $"the projection has {counted} of {events} events");
            if (Array.Find(Processes, node => !_witness.Heard[$"{node}.{node.Starts}"].Contains(last)) is { } deaf)
                throw new PropertyException("Every Node Hears", $"{deaf} lacks the last broadcast");
        });
        _witness.CheckOrderOfBroadcasts();
        if (_releases is not null)
        {
            await _cluster.EventuallyAsync(() => _releases.UseEntityAsync(nodes[0], ++_numbers));
            await _cluster.EventuallyAsync(() => _releases.UseListAsync(nodes[0], ++_numbers));
        }

        if (_members is not null)
            await _cluster.EventuallyAsync(() => _members.AuditAsync(nodes[0]));
        await _cluster.EventuallyAsync(() => _customers.AuditAsync(nodes[0]));
        await _cluster.EventuallyAsync(() => _shoppers.AuditAsync(nodes[0]));
        await _cluster.EventuallyAsync(() => _profileUsers.AuditAsync(nodes[0]));
        if (_rebuilds is not null)
            await _cluster.EventuallyAsync(() => Rebuilds.AuditAsync(nodes[0]));
    }
}
