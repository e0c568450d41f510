using Actors.Replication;

namespace Actors.Swarms;

/// <summary>
/// A cluster begins, or gets its root in an upgrade. A <see cref="ClusterOperator"/> then maintains it, under load and all faults at once.
/// <see cref="ClusterRules"/> must hold, the histories must be linearizable, and in the end each group must have its copies.
/// </summary>
internal sealed class ClusterSwarm
{
    private const string Upgraded = "a released cluster got its root";
    private const string WithoutRoot = "all nodes restarted without the root";

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(40);

    private readonly SimCluster _cluster;
    private readonly Simulation _simulation;
    private readonly SeededRandom _random;
    private readonly ClusterLoad _load;
    private readonly ClusterCreations _creations;
    private readonly ClusterBroadcast? _broadcast;
    private readonly ClusterOperator _operator;
    private readonly ClusterClients? _clients;
    private IReadOnlyList<string> _seeds = [];

    private ClusterSwarm(SimCluster cluster, bool hasClients)
    {
        (_cluster, _simulation, _random) = (cluster, cluster.Simulation, cluster.Simulation.RandomFor("swarm"));
        cluster.Settings = DrawSettings();
        _load = new ClusterLoad(cluster, TimeSpan.FromSeconds(4 + _random.Next(16)));
        _creations = new ClusterCreations(cluster, _simulation.RandomFor("creations"));
        _broadcast = _random.Chance(0.2) ? new ClusterBroadcast(cluster, _simulation.RandomFor("broadcast")) : null;
        var releases = new ClusterReleases(cluster, _simulation.RandomFor("releases"));
        _operator = new ClusterOperator(cluster, new ClusterRules(cluster), _creations, releases, _simulation.RandomFor("operator"));
        _operator.LosesWrites += _load.OnLoss;
        _operator.LosesWrites += _creations.OnLoss;
        _operator.LosesWrites += releases.OnLoss;
        _clients = hasClients ? new ClusterClients(cluster, _load, _simulation.RandomFor("clients")) : null;
        string[] events =
        [
            .. ClusterOperator.Events, Upgraded, WithoutRoot, ClusterRules.CopyDeleted, ClusterRules.StrangerMet,
            ClusterCreations.CreatedAgain, ClusterBroadcast.Moved, .. ClusterReleases.Events,
        ];
        foreach (var name in events)
            _simulation.Sometimes(name);
    }

