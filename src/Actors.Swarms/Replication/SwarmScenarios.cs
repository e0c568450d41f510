using Actors.Membership;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>The faults of the swarm's runs: faults at any time, and situations in which replication protocols are known to fail.</summary>
internal static class SwarmScenarios
{
    /// <summary>Faults begin within this time.</summary>
    public static readonly TimeSpan Duration = TimeSpan.FromSeconds(20);

    /// <summary>The largest drift of one clock. Two clocks then never differ by more than the group allows.</summary>
    public static double ClockDrift(GroupSettings settings) => settings.MaxClockDrift / (2 + settings.MaxClockDrift);

    /// <summary>The node that watches the end of a run. The network may isolate it, but it does not crash.</summary>
    public static readonly NodeId Observer = new("observer");

    /// <summary>The faults of a seed. Some plans lose the disks of a majority at once. No group survives that, but it must not answer anything afterwards either.</summary>
    public static FaultPlan DrawPlan(Simulation simulation, SimGroup group)
    {
        var random = simulation.RandomFor("plan");
        var isWhole = true;
        IReadOnlyList<NodeId> clients = [.. simulation.Nodes.Select(n => n.Id).Except(group.Nodes)];
        var mix = new FaultMix
        {
            Nodes = group.Nodes,
            Bystanders = clients,
            Duration = Duration,
            TargetsLeader = true,
            MaxDamaged = Survivable(group.Settings),
            MinEvents = 5,
            MaxDrift = ClockDrift(group.Settings),
        };
        mix = mix with { Kinds = [.. mix.Kinds.Where(Befits)] };
        var plan = mix.Draw(random);
        isWhole = Damaged(plan) == 0;
        var events = new List<FaultEvent>(plan.Events);
        foreach (var client in clients.Where(client => client != Observer && random.Chance(0.2)))
            events.Add(new FaultEvent(Before(random, TimeSpan.Zero), FaultKind.Crash, [client], Short(random)));
        if (group.Nodes.Count > 2)
        {
            for (var i = random.Chance(0.5) ? 1 + random.Next(3) : 0; i > 0; i--)
                events.AddRange(Comeback(group, clients, random));
        }

        if (group.Nodes.Count > 3 && random.Chance(0.4))
            events.AddRange(OneAfterTheOther(group, random));
        events.AddRange(HandOvers(group, random));
        events.AddRange(Removals(group, random));
        events.AddRange(Operations(group, simulation.RandomFor("operations")));
        if (random.Chance(0.3))
            events.AddRange(CrashedVoters(random));
        if (random.Chance(0.5))
            events.AddRange(DisturbedProposals(group, clients, random));
        for (var i = group.Nodes.Count > 2 && random.Chance(0.4) ? 1 + random.Next(8) : 0; i > 0; i--)
            events.AddRange(Deposition(group, clients, random.Chance(0.7) ? At(GroupMoment.Message) : null, random));
        for (var i = group.Nodes.Count > 2 && !TrustsNoClock(group) ? random.Next(4) : 0; i > 0; i--)
        {
            events.AddRange(Defection(group, clients, random));
            if (group.Settings.Protocol is not Protocol.PrimaryBackup)
                continue;
            events.AddRange(LateAnswers(group, random));
            events.AddRange(DeafHandOver(group, random));
        }

        if (!TrustsNoClock(group))
            events.AddRange(OutOfStep(group, simulation.RandomFor("clocks")));
        events.AddRange(LateMessages(group, simulation.RandomFor("late messages")));
        events.AddRange(LostAnswers(clients.Except(group.DirectoryNodes), simulation.RandomFor("lost answers")));

        if (group.Settings.Protocol is Protocol.Chain)
        {
            events.AddRange(CutOffEnds(group, clients, simulation.RandomFor("cut-off ends")));
            events.AddRange(UnheardJoins(group, simulation.RandomFor("unheard joins")));
            events.AddRange(LateCopies(clients.Except(group.DirectoryNodes), simulation.RandomFor("late copies")));
        }

        if (group.Settings is { Protocol: Protocol.Chain, HasLeases: true })
            events.AddRange(CutOffReaders(group, simulation.RandomFor("cut-off readers")));
        var joins = simulation.RandomFor("crashed joiners");
        for (var i = group.Settings.Authority is ViewAuthority.Directory ? joins.Next(4) : 0; i > 0; i--)
            events.AddRange(CrashedJoiners(joins, () => Before(joins, TimeSpan.Zero)));
        if (group.DirectoryNodes.Count > 3)
            events.AddRange(SplitDirectory(group, simulation.RandomFor("directory plan")));
        if (group.Nodes.Count > 2 && random.Chance(0.05))
            LoseMajority(events, group, random);
        var last = simulation.RandomFor("last link");
        if (group.Settings.Authority is ViewAuthority.Directory && group.Settings.InitialMembers.Count > 1 && last.Chance(0.05))
            LoseLast(events, group, last);
        return plan with { Events = [.. events.Where(e => Befits(e.Kind)).OrderBy(e => e.At)] };

        // The disk of a lossy group only has promises. Without them no epoch would be safe, so these disks are not damaged. A lossy group may also forget that
        // a node was removed, and entries that a backup was compared with.
        bool Befits(FaultKind kind) => kind switch
        {
            FaultKind.Suspend => TrustsNoClock(group),
            FaultKind.Removal => isWhole && !group.IsMixed && !group.Settings.IsLossy,       // a removal makes the group smaller for a while, and then fewer disks may be lost
            FaultKind.Wipe or FaultKind.BitRot or FaultKind.Backup => !group.Settings.IsLossy,
            _ => true,
        };
    }

