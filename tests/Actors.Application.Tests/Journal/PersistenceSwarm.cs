using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Application.Tests;

/// <summary>
/// Runs the journal and a lease on three simulated nodes under all faults at once. On every node an actor with the same persistence id recovers and writes, as a coordinator of sharding does that moves while
/// its old node still runs. The nodes also compete for a lease. Their wall clocks differ by minutes.
/// </summary>
internal sealed class PersistenceSwarm
{
    private const string Lease = "single";
    private static readonly GroupId Journal = new("persistence"), Leases = new("leases");
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LivenessLimit = TimeSpan.FromMinutes(2);

    // Two clocks may drift apart by twice the drift of one.
    private static readonly LeaseTimes Times = new(TimeSpan.FromSeconds(2), TimeSpan.FromMilliseconds(400), TimeSpan.FromSeconds(2), MaxClockDrift: 0.021);

    private readonly Simulation _simulation;
    private readonly Dictionary<(string Id, long Number), string> _confirmed = [];
    private readonly Dictionary<string, long> _highest = [];        // of the confirmed events
    private readonly Dictionary<NodeId, LeaseHolder> _holders = [];
    private readonly List<NodeId> _nodes = [new("n1"), new("n2"), new("n3")];
    private long _lastToken;

    private PersistenceSwarm(Simulation simulation)
    {
        _simulation = simulation;
        simulation.Always("One Holder", () => IsHolder(_nodes[0]) ? !IsHolder(_nodes[1]) && !IsHolder(_nodes[2]) : !IsHolder(_nodes[1]) || !IsHolder(_nodes[2]));
        simulation.Sometimes("an actor was refused");
        simulation.Sometimes("a lease changed hands");
    }

    /// <summary>Runs one seed. Returns how often each event that should happen did.</summary>
    public static IReadOnlyDictionary<string, long> Run(long seed)
    {
        using var simulation = new Simulation(seed, new SimGroupOptions().Apply());
        simulation.World.FailsOnDivergence = true;
        new PersistenceSwarm(simulation).Run();
        return simulation.SometimesCounts;
    }

    private void Run()
    {
        _simulation.Network.ReplicaName = _ => ReplicationNode.Name;
        foreach (var node in _nodes)
            _simulation.AddNode(node.Value, Start).Clock.WallOffset = TimeSpan.FromMinutes(_simulation.RandomFor($"clock {node}").Next(60));
        _simulation.Execute(new FaultMix
        {
            Nodes = _nodes,
            Duration = Duration,
            Kinds = [.. Enum.GetValues<FaultKind>().Where(kind => kind < FaultKind.HandOver && kind is not (FaultKind.Suspend or FaultKind.Wipe or FaultKind.BitRot or FaultKind.DiskFull))],      // a lease needs a clock that goes on
        }.Draw(_simulation.RandomFor("plan")));
        _simulation.RunFor(Duration + TimeSpan.FromSeconds(5));
        _simulation.Heal();

        // Every id gets another event, whose writer has first read and checked all others.
        var goals = _highest.ToDictionary(id => id.Key, id => id.Value + 1);
        _simulation.RunUntil(() => goals.All(id => _highest[id.Key] >= id.Value), LivenessLimit);
        _simulation.RunUntil(() => _nodes.Exists(IsHolder), LivenessLimit);
    }

    private bool IsHolder(NodeId node) => _simulation.Node(node).IsUp && _holders.TryGetValue(node, out var holder) && holder.Token > 0;

    private void Start(SimNodeContext context)
    {
        var groups = new[] { Group(Journal, () => new JournalMachine()), Group(Leases, () => new LeaseMachine()) };
        var node = SimGroup.Run(_simulation, context, _nodes, groups, GroupLevel.Newest);
        SimParts.PassHints(context, node);
        var time = new SimTime(context);
        var journal = new JournalClient(node.Connect(Journal), time, TimeSpan.FromSeconds(3));
        foreach (var id in new[] { "coordinator", "cart" })
            _ = LiveAsync(id, journal, context, time);
        _ = CrowdAsync(journal, context, time);
        var holder = new UInt128(0, (ulong)context.Random.NextInt64());
        _holders[context.Id] = new LeaseHolder(node.Connect(Leases), Lease, context.Id.Value, holder, Times, time, node.Jobs);
        _ = HoldAsync(_holders[context.Id], context, time);
    }

    private GroupSettings Group(GroupId id, Func<IStateMachine> machine)
        => new GroupSettings { Id = id, InitialMembers = _nodes, StateMachine = machine, StateFlushInterval = TimeSpan.FromMilliseconds(50), LogLimitBytes = 50_000 }.Validated();

