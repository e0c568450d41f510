using Actors.Membership;
using Actors.Persistence.Failover;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Museum;

/// <summary>Runs leases and evictions under faults.</summary>
/// <remarks>
/// Every fourth seed has only faults that must evict nobody. Every eighth has only races with a verdict. In another fourth, the news of
/// a join is slow, and half of these seeds aim their faults at that moment.
/// </remarks>
internal sealed class FailoverSwarm
{
    private const string Calm = "No False Eviction";
    private const int Races = 10;
    private const int InterruptedJoins = 3;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Duration = 45 * Second, Limit = 300 * Second;

    /// <summary>All members serve so long after the last fault of an interrupted join. A start takes a second of it.</summary>
    private static readonly TimeSpan Recovery = 11 * Second;

    private readonly Simulation _simulation;
    private readonly SimRoster _roster;
    private readonly SeededRandom _random;

    private FailoverSwarm(SimRoster roster)
    {
        var simulation = roster.Simulation;
        (_simulation, _roster, _random) = (simulation, roster, simulation.RandomFor("swarm"));
        var first = SimRoster.Members[0];
        simulation.Sometimes("a living member was evicted", () => _roster[first].Renewer.HasEnded);
        simulation.Sometimes("a lease grew", () => _roster[first].Renewer.Times.Lease > AdaptiveTimeout.ShortestLease);
        simulation.Sometimes("only singletons paused", () => _roster[first] is { HasLease: true, Gates.Singletons.IsOpen: false });
        simulation.Sometimes("a half-joined member ended", () => SimRoster.Members.Any(node => _roster[node].Renewer.Overdue is not null));
        simulation.Sometimes("a broken link cost a member its place", () => _roster.Reasons.ContainsValue(EvictionReason.BrokenLink));
    }

    public static Swarm Swarm { get; } = new("failover", Run) { HasMembers = false };