    /// <summary>Additional crashes, for a run in which <paramref name="plan"/> had too little effect.</summary>
    public static FaultPlan AtLeast(long count, FaultPlan plan, SimGroup group) => plan with
    {
        Events = [.. Enumerable.Range(0, (int)Math.Max(0, count)).Select(i =>
            new FaultEvent(TimeSpan.FromSeconds(i), FaultKind.Crash, [group.Nodes[i % group.Nodes.Count]], TimeSpan.FromMilliseconds(200)))],
    };

    /// <summary>True when enough disks keep everything that was answered.</summary>
    public static bool IsSurvivable(FaultPlan plan, GroupSettings settings) => Damaged(plan) <= Survivable(settings);

    /// <summary>
    /// True when the group must continue after <paramref name="plan"/> without an operator. With the commit rule <c>all</c>, the view may have only two members left, and the
    /// group stops when one of them loses its disk.
    /// </summary>
    public static bool GoesOnByItself(FaultPlan plan, SimGroup group)
    {
        if (group.Settings.Commit is not CommitRule.Majority)
            return Damaged(plan) == 0;

        // A node that stops in order leaves the view. Until it is back, only a minority of the smaller view may lose its data.
        var stopsNodes = plan.Events.Any(e => e.Kind is FaultKind.RollingRestart);
        var members = stopsNodes ? group.FewestMembers : group.Settings.InitialMembers.Count;
        return Damaged(plan) <= SwarmOptions.MostDown(members);
    }

    private static int Damaged(FaultPlan plan) => plan.Events.Where(e => e.Kind is FaultKind.Wipe or FaultKind.BitRot).SelectMany(e => e.Targets).Distinct().Count();

    /// <summary>
    /// After all faults have ended, isolates some nodes for good, one after the other. Each node can be left out before the next one follows. Returns the
    /// nodes.
    /// </summary>
    public static IReadOnlyCollection<NodeId> TakeDown(Simulation simulation, SimGroup group, int count)
    {
        var nodes = group.Nodes.ToArray();
        simulation.RandomFor("down").Shuffle(nodes);
        var after = TimeSpan.FromSeconds(5);
        foreach (var node in nodes.Take(count))
        {
            simulation.After(after, () => simulation.Network.Isolate(node));
            after += 2 * group.Settings.KickAfter + TimeSpan.FromSeconds(2);
        }

        return nodes[..count];
    }

