using Actors.Broadcast;

namespace Actors.Swarms;

/// <summary>Tests Plumtree and HyParView with crashes, restarts and a faulty network. After the faults, the views and a tree must be repaired too.</summary>
internal static class PlumtreeSwarm
{
    private const int Rounds = 30;

    private static readonly string[] Sometimes = ["a link was grafted", "a link was pruned", "views were shuffled", "the overlay was split"];

    public static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions simulation)
    {
        using var run = new ShortBroadcastRun(seed, simulation, Sometimes);
        var random = run.Random;
        var forgets = random.Chance(0.2);
        var settings = run.DrawSettings(new BroadcastSpec(dissemination: Dissemination.Plumtree), 1, 2, 3, 6, 7, 8, 9, 12, 12, 16) with { StabilityTimeout = TimeSpan.FromSeconds(forgets ? 2 : 3600) };
        var members = settings.Members;
        var group = new SimBroadcast(run.Simulation, settings, run.Wiring);
        group.Checker.MayMiss = forgets;
        group.Sent = m =>
        {
            if (m switch { Graft => Sometimes[0], Prune => Sometimes[1], ShuffleReply => Sometimes[2], _ => null } is { } name)
                run.Simulation.Reached(name);
        };
        run.Scatter(12, () => group.Broadcast(members[random.Next(Math.Min(3, members.Count))]));
        var crashing = members.Where(_ => random.Chance(0.15)).ToList();
        return run.Play(group, plan ?? options.Change(run.DrawPlan(members, crashing)), healed: () =>
        {
            if (members.Count >= 12 && random.Chance(0.2))
                Split(run.Simulation, group);
            Eventually(run.Simulation, "The Tree Is Repaired", () => WasteOf(run.Simulation, group));
            Eventually(run.Simulation, "Views Are Symmetric", () => AsymmetryOf(group));
        });
    }

    /// <summary>A member that has a neighbor which does not know it. Null when there is none.</summary>
    private static string? AsymmetryOf(SimBroadcast group)
    {
        var views = group.Nodes.ToDictionary(node => node, node => group.MembersAt(node).Members.Select(member => member.Node).ToList());
        return (from view in views
                from other in view.Value
                where !views[other].Contains(view.Key)
                select $"{view.Key} has the neighbor {other}, but not the other way round").FirstOrDefault();
    }

    /// <summary>Cuts the group in two, until each half has replaced its neighbors from the other half.</summary>
    private static void Split(Simulation simulation, SimBroadcast group)
    {
        simulation.Reached(Sometimes[3]);
        var cut = simulation.Network.Partition([.. group.Nodes.Take(group.Nodes.Count / 2)]);
        group.Broadcast(group.Nodes[^1]);
        simulation.RunFor(3 * HyParView.SilentTicks * group.Settings.DigestInterval);
        cut.End();
    }

    /// <summary>Broadcasts once. Null when the tree alone brings each member exactly one copy.</summary>
    private static string? WasteOf(Simulation simulation, SimBroadcast group)
    {
        var (copies, grafts, watcher) = (0, 0, group.Sent);
        group.Sent += m => (copies, grafts) = (copies + (m is Gossip gossip ? gossip.Payloads.Count : 0), grafts + (m is Graft ? 1 : 0));
        group.Broadcast(group.Nodes[0]);
        simulation.RunFor(TimeSpan.FromMilliseconds(100));      // until the message has an id, the checker excuses restarted members
        BroadcastSwarm.Converge(simulation, group);
        group.Sent = watcher;
        return copies == group.Nodes.Count - 1 && grafts == 0 ? null : $"a broadcast among {group.Nodes.Count} members still takes {copies} copies and {grafts} grafts";
    }

    private static void Eventually(Simulation simulation, string property, Func<string?> flaw)
    {
        for (var round = 1; flaw() is { } detail; round++)
        {
            if (round == Rounds)
                simulation.Fail(property, detail);
            simulation.RunFor(TimeSpan.FromMilliseconds(200));
        }
    }
}
