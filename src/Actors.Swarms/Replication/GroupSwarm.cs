using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>
/// Runs a replicated group under many kinds of faults at once. Each seed chooses the size, commit rule, read mode, timings, limits, faults and workload. The run first
/// checks safety. Then all faults end, and it checks liveness.
/// </summary>
internal static class GroupSwarm
{
    /// <summary>
    /// A history with many unknown outcomes cannot be decided in reasonable time. The search ends after this number of states; the other invariants are still
    /// checked.
    /// </summary>
    private const int MaxStates = 2_000_000;

    /// <summary>
    /// How often the states may differ after all replicas reported the same index. The reason may be a late hint, which makes a primary remove a member once
    /// more.
    /// </summary>
    internal const int MaxTries = 5;

    /// <summary>The minimum of faults that take effect in a run. A fault has no effect on a node that is down, or when there is no leader to hit.</summary>
    private const int MinFaults = 3;

    private static readonly TimeSpan LostPhase = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LivenessLimit = TimeSpan.FromMinutes(2);

    /// <summary>Runs one seed.</summary>
    /// <param name="seed">Any number.</param>
    /// <param name="options">Values that the seed does not choose.</param>
    /// <param name="plan">Replaces the faults that the seed chooses. Used to find a smaller plan that also fails.</param>
    /// <param name="simulation">Trace settings.</param>
    /// <exception cref="ArgumentException">The options contradict each other.</exception>
    public static SwarmRun Run(long seed, SwarmOptions? options = null, FaultPlan? plan = null, SimulationOptions? simulation = null)
    {
        options ??= new SwarmOptions();
        options.Check();
        var wiring = new SimGroupOptions { SettingsAt = UnequalLeases.Of(seed) };
        using var run = new Simulation(seed, wiring.Apply(simulation));
        run.World.FailsOnDivergence = true;
        return Run(run, wiring, options, plan);
    }

    private static SwarmRun Run(Simulation simulation, SimGroupOptions wiring, SwarmOptions options, FaultPlan? plan)
    {
        var random = simulation.RandomFor("swarm");
        var load = new KeyValueLoad(simulation, simulation.RandomFor("load"));
        var group = AddGroup(simulation, wiring, load, options, random);
        var observer = AddClients(simulation, group, load, random);
        var operators = new SwarmOperator(simulation, group, observer);
        var losses = new SwarmLosses(simulation, group);
        plan ??= options.Change(SwarmScenarios.DrawPlan(simulation, group));
        Watch(simulation, group, load);
        group.MaybeReadCold();
        if (group.Settings.Protocol is Protocol.Chain && simulation.RandomFor("echoes").Chance(0.5))
            wiring.Observer += new RefusalEchoes(simulation).OnMessage;
        try
        {
            // Before disks are lost for good, some operations must be complete.
            if (!SwarmScenarios.IsSurvivable(plan, group.Settings))
                simulation.RunUntil(() => load.Known >= KeyValueLoad.MinOperations, LivenessLimit);
            Execute(plan);
            RunFor(SwarmScenarios.Duration);
            Execute(SwarmScenarios.AtLeast(MinFaults - simulation.FaultCounts.Values.Sum(), plan, group));
            RunFor(TimeSpan.FromSeconds(5));
            simulation.Heal();
            group.Hesitations = 0;      // a primary that stops is replaced, and the view becomes smaller
            operators.Stop();
            var mayLoseMore = options.Down == 0 && !plan.Events.Any(e => e.Kind is FaultKind.BitRot);      // a remaining replica could find an entry damaged that was not read before
            var hasConverged = SwarmScenarios.GoesOnByItself(plan, group) || GoesOn();
            if (hasConverged)
            {
                simulation.RunFor(plan.Link.SlowDelay);     // a message that is still late can make a member look silent
                Converge(simulation, group, load, observer, operators, SwarmScenarios.TakeDown(simulation, group, options.Down));
                if (mayLoseMore && SwarmScenarios.LoseMinority(simulation, group))
                    AnswerWrite(simulation, observer);
            }

            if (options.IsLossy)
                return Result(null);        // a lossy group promises nothing about its history
            simulation.RequireLinearizable(Linearizability.Check(new KeyValueModel(), load.History, MaxStates));
            if (hasConverged && mayLoseMore)
            {
                if (!losses.Play())
                    new SwarmTruncation(simulation, group).Play();
                new SwarmRejoins(simulation, group).Play();
            }

            return Result(null);
        }
        catch (SimulationFailedException failure)
        {
            return Result(failure);
        }

        // When no disk has the group any more, the nodes may found another one. The checks do not apply to it.
        void RunFor(TimeSpan duration)
        {
            var until = simulation.Now + duration;
            if (!group.IsForgotten)
                simulation.RunUntil(() => group.IsForgotten || simulation.Now >= until, 2 * duration);
        }

        // Returns true when the group continues, by itself or from a replica that has everything that was answered. When there is no such replica, the run ends.
        bool GoesOn()
        {
            RunFor(LostPhase);
            if (group.IsForgotten)
                return false;
            operators.HelpOn();
            simulation.RunUntil(() => operators.GoesOn is not null, LivenessLimit);
            return operators.GoesOn!.Value;
        }

        void Execute(FaultPlan plan) => simulation.Execute(plan, () => group.Target, operators.Begin);

        SwarmRun Result(SimulationFailedException? failure) => SwarmRun.Of(simulation, load.Known, failure, plan) with
        {
            EndedEarly = group.IsForgotten || operators.GoesOn is false,
        };
    }

