using System.Collections.Concurrent;
using Actors.Membership;
using Actors.TestKit;

namespace Actors.Simulator;

/// <summary>Draws the faults of a seed, and carries faults out.</summary>
/// <param name="kept">The numbers of the planned faults that happen, from 1; null for all.</param>
internal sealed class FaultInjector(SimulatedCluster cluster, IReadOnlyList<int>? kept)
{
    public const string Request = "request";
    public const string Write = "write";

    public static readonly FaultKind[] DefaultKinds =
    [
        FaultKind.Crash, FaultKind.PowerLoss, FaultKind.Pause, FaultKind.Isolate, FaultKind.CutOneWay, FaultKind.GracefulShutdown,
        FaultKind.RollingRestart,
    ];

    private static readonly FaultKind[] Kinds =
        [.. DefaultKinds, FaultKind.Partition, FaultKind.DiskStall, FaultKind.BlockedPool, FaultKind.ClockDrift, FaultKind.ClockJump];

    private static readonly TimeSpan TimeForEachFault = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan LongestFault = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan LongestAim = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, TaskCompletionSource<SimulatedNode>> _moments = [];
    private readonly List<Task> _begun = [];
    private bool _isRolling;

    public FaultPlan Plan { get; private set; } = new();

    /// <inheritdoc cref="SeedResult.BegunFaults"/>
    public List<string> Lines { get; } = [];

    public bool AreRunning => _begun.Exists(fault => !fault.IsCompleted);

    public Task Ended => Task.WhenAll(_begun);

    private ClockFaults Clocks => field ??= new ClockFaults(cluster.RandomFor("clocks"));

    /// <summary>Half of the faults wait for a request or a write, because chance seldom hits the milliseconds after those.</summary>
    public FaultPlan Draw(int count, IReadOnlyList<FaultKind> kinds)
    {
        var random = cluster.RandomFor("faults");
        var plan = new FaultMix
        {
            Nodes = [.. cluster.Nodes.Select(node => new NodeId(node.Name))],
            Kinds = kinds,
            MinEvents = count,
            MaxEvents = count,
            Duration = count * TimeForEachFault,
            LongestFault = LongestFault,
        }.Draw(random);
        return plan with { Events = [.. plan.Events.Select(fault => random.Chance(0.5) ? Aimed(fault) : fault)] };

        FaultEvent Aimed(FaultEvent fault) => fault with
        {
            Upon = new FaultMoment(random.Chance(0.5) ? Request : Write, TimeSpan.FromMilliseconds(random.Next(1 << random.Next(5)))),
            Targets = fault.Targets.Count == 1 && random.Chance(0.5) ? [default] : fault.Targets,
        };
    }

    public void Start(FaultPlan plan) => _begun.Add(RunAsync(Plan = plan));

    /// <summary>Completes when the fault has ended.</summary>
    public Task InjectAsync(FaultKind kind, IReadOnlyList<SimulatedNode> targets, TimeSpan duration)
    {
        if (!Kinds.Contains(kind))
            throw new ArgumentException($"an application cannot have the fault {kind}: choose among {string.Join(", ", Kinds)}");
        var needed = kind switch { FaultKind.RollingRestart => 0, FaultKind.CutOneWay => 2, _ => 1 };
        if (targets.Count < needed)
            throw new ArgumentException($"the fault {kind} has {targets.Count} nodes: name at least {needed}");
        var where = needed == 0 ? "" : FormattableString.Invariant($" {string.Join(',', targets)} for {duration.TotalSeconds:F3} s");
        Lines.Add(cluster.RunLog.Write("fault", $"{kind}{where}"));
        var end = Task.Delay(duration);
        var side = targets.Select(node => node.Address).ToList();
        var fault = kind switch
        {
            FaultKind.RollingRestart => RollAsync(),
            FaultKind.Partition => cluster.Network.CutAsync((from, to) => side.Contains(from) && !side.Contains(to), end),
            FaultKind.CutOneWay => cluster.Network.CutAsync((from, to) => from == side[0] && to == side[1], end),
            _ => Task.WhenAll(targets.Select(node => HitAsync(kind, node, end))),
        };
        _begun.Add(fault);
        return fault;
    }