    /// <summary>A persistent actor: it recovers, writes events one after the other, and starts again when a write fails.</summary>
    private async Task LiveAsync(string id, JournalClient journal, SimNodeContext context, TimeProvider time)
    {
        for (var life = 1; ; life++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(context.Random.Next(3_000)), time).ConfigureAwait(false);
            try
            {
                var last = await RecoverAsync(id, journal).ConfigureAwait(false);
                for (var writes = context.Random.Next(20); writes > 0; writes--)
                {
                    var events = Enumerable.Range(0, 1 + context.Random.Next(3)).Select(i => $"{context.Id} {context.Life}.{life} {last + i + 1}").ToList();
                    if (context.Random.Next(20) == 0)
                        events[0] += new string(' ', Content.MaxInline);       // is stored in parts
                    await journal.WriteAsync(id, last + 1, [.. events.Select(text => ((ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(text), (IReadOnlyList<string>)["tag"]))]).ConfigureAwait(false);
                    foreach (var text in events)
                        Confirm(id, ++last, text);
                    await Task.Delay(TimeSpan.FromMilliseconds(context.Random.Next(200)), time).ConfigureAwait(false);
                }
            }
            catch (OperationFailedException e)
            {
                if (e.Outcome is Outcome.Failed)
                    _simulation.Reached("an actor was refused");
            }
        }
    }

    /// <summary>Writes for several ids at once, so that they share commands. Each node does so, and gets some of them refused.</summary>
    private async Task CrowdAsync(JournalClient journal, SimNodeContext context, TimeProvider time)
    {
        for (var round = 1; ; round++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(context.Random.Next(3_000)), time).ConfigureAwait(false);
            try
            {
                var last = await Task.WhenAll(Enumerable.Range(0, 6).Select(i => RecoverAsync($"crowd {i}", journal)))
                    .ConfigureAwait(false);
                await Task.Delay(TimeSpan.FromMilliseconds(context.Random.Next(200)), time).ConfigureAwait(false);
                await Task.WhenAll(last.Select(async (number, i) =>
                {
                    var text = $"{context.Id} {context.Life}.{round} {i}";
                    await journal.WriteAsync($"crowd {i}", number + 1, [(Encoding.UTF8.GetBytes(text), [])]).ConfigureAwait(false);
                    Confirm($"crowd {i}", number + 1, text);
                })).ConfigureAwait(false);
            }
            catch (OperationFailedException)
            {
                // The next round recovers.
            }
        }
    }

    /// <summary>Reads all events. Those that were confirmed before must be there, once and in order.</summary>
    private async Task<long> RecoverAsync(string id, JournalClient journal)
    {
        var confirmed = _highest.GetValueOrDefault(id);
        var highest = await journal.HighestAsync(id).ConfigureAwait(false);
        if (highest < confirmed)
            _simulation.Fail("Every Confirmed Event Is There", $"'{id}' has events up to {highest}; {confirmed} was confirmed");
        var (next, number) = (1L, 0L);
        while (next <= highest)
        {
            (var page, next) = await journal.ReadAsync(id, next, highest).ConfigureAwait(false);
            foreach (var stored in page)
            {
                var text = Encoding.UTF8.GetString((await journal.FindBytesAsync(stored.Event.Content).ConfigureAwait(false))!.Value.Span);
                var known = _confirmed.GetValueOrDefault((id, ++number));
                if (stored.Number != number || (known is not null && known != text))
                    _simulation.Fail("Every Confirmed Event Is There", $"event {number} of '{id}' is {stored.Number}: {text.Trim()}; {known?.Trim()} was confirmed");
            }
        }

        return highest;
    }

    private void Confirm(string id, long number, string text)
    {
        if (!_confirmed.TryAdd((id, number), text))
            _simulation.Fail("One Writer Succeeds", $"event {number} of '{id}' was confirmed as {_confirmed[(id, number)].Trim()} and as {text.Trim()}");
        _highest[id] = Math.Max(_highest.GetValueOrDefault(id), number);
    }

    /// <summary>Takes the lease, keeps it for a while, and gives it back or just stops to use it.</summary>
    private async Task HoldAsync(LeaseHolder holder, SimNodeContext context, TimeProvider time)
    {
        while (true)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(context.Random.Next(1_000)), time).ConfigureAwait(false);
            try
            {
                if (!await holder.AcquireAsync(null).ConfigureAwait(false))
                    continue;
                if (holder.Token > 0 && holder.Token != _lastToken)
                {
                    if (holder.Token < _lastToken)
                        _simulation.Fail("Tokens Grow", $"{context.Id} has token {holder.Token} after {_lastToken}");
                    _lastToken = holder.Token;
                    _simulation.Reached("a lease changed hands");
                }

                await Task.Delay(TimeSpan.FromMilliseconds(context.Random.Next(5_000)), time).ConfigureAwait(false);
                await holder.ReleaseAsync().ConfigureAwait(false);
            }
            catch (OperationFailedException)
            {
                // The group was away.
            }
        }
    }
}