    private static GroupSettings DrawSettings(SwarmOptions options, SeededRandom random)
    {
        int[] sizes = [1, 2, 3, 3, 3, 3, 3, 4, 4, 4, 5, 5, 5, 6, 6, 7];
        var drawn = sizes[random.Next(sizes.Length)];
        var size = options.Nodes ?? drawn;
        var election = TimeSpan.FromMilliseconds(200 + random.Next(400));
        double[] drifts = [0.03, 0.1, 0.25, 0.5];
        var drift = drifts[random.Next(drifts.Length)];
        var heartbeat = election / (4 + random.Next(6));
        return new GroupSettings
        {
            Id = new GroupId("swarm"),
            InitialMembers = [.. Enumerable.Range(1, size).Select(i => new NodeId($"n{i}"))],
            Protocol = options.Protocol,
            Commit = random.Chance(0.5) || options.Protocol is Protocol.Chain ? CommitRule.All : CommitRule.Majority,
            Reads = random.Chance(0.4) ? ReadGuard.Lease : ReadGuard.Barrier,
            MaxClockDrift = drift,
            LeaseDuration = 2 * heartbeat + (election / (1 + drift) - 2 * heartbeat) * random.NextDouble(),
            MinInView = Math.Min(size, 2),
            ElectionTimeout = election,
            HeartbeatInterval = heartbeat,
            KickAfter = election * (1 + random.Next(4)),
            MaxLagTime = random.Chance(0.5) ? election * (0.5 + random.NextDouble()) : TimeSpan.FromSeconds(1 + random.Next(4)),
            MaxLagEntries = random.Chance(0.3) ? 1 + random.Next(10) : 5_000,
            MaxLagBytes = random.Chance(0.2) ? 200 + random.Next(2_000) : 8 << 20,
            StateFlushInterval = TimeSpan.FromMilliseconds(1 + random.Next(500)),
            MaxSessions = random.Chance(0.3) ? 1 + random.Next(4) : 10_000,
            SessionTimeout = random.Chance(0.3) ? TimeSpan.FromMilliseconds(200 + random.Next(5_000)) : TimeSpan.FromHours(1),
            TokenRetention = random.Chance(0.3) ? TimeSpan.FromMilliseconds(200 + random.Next(5_000)) : TimeSpan.FromHours(24),
            MaxTokens = random.Chance(0.2) ? 1 + random.Next(20) : 100_000,
            MaxPendingEntries = random.Chance(0.2) ? 1 + random.Next(random.Chance(0.5) ? 5 : 500) : 10_000,
            EventsKept = random.Chance(0.3) ? 1 + random.Next(10) : 10_000,
            LogCacheBytes = random.Chance(0.3) ? 2_000 : 16 << 20,
            LogLimitBytes = random.Chance(0.5) ? 1_000 + random.Next(20_000) : 256 << 20,
            TransferChunkBytes = random.Chance(0.5) ? 64 + random.Next(500) : 64 << 10,
            TransferBytesPerSecond = random.Chance(0.3) ? 64 << 10 : 24 << 20,
            MaxPendingBytes = random.Chance(0.2) ? 100 + random.Next(50_000) : 16 << 20,
            WindowBytes = random.Chance(0.3) ? GroupSettings.MaxCommandBytesLimit : 4 << 20,
            StateMachine = () => new KeyValueMachine(),
        };
    }

    /// <summary>Lets the short logs and pauses of a run suffice for the trimming of a quiet group.</summary>
    private static GroupSettings WithQuietTrimming(Simulation simulation, GroupSettings settings)
    {
        var keys = new GroupKeys(settings.Id);
        if (settings.LogLimitBytes > settings.QuietLogBytes)        // no run reaches such a limit
        {
            simulation.Sometimes(
                "a quiet group trimmed its log",
                () => simulation.Nodes.Any(node => node.Disk.GetDurable(Storage.Table.Meta, keys.Base) is not null));
        }

        var bytes = 200 + simulation.RandomFor("trimming").Next(4_000);
        return settings with { QuietLogBytes = bytes, QuietLogInterval = settings.ElectionTimeout };
    }

