using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Sharding;
using static Actors.Swarms.RegionVerdict;

namespace Actors.Swarms;

/// <summary>
/// An operator adds regions slowly, mistypes zones, closes regions and retires nodes, while whole regions fail. After the last fault, each
/// promise of a keyspace holds, or the status names it.
/// </summary>
internal sealed class RegionSwarm : WholeNodeSwarm
{
    private const int MostNodes = 8;
    private const string Typo = "typo";
    private const string Closed = "a region was closed";
    private const string Reopened = "a closed region was opened";
    private const string HadKeys = "a region with keys stayed open";
    private const string Forced = "a decommission needed the override";
    private const string Left = "a node of a closed region has left";
    private const string Lost = "a region was lost for good";
    private const string Replaced = "a lost region began again";

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(40);
    private static readonly string[] Regions = ["eu", "us", "ap"];

    private readonly RegionClients _clients;
    private readonly List<(string Region, Task Order)> _regionOrders = [];
    private string _quiet = "";     // the region whose keys are being deleted
    private bool _isEnding;
    private int _typos;

    private RegionSwarm(SimCluster cluster) : base(cluster)
    {
        _clients = new RegionClients(_simulation);
        cluster.Settings = DrawSettings();
        foreach (var name in (string[])[Closed, Reopened, HadKeys, Forced, Left, Lost, Replaced, Named, TooFew])
            _simulation.Sometimes(name);
    }

    protected override int Answers => _clients.Answers;

    private List<SimMember> Staying => [.. _cluster.Members.Where(member => member.IsOn && !_cluster.Root.IsLeaving(member.Name))];