    private static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions trace)
    {
        using var roster = new SimRoster(seed, trace);
        var (simulation, swarm) = (roster.Simulation, new FailoverSwarm(roster));
        var kinds = Enum.GetValues<FaultKind>()     // a lease needs a clock that goes on
            .Where(kind => kind is < FaultKind.HandOver and not (FaultKind.Suspend or FaultKind.Wipe or FaultKind.BitRot));
        var mix = new FaultMix { Nodes = SimRoster.Members, Duration = Duration, Kinds = [.. kinds] };
        plan ??= options.Change(mix.Draw(simulation.RandomFor("plan")));
        roster.HasSlowGossip = seed % 4 == 2;
        try
        {
            if (seed % 8 == 7)
                swarm.RaceVerdicts();
            else if (seed % 8 == 2)
                swarm.InterruptJoins();
            else
                swarm.Run(seed % 4 == 0 ? null : plan);
            return SwarmRun.Of(simulation, swarm._roster.Evicted.Count, null, plan);
        }
        catch (SimulationFailedException e)
        {
            return SwarmRun.Of(simulation, swarm._roster.Evicted.Count, e, plan);
        }
    }

    private void Run(FaultPlan? plan)
    {
        _simulation.RunUntil(_roster.AllServe, Limit);
        foreach (var node in _simulation.Nodes)
            node.Clock.Rate = _random.Chance(0.5) ? 0.99 : 1.01;
        if (plan is null)
            _simulation.Always(Calm, () => _roster.Evicted.FirstOrDefault());
        else
            _simulation.Execute(plan);
        for (var end = _simulation.Now + Duration; _simulation.Now < end; _simulation.RunFor(Second + UpTo(2)))
        {
            var node = _simulation.Node(_random.Chance(0.3) ? _roster.Primary : SimRoster.Members[_random.Next(SimRoster.Members.Length)]);
            if (plan is null)
                Disturb(node);
            else if (node is { IsUp: true, IsPaused: false })
                Strike(node);
        }

        _simulation.Heal();
        _simulation.RunUntil(_roster.AllServe, Limit);
    }

    // A verdict is on its way over a slow link while the suspect wakes up and answers. Random faults seldom hit that moment.
    private void RaceVerdicts()
    {
        var (suspect, prober) = (SimRoster.Clients[0], SimRoster.Clients[1]);
        for (var round = 0; round < Races; round++)
        {
            _simulation.RunUntil(_roster.AllServe, Limit);
            _simulation.Network.SetFaults(prober, _roster.Primary, new LinkFaults { MinDelay = 0.3 * Second, MaxDelay = 0.4 * Second });
            _roster.ForgeRefusals(suspect, [prober], 3 * Second);
            _simulation.Node(suspect).Pause(Second + UpTo(1.4));
            _simulation.RunFor(4 * Second);
        }
    }

    // The member that has welcomed a restarted node fails before it has told the others.
    private void InterruptJoins()
    {
        HashSet<NodeId> struck = [];
        _simulation.RunUntil(_roster.AllServe, Limit);
        _simulation.Always(Calm, () => _roster.Evicted.FirstOrDefault(run => !struck.Contains(SimRun.NodeOf(run))));
        for (var round = 0; round < InterruptedJoins; round++)
        {
            var joiner = SimRoster.Members[_random.Next(SimRoster.Members.Length)];
            struck.Add(joiner);
            _roster.Restart(joiner);
            _simulation.RunUntil(() => _roster[joiner].Contact is not null, Limit);
            var contact = _simulation.Node(SimRun.NodeOf(_roster[joiner].Contact!.Self));
            struck.Add(contact.Id);
            Fail(contact, Second + UpTo(15));
            _simulation.RunUntil(_roster.AllServe, Recovery);
        }
    }

    private void Fail(SimNode node, TimeSpan duration)
    {
        switch (_random.Next(3))
        {
            case 0:
                node.Crash();
                _simulation.After(duration, () => _roster.Restart(node.Id));
                break;
            case 1:
                node.Pause(duration);
                break;
            default:
                _simulation.After(duration, _simulation.Network.Isolate(node.Id).End);
                break;
        }

        _simulation.RunFor(duration);
    }

    private void Disturb(SimNode node)
    {
        switch (_random.Next(8))
        {
            case 0:
                foreach (var each in SimRoster.Members)
                    _simulation.After((4 * Second) + UpTo(5), _simulation.Network.Isolate(each).End);
                _simulation.RunFor(9 * Second);
                break;
            case 1:
                SlowDown(node);
                _simulation.RunFor(5 * Second);
                break;
            case 2 or 3:
                _roster.ForgeRefusals(node.Id, SimRoster.Members, 3 * Second);
                _simulation.RunFor(3 * Second);
                break;
            case 4:
                BlockPool(node, 8 * Second);
                _simulation.After(8 * Second, _simulation.Network.CutOneWay(SimRoster.Clients[0], SimRoster.Clients[1]).End);
                _simulation.RunFor(9 * Second);
                break;
            default:
                node.Pause(2 * Second);
                _simulation.RunFor(2 * Second);
                break;
        }
    }

    private void Strike(SimNode node)
    {
        switch (_random.Next(11))
        {
            case 0 or 1:
                SlowDown(node);
                _simulation.After(UpTo(5), () => _roster.Down(node.Id));
                break;
            case 2:
                _roster.Down(node.Id);
                _simulation.After(UpTo(4), _simulation.Network.Isolate(node.Id).End);
                break;
            case 3:
                _roster.Loners.Add(node.Id);
                _roster.Restart(node.Id);
                _simulation.RunFor(UpTo(4));
                if (_random.Chance(0.7))
                    _roster.Restart(node.Id);
                break;
            case 4 or 5:
                BreakLinks(_random.Chance(0.5) ? _roster.Backups : [node.Id]);
                break;
            case 6:
                BlockPool(node, UpTo(25));
                break;
            default:
                // The verdict of a slow judge races with the suspect's answer.
                var judge = _simulation.Nodes[_random.Next(SimRoster.Members.Length)];
                _roster.ForgeRefusals(node.Id, _random.Chance(0.3) ? SimRoster.Members : [judge.Id], Second + UpTo(3));
                node.Pause((Second / 2) + UpTo(1));
                _simulation.After(UpTo(1), () => SlowDown(judge));
                break;
        }
    }

    private void BreakLinks(NodeId[] these)
    {
        var (duration, isOneWay) = ((10 * Second) + UpTo(15), _random.Chance(0.5));
        var those = SimRoster.Members.Except([.. these, _roster.Primary]).Where(_ => _random.Chance(0.5)).ToList();
        foreach (var (one, other) in these.SelectMany(_ => those, (one, other) => (one, other)))
        {
            _simulation.After(duration, _simulation.Network.CutOneWay(one, other).End);
            if (!isOneWay)
                _simulation.After(duration, _simulation.Network.CutOneWay(other, one).End);
        }

        // Each further fault would end some of these links.
        if (_random.Chance(0.5))
            _simulation.RunFor(duration);
    }

    private void BlockPool(SimNode node, TimeSpan duration)
    {
        var run = _roster[node.Id];
        run.IsPoolBlocked = true;
        _simulation.After(duration, () => run.IsPoolBlocked = false);
    }

    private void SlowDown(SimNode node)
    {
        Set(new LinkFaults { MaxDelay = (Second / 10) + UpTo(0.4) });
        _simulation.After(5 * Second, () => Set(null));

        void Set(LinkFaults? faults)
        {
            foreach (var other in SimRoster.Members.Where(other => other != node.Id))
            {
                _simulation.Network.SetFaults(node.Id, other, faults);
                _simulation.Network.SetFaults(other, node.Id, faults);
            }
        }
    }

    private TimeSpan UpTo(double seconds) => _random.NextDouble() * seconds * Second;
}