    /// <summary>Creates the group. Some or all of its nodes also have clients, like those of an embedding application or a gateway. Half of the runs have watchers.</summary>
    private static SimGroup AddGroup(Simulation simulation, SimGroupOptions wiring, KeyValueLoad load, SwarmOptions options, SeededRandom random)
    {
        var rest = simulation.RandomFor("rest");
        var settings = DrawSettings(options, random) with { QuietHeartbeats = 1 + rest.Next(10) };     // few, so that the group can become idle between two operations
        if (simulation.Seed > Swarm.RecordedSeeds && simulation.Seed % 5 == 0 && !options.IsLossy)
            settings = WithQuietTrimming(simulation, settings);
        var authority = simulation.RandomFor("authority");
        if (options is { Protocol: Protocol.PrimaryBackup, IsLossy: false } && (options.Authority ?? (authority.Chance(0.2) ? ViewAuthority.Directory : ViewAuthority.Self)) is ViewAuthority.Directory)
            settings = settings with { Authority = ViewAuthority.Directory, Commit = CommitRule.All, Reads = ReadGuard.Barrier, MinInView = authority.Chance(0.5) ? 1 : settings.MinInView };
        if (settings.Protocol is Protocol.Chain && simulation.RandomFor("min in view").Chance(0.3))
            settings = settings with { MinInView = 1 };
        if (options.ReadsAnywhere)
            settings = settings with { Reads = ReadGuard.Any };
        if (options.IsLossy)
            settings = settings with { Commit = CommitRule.One, Durability = Durability.Memory, Reads = ReadGuard.Stale };
        double[] shares = [0, 0.4, 1];
        var share = shares[random.Next(shares.Length)];
        var users = 1 + random.Next(3);
        var hosts = settings.InitialMembers.Where(_ => random.Chance(share)).ToList();
        var watched = random.Chance(0.5);
        var levels = simulation.RandomFor("levels");
        var upgraded = levels.Chance(0.25) ? settings.InitialMembers.ToDictionary(node => node, _ => 1 + levels.Next(4)) : null;      // the run in which each node first has the new program
        var spares = options.Nodes is null && !options.IsLossy && upgraded is null && simulation.RandomFor("spares").Chance(0.2) ? 1 : 0;
        return new SimGroup(simulation, settings, wiring, OnStart, spares, simulation.RandomFor("directory").Chance(0.3) ? 5 : 3, upgraded is null ? null : LevelKnown) { Hesitations = settings.Protocol is Protocol.Chain ? 0.01 : 0.003 };

        int LevelKnown(SimNodeContext context) => context.Life < upgraded![context.Id] ? GroupLevel.Base : GroupLevel.Newest;

        void OnStart(SimGroup group, SimNodeContext context)
        {
            load.Group = group;
            for (var user = hosts.Contains(context.Id) ? users : 0; user > 0; user--)
                KeyValueWorkload.Start(context, load, client: 10_000 + 10 * hosts.IndexOf(context.Id) + user, group.ClientOn(context.Id));
            if (watched && !settings.IsLossy)
                context.After(TimeSpan.FromMilliseconds(context.Random.Next(1000)), () => group.Watch(context));
        }
    }

    /// <summary>
    /// Adds clients outside the group. Each has one to three users at a time, and the first one sometimes a crowd. Returns the client actor that watches the
    /// end of the run.
    /// </summary>
    private static IActorRef AddClients(Simulation simulation, SimGroup group, KeyValueLoad load, SeededRandom random)
    {
        var limits = new ClientSettings
        {
            Window = random.Chance(0.2) ? 1 + random.Next(64) : new ClientSettings().Window,
            MaxQueued = random.Chance(0.2) ? 1 + random.Next(500) : new ClientSettings().MaxQueued,
            RequestTimeout = random.Chance(0.3) ? TimeSpan.FromMilliseconds(100 + random.Next(3_000)) : new ClientSettings().RequestTimeout,
            MinRetransmit = random.Chance(0.3) ? TimeSpan.FromMilliseconds(2 + random.Next(20)) : new ClientSettings().MinRetransmit,
        };
        IActorRef observer = ActorRefs.Nobody;
        simulation.AddNode(SwarmScenarios.Observer.Value, context =>
        {
            observer = context.ActorOf(ClientProps(context), "client");
            if (group.Settings.HasLeases)
                context.ActorOf(Props.Create(() => new LeaseProbe(group, context.Peers)), "probe");
        });
        var users = 0;
        for (var i = 1 + random.Next(4); i > 0; i--)
        {
            var (first, count) = (users, (random.Chance(0.7) ? 1 : 2 + random.Next(2)) + (users == 0 ? load.Crowd : 0));
            users += count;
            simulation.AddNode($"c{i}", context =>
            {
                var client = context.ActorOf(ClientProps(context), "client");
                for (var user = first; user < first + count; user++)
                    KeyValueWorkload.Start(context, load, user, message => client.Tell(message, ActorRefs.NoSender));
            });
        }

        if (group.Settings is { Protocol: Protocol.Chain, HasLeases: true })
        {
            load.Onlooker = users;      // the other users wait for their writes while a tail is left out, so they read nothing from it
            simulation.AddNode("onlooker", context =>
            {
                var client = context.ActorOf(ClientProps(context), "client");
                KeyValueWorkload.Start(context, load, users, message => client.Tell(message, ActorRefs.NoSender));
            });
        }

        return observer;

        Props ClientProps(SimNodeContext context) => GroupClient.Props(group.Settings.Id, group.Nodes, default, context.Peers, context.Clock, limits);
    }