    /// <summary>Runs one seed; see <see cref="Swarm.Run"/>.</summary>
    /// <exception cref="ArgumentException">The options have members, but a cluster has many groups.</exception>
    public static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions simulation)
    {
        if (options.Nodes is not null || options.Down > 0)
            throw new ArgumentException("Nodes and Down are for groups; the nodes of a cluster come and go");
        using var cluster = new SimCluster(seed, new SimSettings(), simulation);
        cluster.Simulation.World.FailsOnDivergence = true;
        var swarm = new RegionSwarm(cluster);
        var faults = plan ?? options.Change(new FaultMix
        {
            Nodes = SimSettings.Names(MostNodes),
            Duration = Duration,
            LongestFault = TimeSpan.FromSeconds(6),
            Kinds = [FaultKind.Crash, FaultKind.Pause, FaultKind.Isolate, FaultKind.Partition, FaultKind.CutOneWay, FaultKind.Clog],
        }.Draw(cluster.Simulation.RandomFor("plan")));
        return swarm.Run(faults, () => swarm.Tell(faults));
    }

    private SimSettings DrawSettings()
    {
        var settings = SimSettings.Of(3) with { Parts = SimSettings.WithPatientRoot, ReplaceAfter = Seconds(5, 40) };
        settings = With(RegionClients.Keyspace, _random.Next(3), keyspace => keyspace with { HasHomes = true });
        if (_random.Chance(0.5))
            settings = With("world", shards: 1, keyspace => keyspace with { SurvivesRegion = true, Group = group => group });
        if (_random.Chance(0.25))
            settings = With("local", shards: 1, keyspace => keyspace with { HomeRegion = "us" });
        return settings;

        SimSettings With(string name, int shards, Func<KeyspaceSettings, KeyspaceSettings> promise) =>
            settings with { Keyspaces = [.. settings.Keyspaces, promise(settings.WithKeyspace(name, shards).Keyspaces[^1])] };
    }

    private void Tell(FaultPlan plan)
    {
        foreach (var machine in SimSettings.Names(MostNodes))
            _cluster.MachineAt(machine.Value);
        var isSpread = _random.Chance(0.3);
        foreach (var region in Regions)
            Add(isSpread ? region : Regions[0]);
        _cluster.Require("The Cluster Begins", () => _cluster.Root.Cluster.IsSettled ? null : "the root has not settled");
        _simulation.Execute(plan);
        Write();

        Action[] habits = [Grow, Grow, Grow, Mistype, CutRegionOff, Close, Close, Open, Decommission, Reshape];
        Grow();
        for (var steps = 4 + _random.Next(6); steps > 0; steps--)
        {
            var habit = Any(habits);
            _simulation.Note($"operator: {habit.Method.Name}");
            habit();
            Tend();
            _simulation.RunFor(Seconds(0, 4));
        }

        _isEnding = true;
        Heal();
        RequirePromises();
        if (_random.Chance(0.3))
            LoseRegion();
        RequireNoThrow();
    }

    private void Write()
    {
        if (_isEnding)
            return;
        if (Any(Regions) is var region && region != _quiet)
            Start(node => _clients.PutAsync(node, region));
        _simulation.After(Seconds(0, 2), Write);
    }

    // ---- The operator ----

    private SimMember Add(string region)
    {
        var name = $"n{_cluster.Members.Count + 1}";
        return _cluster.Add(name, _cluster.Settings with { Zone = $"{region}/{name}" });
    }

    private List<SimMember> StayingIn(string region) => Staying.FindAll(member => RegionOf(member) == region);

    // A hand-over is given up after a minute.
    private void WaitAsAPersonDoes() => _simulation.RunFor(_random.Chance(0.08) ? Seconds(65, 80) : Seconds(0, 6));

    private void Grow()
    {
        var region = Any(Regions);
        for (var more = 1 + _random.Next(3); more > 0 && Staying.Count < MostNodes && StayingIn(region).Count < 4; more--)
        {
            Add(region);
            WaitAsAPersonDoes();
        }
    }

    private void Mistype()
    {
        var member = Any(Staying);
        var right = member.Settings;
        member.Settings = right with { Zone = $"{Typo}{++_typos}" };
        member.Start();
        WaitAsAPersonDoes();
        if (_random.Chance(0.2))
            return;
        member.Settings = right;
        member.Start();
    }

    private void CutRegionOff()
    {
        var members = StayingIn(RegionOf(Any(Staying)));
        var cut = _random.Chance(0.5) ? _simulation.Network.Partition([.. members.Select(member => member.Machine.Id)]) : null;
        foreach (var member in cut is null ? members : [])
            member.Stop();
        _simulation.RunFor(Seconds(1, 15));
        cut?.End();
        foreach (var member in cut is null ? members : [])
            member.Start();
    }

    private void Close()
    {
        var region = _quiet = Any(Regions);
        if (_random.Chance(0.85))
            Order(node => _clients.DeleteAllAsync(node, region));
        if (_random.Chance(0.5))
            _simulation.After(Seconds(0, 2.5), () => Start(node => _clients.PutAsync(node, region)));
        if (TryClose(region) && _random.Chance(0.5))
            Decommission(StayingIn(region));
        _quiet = "";
    }

    private bool TryClose(string region)
    {
        var order = OrderFor(region, admin => admin.CloseRegionAsync(region));
        if (order.Exception?.InnerException?.Message.Contains("has keys", StringComparison.Ordinal) is true)
            _simulation.Reached(HadKeys);

        // An order on a paused node may still open the region.
        if (!order.IsCompletedSuccessfully || _regionOrders.Exists(each => each.Region == region && !each.Order.IsCompleted))
            return false;
        _clients.OnClosed(region);
        _simulation.Reached(Closed);
        return true;
    }

    private void Open()
    {
        var region = Array.Find(Regions, _clients.IsClosed) ?? Any(Regions);
        var wasClosed = _clients.IsClosed(region);
        _clients.OnOpening(region);
        if (OrderFor(region, admin => admin.OpenRegionAsync(region)).IsCompletedSuccessfully && wasClosed)
            _simulation.Reached(Reopened);
    }

    private void Decommission() => Decommission([Any(Staying)]);

    private void Decommission(List<SimMember> members)
    {
        var names = members.ConvertAll(member => member.Name);
        var order = Order(node => node.Admin.DecommissionAsync(names));
        if (order.Exception?.InnerException?.Message.Contains("--force", StringComparison.Ordinal) is not true)
            return;
        _simulation.Reached(Forced);
        if (_random.Chance(0.7))
            Order(node => node.Admin.ForceDecommissionAsync(names));
    }

    private void Reshape() => Start(node => MapOf(node, RegionClients.Keyspace) is { Shards: var shards } && Any(shards).Group is var shard
        ? _random.Chance(0.6) ? node.Admin.SplitAsync(shard) : node.Admin.MergeAsync(shard)
        : Task.CompletedTask);

    private Task OrderFor(string region, Func<IClusterAdmin, Task> order)
    {
        _regionOrders.Add((region, Order(node => order(node.Admin))));
        return _regionOrders[^1].Order;
    }

    /// <summary>Waits a while for an order. It may be refused, and never ends if its node crashes.</summary>
    private Task Order(Func<DiskNode, Task> order)
    {
        var task = Awake is [_, ..] members ? RunAsync(Any(members).Node) : Task.FromCanceled(new CancellationToken(canceled: true));
        _cluster.Ends(task, TimeSpan.FromSeconds(20));
        if (task.Exception?.InnerException is { } thrown and not (OperationFailedException or KeyNotFoundException))
            _simulation.Fail("Orders Fail In One Line", $"{thrown}");
        _simulation.Note($"order: {task.Exception?.InnerException?.Message ?? $"{task.Status}"}");
        return task;

        async Task RunAsync(DiskNode node) => await order(node).ConfigureAwait(false);
    }

    private void Tend()
    {
        foreach (var member in _cluster.Members.Where(each => each.IsOn && _cluster.Root.Node(each.Name)?.State is NodeState.Removed))
        {
            member.Stop();
            if (_clients.IsClosed(RegionOf(member)))
                _simulation.Reached(Left);
        }

        var maps = _cluster.Running.Select(member => MapOf(member.Node, RegionClients.Keyspace));
        if (maps.SelectMany(map => map?.Regions ?? []).FirstOrDefault(region => !Regions.Contains(region)) is { } typo)
            _simulation.Fail("One Node Makes No Region", $"the map has a group in {typo}");
    }

    // ---- After the last fault ----

    private void RequirePromises() => _cluster.Require("Each Promise Holds Or Is Named", () =>
    {
        Tend();
        if (Staying.Find(member => !member.IsUp || !member.Local.IsRegistered) is { } late)
            return $"{late} is not registered";
        var node = Any(Staying).Node;
        var verdict = new RegionVerdict(_cluster, node);
        return verdict.Flaw() ?? Regions.Select(FlawOf).FirstOrDefault(flaw => flaw is not null);

        string? FlawOf(string region)
        {
            var map = MapOf(node, RegionClients.Keyspace);
            if (_clients.IsClosed(region) && map?.IsClosed(region) is not true)
                return $"{region} is open again";
            if (verdict.HasLostNodes && !verdict.Serves(region))
                return null;
            var refusal = _cluster.Await(_clients.PutAsync(node, region));
            return (verdict.Serves(region) ? refusal : null) ?? _cluster.Await(_clients.MissingAsync(node, region));
        }
    });

    /// <summary>Only a region that the system groups can do without is lost. The swarm <c>cluster</c> has their losses.</summary>
    private void LoseRegion()
    {
        _cluster.Require("The Cluster Becomes Whole", () => _cluster.Root.Draining.Count > 0 ? null : SystemWeakness());
        var region = Any(Regions);
        var lost = StayingIn(region).ConvertAll(member => member.Name);
        var system = _cluster.Root.Groups.Values.Where(group => ReservedGroups.Contains(group.Group));
        var isNeeded = system.Any(group => 2 * group.Nodes.Count(lost.Contains) >= group.Nodes.Count);
        if (lost.Count == 0 || _cluster.Root.Draining.Count > 0 || isNeeded)
            return;
        lost.ForEach(name => _cluster[name.Value].Stop());
        _simulation.Reached(Lost);
        _simulation.RunFor(Seconds(3, 20));
        RequirePromises();

        // A mistyped node may keep an old copy of a lost shard. No loss is accepted before an operator has given that up.
        if (_random.Chance(0.5) && Staying.TrueForAll(member => Regions.Contains(RegionOf(member))))
            Replace(region, lost);
    }

    private string? SystemWeakness()
    {
        var wanted = Beginnings.SystemCopies(Staying.Count);
        var replicas = _cluster.Await(Any(Staying).Admin.ExamineAsync()).Replicas;
        var leaders = replicas.Where(replica => ReservedGroups.Contains(replica.Group) && ReplicaStatus.Leads(replica)).ToList();
        var areWhole = leaders.TrueForAll(leader => leader.Members.Count == wanted
            && leader.Members.Order().SequenceEqual(_cluster.Root.Group(leader.Group)?.Nodes.Order() ?? Enumerable.Empty<NodeId>()));
        return leaders.Count == 2 && areWhole ? null : "the system groups still move";
    }

    private void Replace(string region, List<NodeId> lost)
    {
        for (var nodes = 2 + _random.Next(2); nodes > 0; nodes--)
            Add(region);
        _cluster.Require("A Lost Region Is Replaced", () =>
        {
            if (!Order(node => node.Admin.DecommissionAsync(lost, isDead: true)).IsCompletedSuccessfully)
                return "the dead nodes cannot be decommissioned";
            var admin = Any(Staying).Admin;
            var round = _cluster.Await(admin.PlanLossesAsync());
            foreach (var plan in round.Plans)
            {
                var shard = MapOf(Staying[0].Node, RegionClients.Keyspace)?.Groups.FirstOrDefault(each => each.Group == plan.Group);
                _clients.OnLoss(shard?.Home ?? "");
                Order(_ => admin.AcceptLossAsync(plan));
            }

            return _cluster.Root.Draining is [var node, ..] ? $"{node} is still draining: {string.Join("; ", round.Refusals)}" : null;
        });
        RequirePromises();
        _simulation.Reached(Replaced);
        Order(node => _clients.DeleteAllAsync(node, region));
        TryClose(region);
        RequirePromises();
    }
}