    /// <summary>In some runs, a minority crashes at the end, all at once and for good. Returns false in the other runs.</summary>
    public static bool LoseMinority(Simulation simulation, SimGroup group)
    {
        var random = simulation.RandomFor("minority");
        var most = SwarmOptions.MostDown(group.Nodes.Count);
        if (group.Settings.IsLossy || most == 0 || !random.Chance(0.2))
            return false;
        var nodes = group.Nodes.ToArray();
        random.Shuffle(nodes);
        foreach (var node in nodes.Take(1 + random.Next(most)))
            simulation.Node(node).Crash();
        return true;
    }

    /// <summary>How many disks may lose data. Only one with the commit rule <c>all</c>, because the view may have few members at that time.</summary>
    private static int Survivable(GroupSettings settings) => Math.Min((settings.InitialMembers.Count - 1) / 2, settings.Commit is CommitRule.Majority ? int.MaxValue : 1);

    /// <summary>
    /// The primary is cut off together with some clients. It returns with the entries that it ordered in the meantime. At about the same time, its successor
    /// crashes or is isolated.
    /// </summary>
    private static FaultEvent[] Comeback(SimGroup group, IReadOnlyList<NodeId> clients, SeededRandom random)
    {
        var at = Before(random, TimeSpan.FromSeconds(4));
        var away = group.Settings.ElectionTimeout * (0.5 + 4 * random.NextDouble());
        var kind = random.Chance(0.5) ? FaultKind.Crash : FaultKind.Isolate;
        return
        [
            new FaultEvent(at, FaultKind.Partition, [default, .. clients.Where(_ => random.Chance(0.5))], away),
            new FaultEvent(at + away * (0.8 + 0.3 * random.NextDouble()), kind, [default], random.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(2))),
        ];
    }

    /// <summary>Nodes fail one after the other. Each fails before the view without the previous one can be committed.</summary>
    private static IEnumerable<FaultEvent> OneAfterTheOther(SimGroup group, SeededRandom random)
    {
        var nodes = group.Nodes.ToArray();
        random.Shuffle(nodes);
        var at = Before(random, TimeSpan.FromSeconds(6));
        foreach (var node in nodes.Take(random.Next(2, nodes.Length)))
        {
            yield return new FaultEvent(at, random.Chance(0.5) ? FaultKind.Crash : FaultKind.Isolate, [node], random.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(6)));
            at += group.Settings.KickAfter - group.Settings.ElectionTimeout * random.NextDouble();
        }
    }

    /// <summary>
    /// The target of faults, in most of these runs the tail, is cut off from the other members, but not from the directory and the clients. So it still reads by its lease
    /// while it is left out. Sometimes the tail of the next view restarts at once.
    /// </summary>
    private static IEnumerable<FaultEvent> CutOffReaders(SimGroup group, SeededRandom random)
    {
        for (var i = 1 + random.Next(4); i > 0; i--)
        {
            var (at, lasts) = (WhileClientsWork(random), group.Settings.ElectionTimeout * (1.2 + 2 * random.NextDouble()));
            foreach (var other in group.Nodes)
            {
                yield return new FaultEvent(at, FaultKind.CutOneWay, [default, other], lasts);
                yield return new FaultEvent(at, FaultKind.CutOneWay, [other, default], lasts);
                yield return new FaultEvent(at + UpTo(random, 60), FaultKind.FalseSuspicion, [other, default], TimeSpan.Zero);
            }

            if (random.Chance(0.5))
                yield return new FaultEvent(at, FaultKind.Crash, [default], TimeSpan.FromMilliseconds(1)) { Upon = At(GroupMoment.Tail, UpTo(random, 50)) };
            if (random.Chance(0.3))
                continue;

            // The node also does not hear from the directory that it is left out. Another view soon follows the view without it.
            var unheard = at + group.Settings.ElectionTimeout * (0.5 + 0.5 * random.NextDouble());
            foreach (var directory in group.DirectoryNodes)
                yield return new FaultEvent(unheard, FaultKind.CutOneWay, [directory, default], lasts);
            yield return new FaultEvent(at, FaultKind.Removal, [group.Nodes[random.Next(group.Nodes.Count)]], TimeSpan.FromSeconds(1)) { Upon = At(GroupMoment.Tail, UpTo(random, 30)) };
        }
    }

    /// <summary>
    /// Head and tail are cut off together with some of the clients. The members between them continue without both. So neither of the two has joined the new view.
    /// </summary>
    private static IEnumerable<FaultEvent> CutOffEnds(SimGroup group, IReadOnlyList<NodeId> clients, SeededRandom random)
    {
        // The members between them must be able to write alone.
        if (group.Settings.InitialMembers.Count < 2 + group.Settings.MinInView)
            yield break;
        NodeId[] ends = [group.Settings.InitialMembers[0], group.Settings.InitialMembers[^1]];
        for (var i = random.Next(3); i > 0; i--)
        {
            var (at, lasts) = (WhileClientsWork(random), group.Settings.ElectionTimeout * (1 + random.NextDouble()) + group.Settings.KickAfter * (1 + 2 * random.NextDouble()));
            yield return new FaultEvent(at, FaultKind.Partition, [.. ends, .. clients.Where(_ => random.Chance(0.5))], lasts);
            foreach (var other in group.Nodes.Except(ends))
            {
                foreach (var end in ends)
                    yield return new FaultEvent(at + UpTo(random, 60), FaultKind.FalseSuspicion, [other, end], TimeSpan.Zero);
            }
        }
    }

    /// <summary>A new tail joins its view. The other members have joined too, but cannot tell the directory. The new tail must not continue without them.</summary>
    private static IEnumerable<FaultEvent> UnheardJoins(SimGroup group, SeededRandom random)
    {
        for (var i = random.Chance(0.5) ? 1 + random.Next(3) : 0; i > 0; i--)
        {
            var (at, heard) = (Before(random, TimeSpan.Zero), group.Nodes[random.Next(group.Nodes.Count)]);
            var lasts = group.Settings.KickAfter + group.Settings.ElectionTimeout * (1 + 2 * random.NextDouble());
            foreach (var other in group.Nodes.Where(node => node != heard))
            {
                foreach (var directory in group.DirectoryNodes)
                    yield return new FaultEvent(at, FaultKind.CutOneWay, [other, directory], lasts) { Upon = At(GroupMoment.Promotion) };
            }
        }
    }

    /// <summary>
    /// A head refuses commands because too few members are left, and restarts at once. Requests of clients arrive late, when it may order again. Some are copies of
    /// requests that it has refused.
    /// </summary>
    private static IEnumerable<FaultEvent> LateCopies(IEnumerable<NodeId> clients, SeededRandom random)
    {
        for (var i = random.Chance(0.4) ? 1 + random.Next(4) : 0; i > 0; i--)
        {
            var (at, lasts) = (WhileClientsWork(random), random.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(3)));
            foreach (var client in clients)
                yield return new FaultEvent(at, FaultKind.Clog, [client, default], lasts) { Upon = At(GroupMoment.Refusal) };
            yield return new FaultEvent(at, FaultKind.Crash, [default], TimeSpan.FromMilliseconds(1)) { Upon = At(GroupMoment.Refusal, UpTo(random, 20)) };
        }
    }

    /// <summary>Two nodes of the directory are cut off with some nodes of the group, long enough to be left out. Then the same happens to two other nodes.</summary>
    private static IEnumerable<FaultEvent> SplitDirectory(SimGroup group, SeededRandom random)
    {
        var nodes = group.DirectoryNodes.ToArray();
        random.Shuffle(nodes);
        var (at, lasts) = (Before(random, TimeSpan.FromSeconds(10)), random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(4)));
        foreach (var two in (NodeId[][])[nodes[..2], nodes[2..4]])
        {
            yield return new FaultEvent(at, FaultKind.Partition, [.. two, .. group.Nodes.Where(_ => random.Chance(0.5))], lasts);
            at += lasts;
        }
    }

    // All other disks stay undamaged. If no disk had the group any more, the nodes would rightly found a new one, and the run would end there. No node is removed from the group
    // either: with data on removed nodes only, no operator can continue.
    private static void LoseMajority(List<FaultEvent> events, SimGroup group, SeededRandom random)
    {
        events.RemoveAll(e => e.Kind is FaultKind.Removal or FaultKind.Wipe or FaultKind.BitRot or FaultKind.SyncFailure or FaultKind.DiskFull);
        var lost = group.Nodes.ToArray();
        random.Shuffle(lost);
        var at = Before(random, TimeSpan.Zero);
        events.AddRange(lost.Take(Quorum.Majority(lost.Length)).Select(node => new FaultEvent(at, FaultKind.Wipe, [node], random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)))));
    }

    // The members crash one after the other. Then the last one, without which the group cannot serve, loses its disk. The member before it has all entries, but cannot use
    // them until an operator accepts the loss.
    private static void LoseLast(List<FaultEvent> events, SimGroup group, SeededRandom random)
    {
        var nodes = group.Nodes.ToArray();
        random.Shuffle(nodes);
        if (random.Chance(0.8))
            Array.Sort(nodes, 0, 2);        // the last member then got its entries from the one before it, and has no others
        var (before, last, others) = (nodes[0], nodes[1], nodes[2..]);
        var (without, at) = (3 * group.Settings.KickAfter + TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1));
        events.RemoveAll(e => e.Upon is not null || e.At + e.Duration > at);
        events.AddRange(others.Select(node => new FaultEvent(at, FaultKind.Crash, [node], Duration)));
        at += others.Length > 0 ? without : TimeSpan.Zero;
        events.Add(new FaultEvent(at, FaultKind.Crash, [before], Duration));
        events.Add(new FaultEvent(at + without, FaultKind.Wipe, [last], random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1))));
    }

    private static TimeSpan Before(SeededRandom random, TimeSpan end) => random.Between(TimeSpan.FromSeconds(1), Duration - end);

    // Later in a run, most clients have finished their operations.
    private static TimeSpan WhileClientsWork(SeededRandom random) => random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(8));

    private static TimeSpan Short(SeededRandom random) => random.Between(TimeSpan.FromMilliseconds(1), random.Chance(0.5) ? TimeSpan.FromMilliseconds(50) : TimeSpan.FromSeconds(2));

    private static FaultMoment At(string name, TimeSpan later = default) => new(name, later);

    private static TimeSpan UpTo(SeededRandom random, int ms) => random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(ms));

    /// <summary>Sometimes an operator asks the primary to hand its role over.</summary>
    private static IEnumerable<FaultEvent> HandOvers(SimGroup group, SeededRandom random)
    {
        for (var i = random.Next(4); i > 0; i--)
        {
            NodeId[] targets = random.Chance(0.5) ? [default] : [default, group.Nodes[random.Next(group.Nodes.Count)]];
            yield return new FaultEvent(random.Between(TimeSpan.Zero, Duration), FaultKind.HandOver, targets, TimeSpan.Zero);
        }
    }

    /// <summary>Sometimes an operator removes a node, and adds it again later.</summary>
    private static IEnumerable<FaultEvent> Removals(SimGroup group, SeededRandom random)
    {
        for (var i = random.Chance(0.3) ? 1 + random.Next(3) : 0; i > 0; i--)
        {
            NodeId[] target = random.Chance(0.3) ? [default] : [group.Nodes[random.Next(group.Nodes.Count)]];
            yield return new FaultEvent(Before(random, TimeSpan.Zero), FaultKind.Removal, target, random.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(6)));
        }
    }

    /// <summary>Sometimes an operator restarts all nodes, or makes a backup.</summary>
    private static IEnumerable<FaultEvent> Operations(SimGroup group, SeededRandom random)
    {
        if (random.Chance(0.15))
            yield return new FaultEvent(Before(random, TimeSpan.FromSeconds(10)), FaultKind.RollingRestart, [group.Nodes[0]], TimeSpan.Zero);
        for (var i = random.Next(3); i > 0; i--)
            yield return new FaultEvent(Before(random, TimeSpan.Zero), FaultKind.Backup, [group.Nodes[random.Next(group.Nodes.Count)]], TimeSpan.Zero);
    }

    /// <summary>Nodes crash for a moment while they vote. Their promises must survive the crash.</summary>
    private static IEnumerable<FaultEvent> CrashedVoters(SeededRandom random)
    {
        for (var i = 1 + random.Next(8); i > 0; i--)
            yield return new FaultEvent(Before(random, TimeSpan.Zero), FaultKind.Crash, [default], TimeSpan.FromMilliseconds(1) + UpTo(random, 20)) { Upon = At(GroupMoment.Vote) };
    }

    /// <summary>Replicas crash for a moment as they promise an epoch, report that they have joined, or remove entries.</summary>
    public static IEnumerable<FaultEvent> CrashedJoiners(SeededRandom random, Func<TimeSpan> at)
    {
        foreach (var moment in (string[])[GroupMoment.Promise, GroupMoment.Join, GroupMoment.Truncation])
        {
            var (upon, lasts) = (At(moment, UpTo(random, random.Chance(0.5) ? 1 : 30)), TimeSpan.FromMilliseconds(1) + UpTo(random, 50));
            if (random.Chance(0.6))
                yield return new FaultEvent(at(), FaultKind.Crash, [default], lasts) { Upon = upon };
        }
    }

    /// <summary>
    /// A primary proposes a view, and only some members hear it. The primary is cut off from the others, and soon crashes. Or it is left alone with the new learners, while the
    /// other members notice at once and elect another primary.
    /// </summary>
    private static IEnumerable<FaultEvent> DisturbedProposals(SimGroup group, IReadOnlyList<NodeId> clients, SeededRandom random)
    {
        for (var i = 1 + random.Next(5); i > 0; i--)
        {
            var (at, lasts) = (Before(random, TimeSpan.Zero), Short(random));
            foreach (var deaf in group.Nodes.Where(_ => random.Chance(0.5)))
                yield return new FaultEvent(at, FaultKind.CutOneWay, [default, deaf], lasts) { Upon = At(GroupMoment.Proposal) };
            if (random.Chance(0.7))
                yield return new FaultEvent(at, FaultKind.Crash, [default], lasts) { Upon = At(GroupMoment.Proposal, UpTo(random, 30)) };
        }

        for (var i = group.Nodes.Count > 2 ? 1 + random.Next(4) : 0; i > 0; i--)
        {
            foreach (var item in Deposition(group, clients, At(GroupMoment.TakingIn, UpTo(random, 20)), random))
                yield return item;
        }
    }

    /// <summary>
    /// The other members elect another primary while the present one hears nothing of it. The present one is paused, and then continues for a moment without them, with some
    /// members that are not a majority. Or the messages to it arrive late.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="clients">The clients. Some of them still use the deposed primary.</param>
    /// <param name="upon">The event at which the fault begins. Null for any time.</param>
    /// <param name="random">Chooses the rest.</param>
    private static IEnumerable<FaultEvent> Deposition(SimGroup group, IReadOnlyList<NodeId> clients, FaultMoment? upon, SeededRandom random)
    {
        var nodes = group.Nodes.ToArray();
        random.Shuffle(nodes);
        var at = Before(random, TimeSpan.Zero);
        var longest = TimeSpan.FromSeconds(3);
        var takesIn = upon is { Name: GroupMoment.TakingIn };
        var shape = takesIn ? Shape.Beside : (Shape)random.Next(3);
        var standsStill = shape is Shape.Beside || random.Chance(0.7);

        // The others get time for some writes. Then the deposed primary continues, and hears from them a moment later.
        var goesOn = At(GroupMoment.Answer, UpTo(random, random.Chance(0.5) ? 20 : 400));
        var hears = goesOn with { Later = goesOn.Later + group.Settings.HeartbeatInterval * random.NextDouble() };
        FaultMoment Hears() => TrustsNoClock(group) ? hears : goesOn with { Later = goesOn.Later + group.Settings.HeartbeatInterval * random.NextDouble() };     // it does not hear from all at the same time
        var most = nodes.Length / 2 - 1;        // with the primary, these are not a majority
        var beside = shape is Shape.Beside ? nodes[..(takesIn ? most : random.Next(most + 1))] : [];
        if (standsStill)
            yield return Event(!TrustsNoClock(group) || random.Chance(0.3) ? FaultKind.Pause : FaultKind.Suspend, longest, goesOn, [default]);
        if (shape is Shape.Beside)
            yield return Event(FaultKind.Partition, longest, goesOn with { Later = goesOn.Later + UpTo(random, 2000) }, [default, .. beside, .. clients.Where(_ => random.Chance(0.5))]);
        var noticed = UpTo(random, 60);     // the primary's last messages have arrived by then; a later one would end the suspicion
        foreach (var other in nodes[beside.Length..])
        {
            if (shape is not Shape.Beside)
                yield return Event(standsStill && shape is Shape.Unheard ? FaultKind.CutOneWay : FaultKind.Clog, longest, Hears(), [other, default]);
            if (!standsStill)
                yield return Event(FaultKind.CutOneWay, longest, Hears(), [default, other]);
            var suspicion = Event(FaultKind.FalseSuspicion, TimeSpan.Zero, null, [other, default]);
            yield return upon is null ? suspicion with { At = at + noticed } : suspicion with { Upon = upon with { Later = upon.Later + noticed } };
        }

        FaultEvent Event(FaultKind kind, TimeSpan lasts, FaultMoment? until, IReadOnlyList<NodeId> targets) => new(at, kind, targets, lasts) { Upon = upon, Until = until };
    }

    /// <summary>The messages that a deposed primary gets from the others.</summary>
    private enum Shape
    {
        /// <summary>None, but some members stay connected with it.</summary>
        Beside,

        /// <summary>None of those that were sent before the connection returns.</summary>
        Unheard,

        /// <summary>All, but late.</summary>
        Late,
    }

    /// <summary>True when the group reads without leases. A lease would never end while its clock stands still, so clocks may only stop in such groups.</summary>
    private static bool TrustsNoClock(SimGroup group) => !group.Settings.HasLeases;

    /// <summary>
    /// Some members hear nothing from the primary for a while, and want to elect another one. Then other members restart, and could forget what they promised the primary. At
    /// the same moment the primary is cut off. Together these members are enough to elect another one.
    /// </summary>
    private static IEnumerable<FaultEvent> Defection(SimGroup group, IReadOnlyList<NodeId> clients, SeededRandom random)
    {
        var nodes = group.Nodes.ToArray();
        random.Shuffle(nodes);
        var voters = nodes[..Quorum.Majority(nodes.Length)];        // in some runs the primary is not among them
        var half = 1 + random.Next(voters.Length - 1);
        var at = Before(random, TimeSpan.FromSeconds(4));
        var deaf = group.Settings.ElectionTimeout * (2 + random.NextDouble());
        foreach (var other in voters[..half])
        {
            yield return new FaultEvent(at, FaultKind.CutOneWay, [default, other], deaf);
            yield return new FaultEvent(at + deaf / 2, FaultKind.FalseSuspicion, [other, default], TimeSpan.Zero);
        }

        foreach (var other in voters[half..])
            yield return new FaultEvent(at + deaf, FaultKind.Crash, [other], TimeSpan.FromMilliseconds(1));
        yield return new FaultEvent(at + deaf, FaultKind.Partition, [default, Observer, .. clients.Where(client => client != Observer && random.Chance(0.5))], group.Settings.ElectionTimeout * 3 * random.NextDouble());
    }

    /// <summary>Messages that are sent while a view or primary changes arrive after the change.</summary>
    private static IEnumerable<FaultEvent> LateMessages(SimGroup group, SeededRandom random)
    {
        string[] moments = [GroupMoment.Vote, GroupMoment.Proposal, GroupMoment.TakingIn, GroupMoment.Promotion, GroupMoment.Tail];
        NodeId[] nodes = [.. group.Nodes, .. group.DirectoryNodes];
        for (var i = nodes.Length > 1 && random.Chance(0.4) ? 1 + random.Next(6) : 0; i > 0; i--)
        {
            var (at, upon) = (Before(random, TimeSpan.Zero), At(moments[random.Next(moments.Length)], UpTo(random, 10)));
            var lasts = group.Settings.ElectionTimeout * (0.2 + 3 * random.NextDouble());
            for (var links = 1 + random.Next(2 * nodes.Length); links > 0; links--)
            {
                random.Shuffle(nodes);
                yield return new FaultEvent(at, FaultKind.Clog, [random.Chance(0.3) ? default : nodes[0], nodes[1]], lasts) { Upon = upon };
            }
        }
    }

    /// <summary>Clients do not get the answers to commands that were done, and soon ask another primary.</summary>
    private static IEnumerable<FaultEvent> LostAnswers(IEnumerable<NodeId> clients, SeededRandom random)
    {
        for (var i = random.Chance(0.5) ? 1 + random.Next(4) : 0; i > 0; i--)
        {
            var (at, lasts) = (WhileClientsWork(random), random.Between(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(300)));
            foreach (var client in clients)
                yield return new FaultEvent(at, FaultKind.CutOneWay, [default, client], lasts) { Upon = At(GroupMoment.Answer) };
            yield return new FaultEvent(at, FaultKind.Crash, [default], Short(random)) { Upon = At(GroupMoment.Answer, lasts * random.NextDouble()) };
        }
    }

    /// <summary>
    /// The clocks differ as much as the group allows, for a long time. The clock of the primary or member that reads by a lease is slow, and the other clocks are fast.
    /// </summary>
    private static IEnumerable<FaultEvent> OutOfStep(SimGroup group, SeededRandom random)
    {
        var drift = ClockDrift(group.Settings);
        var at = random.Between(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(2));       // the group has a leader by then
        for (var i = random.Next(6); i > 0; i--)
        {
            var lasts = random.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(6));
            foreach (var node in group.Nodes)
                yield return new FaultEvent(at, FaultKind.ClockDrift, [node], lasts, 1 + drift);
            yield return new FaultEvent(at, FaultKind.ClockDrift, [default], lasts, 1 - drift);
            at += lasts + TimeSpan.FromMilliseconds(1);     // when a drift ends, the clock is set to the right time
        }
    }

    /// <summary>
    /// The primary gets the last answers of the others late, when their promises have nearly ended. Then the primary and the others cannot reach each other any
    /// more.
    /// </summary>
    private static IEnumerable<FaultEvent> LateAnswers(SimGroup group, SeededRandom random)
    {
        var (at, late, away) = (Before(random, TimeSpan.FromSeconds(4)), group.Settings.LeaseDuration * (0.4 + 0.5 * random.NextDouble()), group.Settings.ElectionTimeout * 3);
        foreach (var other in group.Nodes)
        {
            yield return new FaultEvent(at, FaultKind.Clog, [other, default], late);
            yield return new FaultEvent(at + TimeSpan.FromMilliseconds(30), FaultKind.CutOneWay, [default, other], away);
            yield return new FaultEvent(at + late + TimeSpan.FromMilliseconds(2), FaultKind.CutOneWay, [other, default], away);
            yield return new FaultEvent(at + late + TimeSpan.FromMilliseconds(2), FaultKind.FalseSuspicion, [other, default], TimeSpan.Zero);
        }
    }

    /// <summary>The primary is asked to hand its role over, and then hears nothing from the others.</summary>
    private static IEnumerable<FaultEvent> DeafHandOver(SimGroup group, SeededRandom random)
    {
        var at = Before(random, TimeSpan.FromSeconds(2));
        yield return new FaultEvent(at, FaultKind.HandOver, [default], TimeSpan.Zero);
        foreach (var other in group.Nodes)
            yield return new FaultEvent(at + UpTo(random, 10), random.Chance(0.5) ? FaultKind.Clog : FaultKind.CutOneWay, [other, default], group.Settings.LeaseDuration);
    }
}