    /// <summary>Runs one seed; see <see cref="Swarm.Run"/>.</summary>
    /// <exception cref="ArgumentException">The options have members, but a cluster has many groups.</exception>
    public static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions simulation) =>
        Run(seed, options, plan, simulation, hasClients: false);

    /// <summary>The same with <see cref="ClusterClients"/>.</summary>
    public static SwarmRun RunWithClients(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions simulation) =>
        Run(seed, options, plan, simulation, hasClients: true);

    private static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions simulation, bool hasClients)
    {
        if (options.Nodes is not null || options.Down > 0)
            throw new ArgumentException("Nodes and Down are for groups; the nodes of a cluster come and go");
        using var cluster = new SimCluster(seed, new SimSettings(), simulation);
        cluster.Simulation.World.FailsOnDivergence = true;
        var swarm = new ClusterSwarm(cluster, hasClients);
        plan ??= options.Change(DrawPlan(cluster.Simulation.RandomFor("plan")));
        try
        {
            swarm.Run(plan);
            return SwarmRun.Of(cluster.Simulation, swarm._load.Known, null, plan);
        }
        catch (SimulationFailedException failure)
        {
            return SwarmRun.Of(cluster.Simulation, swarm._load.Known, failure, plan);
        }
    }

    private static FaultPlan DrawPlan(SeededRandom random) => new FaultMix
    {
        Nodes = ClusterOperator.Machines[..6],
        Bystanders = ClusterOperator.Machines[6..],
        Duration = Duration,
        LongestFault = TimeSpan.FromSeconds(10),
        Kinds = [.. Enum.GetValues<FaultKind>().Where(kind => kind is < FaultKind.HandOver and not (FaultKind.Wipe or FaultKind.BitRot))],
    }.Draw(random);

    private SimSettings DrawSettings()
    {
        var settings = SimSettings.Of(3 + (_random.Next(5) / 2)) with
        {
            Seeds = () => _seeds,
            ReplaceAfter = TimeSpan.FromSeconds(4 + _random.Next(12)),
        };
        if (_random.Chance(0.85))
            settings = settings with { Parts = SimSettings.WithPatientRoot };
        var commit = _random.Chance(0.5) ? CommitRule.All : CommitRule.Majority;
        if (_random.Chance(0.4))
            settings = settings.WithMembers("members", [.. settings.InitialNodes.TakeLast(3)], Change);
        if (_random.Chance(0.4))
            settings = settings.WithCopies("chain", group => group with { Protocol = Protocol.Chain });
        if (_random.Chance(0.4))
            settings = settings.WithKeyspace("keys", 1 + _random.Next(2), Change);
        return settings.Groups.Count == 0 || _random.Chance(0.5) ? settings.WithCopies("copies", Change) : settings;

        GroupSettings Change(GroupSettings group) => group with { Commit = commit, LogLimitBytes = 2_000 };
    }

    private void Run(FaultPlan plan)
    {
        foreach (var machine in ClusterOperator.Machines)
            _cluster.MachineAt(machine.Value);
        if (_simulation.RandomFor("connections").Chance(0.5))
            _simulation.Network.HasClosed = machine => _cluster.At(machine) is not { IsUp: true };
        RenewSeeds();
        _simulation.Execute(plan);
        if (_random.Chance(0.2))
            Upgrade();
        else
            Begin();
        if (_random.Chance(0.25))
            AddStrangers();
        _clients?.Start(() => _seeds);

        var (habits, end) = (_operator.DrawHabits(), (_simulation.Now / 2) + Duration);
        while (_simulation.Now < end)
        {
            var habit = habits[_random.Next(habits.Count)];
            _simulation.Note($"operator: {habit.Method.Name}");
            habit();
            _operator.Tend();
            Wait(5);
        }

        End();
    }

    // DNS is late, and names only some of the nodes.
    private void RenewSeeds()
    {
        _seeds = [.. _cluster.Running.Where(_ => _random.Chance(0.8)).Select(member => member.Machine.Id.Value)];
        _simulation.After(TimeSpan.FromSeconds(5 * _random.NextDouble()), RenewSeeds);
    }

    private void Begin()
    {
        foreach (var name in _cluster.Settings.InitialNodes.OrderBy(_ => _random.Next()))
        {
            Wait(_random.Chance(0.05) ? 20 : 0.5);
            _cluster.Add(name.Value);
        }

        if (_random.Chance(0.2))
            _operator.WipeFounder();

        AwaitRoot();
    }

    private void Upgrade()
    {
        var open = _cluster.Settings;
        var released = open with { Listed = open.InitialNodes, InitialNodes = [], Seeds = null, IsReleased = true };
        released = released with { Groups = [.. open.Groups.Select(group => group with { Copies = null })] };
        foreach (var name in released.Listed)
            _cluster.Add(name.Value, released);
        Wait(8);
        while (_cluster.Members.Any(member => member.Settings.IsReleased))
        {
            var member = _cluster.Members.MaxBy(each => _random.NextDouble() + (each.Settings.IsReleased ? 0.6 : 0))!;
            member.Settings = released with { IsReleased = !member.Settings.IsReleased && !member.HasNewFormat };
            member.Start();
            Wait(2);
        }

        AwaitRoot();
        _cluster.Require("The Cluster Begins", () =>
            _operator.Tend() ?? open.Groups.FirstOrDefault(group => _cluster.Root.MayBegin(group.Id))?.Id.Value);
        _simulation.Reached(Upgraded);
        foreach (var member in _cluster.Members)
        {
            member.Settings = open;
            member.Start();
            Wait(1);
        }
    }

    private void AwaitRoot() => _cluster.Require("The Cluster Begins", () => _operator.Tend()
        ?? (_cluster.Root.Cluster.IsSettled ? null : string.Join("; ", _cluster.Running.Select(member => member.Local.Condition))));

    // Without actors.cluster-id, an empty node would join the first cluster of its name that answers.
    private void AddStrangers()
    {
        var id = _cluster.Running.Select(member => member.Local.Identity?.Id).Max();
        if (id is null)
            return;
        _cluster.Settings = _cluster.Settings with { ClusterId = id };
        foreach (var member in _cluster.Members)
            member.Settings = member.Settings with { ClusterId = id };
        var settings = SimSettings.Of(1).WithCopies("copies", group => group with { MinInView = 1 });
        var stranger = _cluster.Add("n1", settings with { IsStranger = true, Seeds = () => [] }, "apart");
        _cluster.Require("The Cluster Begins", () => stranger.Local.IsRegistered ? null : stranger.Local.Condition);
        stranger.Settings = stranger.Settings with { Seeds = () => _seeds };
    }

    private void End()
    {
        _simulation.Heal();
        RequireWhole();
        if (_simulation.RandomFor("second fault").Chance(0.1))
        {
            _operator.StrandGroup();
            RequireWhole();
        }

        if (_simulation.RandomFor("clones").Chance(0.3))
        {
            _operator.CloneMachines();
            RequireWhole();
        }

        if (_random.Chance(0.15))
            ServeWithoutRoot();
        else
            _cluster.Require("All Groups Serve", () => _load.UseAll(_cluster.Running.Last()));
        _clients?.RequireServed();
        _load.RequireLinearizable();
        if (_simulation.Failures.FirstOrDefault(each => !IsExpected(each.Exception.GetBaseException())) is { } thrown)
            _simulation.Fail("No Actor Throws", $"{thrown}");

        static bool IsExpected(Exception e) =>
            e is Storage.StoreFailedException or Broadcast.EarlierLifeException or Broadcast.OrderRefusedException;
    }

    private void RequireWhole()
    {
        var (health, late) = (new ClusterHealth(_cluster), _simulation.Now + (Duration / 2));
        _cluster.Require("The Cluster Becomes Whole", () =>
        {
            var retired = _operator.DeleteRetired();        // a decommission may wait for it
            var flaw = _operator.Tend() ?? retired ?? _creations.Flaw() ?? health.Flaw() ?? _broadcast?.Flaw();
            if (flaw is null || _simulation.Now < late)
                return flaw;
            _operator.FollowStatus();
            return string.Join("; ", new[] { flaw, health.Weakness() ?? health.Flaw() ?? flaw }.Distinct());
        });
    }

    private void ServeWithoutRoot()
    {
        _simulation.Network.Drops = (_, message) => message is ReplicaMessage m && m.Group == ReservedGroups.Root;
        _operator.MoveAll();
        _cluster.Require("Reads And Writes Need No Root", () => _load.UseAll(_cluster.Running.Last()));
        _simulation.Reached(WithoutRoot);
    }

    private void Wait(double mostSeconds) => _simulation.RunFor(TimeSpan.FromSeconds(mostSeconds * _random.NextDouble()));
}