    /// <summary>Any thread may call it.</summary>
    public void OnMoment(string name, SimulatedNode node)
    {
        if (_moments.TryRemove(name, out var moment))
            cluster.Context.Post(_ => moment.SetResult(node), state: null);
    }

    private static async Task HoldAsync(Machine machine, WorkOwner process, Action<int> count, Task end)
    {
        count(1);
        await end;
        count(-1);
        machine.Release(process);
    }

    private async Task RunAsync(FaultPlan plan)
    {
        SetRates(plan);
        await Task.WhenAll(plan.Events.Select((fault, index) => RunAsync(fault, isKept: kept?.Contains(index + 1) ?? true)));
        SetRates(new FaultPlan());
    }

    private void SetRates(FaultPlan plan)
    {
        cluster.Network.Faults = plan.Link;
        foreach (var node in cluster.Nodes)
            node.Disk.Faults = plan.Disk;
    }

    // A fault that is left out takes its time too, so that the test does the same.
    private async Task RunAsync(FaultEvent fault, bool isKept)
    {
        await Task.Delay(fault.At);
        var hit = cluster.Nodes[0];
        if (fault.Upon is { } upon)
        {
            var moment = _moments.GetOrAdd(upon.Name, _ => new()).Task;
            const ConfigureAwaitOptions quietly = ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing;
            await ((Task)moment).WaitAsync(LongestAim).ConfigureAwait(quietly);
            if (moment.IsCompleted)
                hit = await moment;
            await Task.Delay(upon.Later);
        }

        var targets = fault.Targets.Select(id => id.IsNone ? hit : cluster.NodeOf(id.Value));
        await (isKept ? InjectAsync(fault.Kind, [.. targets], fault.Duration) : Task.Delay(fault.Duration));
    }

    private Task HitAsync(FaultKind kind, SimulatedNode node, Task end)
    {
        var process = node.Process!;
        switch (kind)
        {
            case FaultKind.Crash:
                process.Kill("killed", losesSentFrames: cluster.RandomFor($"kill {process.Name}").Chance(0.5));
                return node.KeepDownAsync(end);
            case FaultKind.PowerLoss:
                var silence = IsolateAsync();
                process.Kill("the power is lost", losesSentFrames: true);
                node.Disk.LosePower();
                return node.KeepDownAsync(silence);
            case FaultKind.GracefulShutdown:
                return node.KeepDownAsync(Task.WhenAll(node.StopAsync(), end));
            case FaultKind.DiskStall:
                return node.Disk.Stall = Task.WhenAll(node.Disk.Stall, end);
            case FaultKind.Pause when Machine.Current is { } machine:
                return HoldAsync(machine, process, change => process.Pauses += change, end);
            case FaultKind.BlockedPool when Machine.Current is { } machine:
                return HoldAsync(machine, process, change => process.PoolBlocks += change, end);
            case FaultKind.ClockDrift when Machine.Current is { } machine:
                return Clocks.DriftAsync(machine, node.Clock, end);
            case FaultKind.ClockJump when Machine.Current is not null:
                return Clocks.JumpAsync(node.Clock, end);
            case FaultKind.ClockDrift or FaultKind.ClockJump:
                throw new NotSupportedException($"the fault {kind} needs virtual time: leave it out where HasVirtualTime is false");
            default:        // in real time, nothing can hold the threads of one host
                return IsolateAsync();
        }

        Task IsolateAsync() => cluster.Network.CutAsync((from, _) => from == node.Address, end);
    }

    private async Task RollAsync()
    {
        if (_isRolling)
            return;
        _isRolling = true;
        foreach (var node in cluster.Nodes.ToList())
        {
            await node.KeepDownAsync(node.StopAsync());
            await cluster.UntilHealthyAsync(cluster.Nodes.Where(each => each == node));
        }

        _isRolling = false;
    }
}