    /// <summary>
    /// After all faults have ended, every pending operation ends, every node is a member again, and all states are the same. Does not include the nodes that
    /// stay <paramref name="down"/>.
    /// </summary>
    internal static void Converge(Simulation simulation, SimGroup group, KeyValueLoad load, IActorRef observer, SwarmOperator operators, IReadOnlyCollection<NodeId> down)
    {
        var up = group.Nodes.Except(down).ToList();
        IReadOnlyList<ReplicaStatus> statuses = [];
        var asking = false;
        for (var tries = 1; ; tries++)
        {
            simulation.RunUntil(Converged, LivenessLimit + group.TimeToTransfer(up));
            simulation.RunFor(group.Settings.StateFlushInterval * 2 + TimeSpan.FromSeconds(1));
            if (group.StatesDiffer(up) is not { } difference)
                return;
            if (tries == MaxTries)
                simulation.Fail("Convergence", difference);
        }

        bool Converged()
        {
            if (!asking)
            {
                asking = true;
                simulation.After(TimeSpan.FromMilliseconds(500), () => observer.Tell(
                    new CollectStatus(TimeSpan.FromMilliseconds(300), s => (statuses, asking) = (s, false)), ActorRefs.NoSender));
                if (Healthy())
                    return true;
                foreach (var retired in statuses.Where(s => s.Role is ReplicaRole.OutOfService))
                    operators.Repair(retired.Node);
                var leader = statuses.FirstOrDefault(s => s.Role is ReplicaRole.Primary or ReplicaRole.Head);
                foreach (var absent in up.Except(leader?.Members ?? up))
                    operators.Change(leader!.Node, absent, join: true);        // the node may have been removed, or never have been a member
                statuses = [];
            }

            return false;
        }

        bool Healthy() => load.IsDone
            && statuses.Count == up.Count
            && statuses.Where(s => s.Role is ReplicaRole.Primary or ReplicaRole.Head).ToList() is [var leader]
            && statuses.All(s => up.All(s.Members.Contains) && s.CommitIndex == leader.LastIndex && EndsWith(leader, s) && s.Epoch == leader.Epoch && s.Mode == leader.Mode);

        // When the views come from the directory, no view entry is written. A backup may then have entries of an earlier primary behind the log's end until the next command.
        static bool EndsWith(ReplicaStatus leader, ReplicaStatus other) =>
            other.LastIndex == leader.LastIndex || (leader.Mode!.Authority is ViewAuthority.Directory && other.LastIndex > leader.LastIndex);
    }

    /// <summary>Checks that the remaining members answer a write after some time.</summary>
    internal static void AnswerWrite(Simulation simulation, IActorRef client)
    {
        var write = KeyValueCodec.WriteCommand(new KeyValueCommand { Op = KeyValueOp.Put, Key = "last"u8.ToArray(), Value = "1"u8.ToArray() });
        var isDone = false;
        Ask();
        simulation.RunUntil(() => isDone, LivenessLimit);

        void Ask() => client.Tell(new Submit(write, default, null, OnReply), ActorRefs.NoSender);

        void OnReply(GroupReply reply)
        {
            isDone = reply.Outcome is Outcome.Ok;
            if (!isDone)
                simulation.After(TimeSpan.FromMilliseconds(100), Ask);
        }
    }

    private static void Watch(Simulation simulation, SimGroup group, KeyValueLoad load)
    {
        simulation.Sometimes("a second primary took over", () => group.Epoch.Value > 2);
        foreach (var outcome in new[] { Outcome.Unknown, Outcome.Unavailable, Outcome.Overloaded, Outcome.Failed })
            simulation.Sometimes($"a client was told {outcome}", () => load.Outcomes.ContainsKey(outcome));
    }
}
