using Actors.Membership;
using Actors.Storage;

namespace Actors.TestKit;

/// <summary>Carries out a fault plan on a simulation.</summary>
/// <param name="simulation">The run.</param>
/// <param name="leader">Returns the present primary, or none.</param>
/// <param name="operate">Carries out the kinds of faults that need support from the run. Null when the run has no support for them.</param>
internal sealed class Nemesis(Simulation simulation, Func<NodeId> leader, Func<FaultKind, IReadOnlyList<NodeId>, Action?>? operate)
{
    private readonly SortedDictionary<FaultKind, long> _counts = [];
    private readonly List<FaultEvent> _waiting = [];                                // faults that wait for the event at which they begin
    private readonly List<(FaultMoment Until, NodeId Hit, Action End)> _ending = [];    // faults that end when the event happens on another node
    private bool _over;

    /// <summary>Events that took effect, by kind.</summary>
    public IReadOnlyDictionary<FaultKind, long> Counts => _counts;

    public void Begin(FaultPlan plan)
    {
        simulation.Network.Faults = plan.Link;
        simulation.HintFaults = plan.Hints;
        foreach (var node in simulation.Nodes)
            node.Disk.Faults = plan.Disk;
        foreach (var item in plan.Events)
        {
            simulation.After(item.At, () =>
            {
                if (item.Upon is null)
                    Begin(item, leader());
                else
                    _waiting.Add(item);
            });
        }
    }

    /// <summary>An event has happened on <paramref name="node"/> that faults may wait for.</summary>
    public void OnMoment(string name, NodeId node)
    {
        for (var i = 0; i < _waiting.Count; i++)
        {
            if (_waiting[i] is not { Upon: { } upon } item || upon.Name != name)
                continue;
            _waiting.RemoveAt(i--);
            simulation.After(upon.Later, () => Begin(item, node));
        }

        for (var i = 0; i < _ending.Count; i++)
        {
            var (until, hit, end) = _ending[i];
            if (until.Name != name || hit == node)
                continue;
            _ending.RemoveAt(i--);
            simulation.After(until.Later, end);
        }
    }

    /// <summary>Stops the plan. No further fault begins.</summary>
    public void Stop() => _over = true;

    /// <param name="item">The fault.</param>
    /// <param name="who">The node for which the default target stands.</param>
    private void Begin(FaultEvent item, NodeId who)
    {
        if (_over || Resolve(item, who) is not { } targets)
            return;
        var node = simulation.Node(targets[0]);
        if (!node.IsUp && item.Kind is FaultKind.Crash or FaultKind.Pause or FaultKind.Suspend or FaultKind.Wipe)
            return;     // the node is already down
        if (item.Kind is FaultKind.Wipe or FaultKind.BitRot && simulation.SparesDisk(node.Id))
            return;
        _counts[item.Kind] = _counts.GetValueOrDefault(item.Kind) + 1;
        simulation.Note((item with { Targets = targets }).ToString().Trim());
        if (Begin(item, node, targets) is not { } end)
            return;
        var ended = false;
        if (item.Until is not null)
            _ending.Add((item.Until, who, End));
        if (item.Kind is not (FaultKind.Pause or FaultKind.Suspend))     // these end by themselves, together with overlapping ones
            simulation.After(item.Duration, End);

        // Does nothing if all faults were ended before.
        void End()
        {
            if (!_over && !ended)
                end();
            ended = true;
        }
    }

    /// <summary>Begins the fault. Returns how to end it, unless it ends by itself.</summary>
    private Action? Begin(FaultEvent item, SimNode node, IReadOnlyList<NodeId> targets)
    {
        switch (item.Kind)
        {
            case FaultKind.Crash:
                node.Crash();
                return node.RestartIfDown;
            case FaultKind.Wipe:
                node.Crash();
                node.Disk.Wipe();
                return node.RestartIfDown;
            case FaultKind.Pause or FaultKind.Suspend:
                node.Pause(item.Duration, clockStops: item.Kind is FaultKind.Suspend);
                return node.Resume;
            case FaultKind.Isolate:
                return simulation.Network.Isolate(targets[0]).End;
            case FaultKind.Partition:
                return simulation.Network.Partition(targets).End;
            case FaultKind.CutOneWay:
                return simulation.Network.CutOneWay(targets[0], targets[1]).End;
            case FaultKind.Ring:
                return simulation.Network.Ring(targets).End;
            case FaultKind.Clog:
                return simulation.Network.Clog(targets[0], targets[1]).End;
            case FaultKind.DiskStall:
                node.Disk.Stall(item.Duration);
                break;
            case FaultKind.SlowDisk:
                node.Disk.SyncsTake = TimeSpan.FromSeconds(item.Amount);
                return () => node.Disk.SyncsTake = TimeSpan.Zero;
            case FaultKind.SyncFailure:
                node.Disk.FailNextSync();
                break;
            case FaultKind.DiskFull:
                node.Disk.IsFull = true;
                return () => node.Disk.IsFull = false;
            case FaultKind.BitRot:
                node.Disk.Rot(Table.Log);
                break;
            case FaultKind.ClockDrift:
                node.Clock.Rate = item.Amount;
                return () => node.Clock.Rate = 1;
            case FaultKind.ClockJump:
                node.Clock.WallOffset = TimeSpan.FromSeconds(item.Amount);
                return () => node.Clock.WallOffset = TimeSpan.Zero;
            case FaultKind.FalseSuspicion:
                simulation.GiveHint(targets[0], new MembershipHint(targets[1], Suspected: true));
                break;
            case >= FaultKind.HandOver:
                return operate!(item.Kind, targets);
        }

        return null;
    }

    /// <summary>
    /// The targets, with <paramref name="who"/> instead of the default one. Null when there is no such node, when both targets of a fault between two nodes
    /// would be the same, or when this run does not support the fault.
    /// </summary>
    private IReadOnlyList<NodeId>? Resolve(FaultEvent item, NodeId who)
    {
        if (item.Kind >= FaultKind.HandOver && operate is null)
            return null;
        if (!item.Targets.Any(target => target.IsNone))
            return item.Targets;
        if (who.IsNone || (item.Targets.Contains(who) && item.Kind is not FaultKind.Partition))
            return null;
        return [.. item.Targets.Select(target => target.IsNone ? who : target).Distinct()];
    }
}
