using Actors.Edge.Control;
using Actors.Edge.Settings;
using Actors.Replication.Operations;
using Actors.Swarms;

namespace Actors.Edge.Simulation;

/// <summary>Runs a delivery network under all faults at once, while viewers read and an operator invalidates, changes settings and withdraws keys.</summary>
/// <remarks>In a quarter of the runs, the network has seeds, and nodes join and leave.</remarks>
internal sealed class NetworkSwarm
{
    private const string Remote = "e1";

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(10);
    private static readonly string[] Targets = ["/*", "/news/*", "/news/a", "/a", "tag:a", "tag:b"];

    // A clock that stands still breaks each lease. Damaged disks of a group are the subject of the other swarms.
    private static readonly FaultKind[] Kinds =
    [
        FaultKind.Crash, FaultKind.Pause, FaultKind.Isolate, FaultKind.Partition, FaultKind.CutOneWay, FaultKind.Ring, FaultKind.Clog, FaultKind.ClockDrift, FaultKind.ClockJump,
    ];

    private readonly TestKit.Simulation _simulation;
    private readonly SeededRandom _random;
    private readonly NetworkSettings _settings;
    private readonly ControlHistory _history;
    private readonly SwarmSite _site;
    private readonly SwarmViewers _viewers;
    private readonly bool _isRemote;        // one edge gets all news late, and is cut off for a while
    private SwarmChurn? _churn;
    private bool _isCalm;
    private int _keys;

    private NetworkSwarm(TestKit.Simulation simulation)
    {
        (_simulation, _random) = (simulation, simulation.RandomFor("swarm"));
        _settings = SimEdges.In(["eu", .. Enumerable.Range(0, 1 + _random.Next(3)).Select(_ => _random.Chance(0.5) ? "eu" : "us")]) with
        {
            Lease = TimeSpan.FromSeconds(2),
            IsOpen = simulation.RandomFor("seeds").Chance(0.25),
            DnsTime = TimeSpan.FromSeconds(1),
            DrainTime = TimeSpan.FromSeconds(1),
            StageTime = TimeSpan.FromSeconds(1),
            PeerTimeout = TimeSpan.FromSeconds(1 + _random.Next(3)),
        };
        _history = new ControlHistory(simulation, TimeSpan.FromDays(1) - _random.Between(TimeSpan.Zero, 2 * Duration));
        _site = new SwarmSite(simulation, _history);
        _viewers = new SwarmViewers(simulation, _history, _site);
        _isRemote = _random.Chance(0.25);
        string[] rare = [SwarmViewers.Bounded, SwarmViewers.CutOff, SwarmViewers.Refused, SwarmViewers.Spent, SwarmChurn.Retired];
        Array.ForEach(rare, simulation.Sometimes);
    }

    /// <summary>The swarm <c>edges</c>.</summary>
    public static Swarm Edges { get; } = new("edges", Run) { HasMembers = false };

    /// <summary><see cref="Swarm.All"/> and this swarm.</summary>
    public static IReadOnlyList<Swarm> WithOthers { get; } = [.. Swarm.All, Edges];

    /// <summary>As <see cref="Swarm.Find"/>, among <see cref="WithOthers"/>.</summary>
    public static Swarm? Find(string protocol) => WithOthers.FirstOrDefault(swarm => swarm.Protocol == protocol);

    private static SwarmRun Run(long seed, SwarmOptions options, FaultPlan? plan, SimulationOptions trace)
    {
        using var simulation = new TestKit.Simulation(seed, new SimGroupOptions().Apply(trace));
        simulation.World.FailsOnDivergence = true;
        return new NetworkSwarm(simulation).Run(options, plan);
    }

    private SwarmRun Run(SwarmOptions options, FaultPlan? plan)
    {
        using var edges = new SimEdges(_simulation, _settings, _site.AnswerAsync)
        {
            Started = host => host.Process.Begin(() => host.Edge is null ? OperateAsync(host) : ViewAsync(host)),
            Deaf = _isRemote ? Remote : null,
            CanConnect = _site.Routes.CanConnect,
        };
        var members = _random.Chance(_settings.IsOpen ? 0.5 : 0.75) ? 1 : 3;
        edges.Start(members, _history.Watched);
        _churn = _settings.IsOpen ? new SwarmChurn(_simulation, edges, _simulation.RandomFor("churn")) : null;
        _churn?.Plan(_settings.Edges.Count, members, Duration);
        plan ??= options.Change(DrawPlan(_simulation.RandomFor("plan")));
        SimulationFailedException? failure = null;
        try
        {
            _simulation.RunUntil(() => _history.Last > 0, Duration);
            _simulation.Execute(plan);
            foreach (var member in _simulation.Nodes.Where(node => _isRemote && node.Id.Value[0] == 'c'))
                _simulation.Network.SetFaults(member.Id, new(Remote), new LinkFaults { MaxDelay = 0.7 * _settings.PeerTimeout, MinDelay = 0.6 * _settings.PeerTimeout });
            _simulation.RunFor(Duration);
            _simulation.Heal();
            _isCalm = true;
            var hosts = End(edges);
            if (_site.Pool.IsUsed)
                CheckPool(edges[_settings.Edges[0].Name]);
            _site.Photos.Check(edges, hosts, Await);
            if (_site.Routes.IsUsed)
                _site.Routes.Check(edges, hosts, Await, () => _history.Last);
        }
        catch (SimulationFailedException e)
        {
            failure = e;
        }

        return SwarmRun.Of(_simulation, _viewers.Answers, failure, plan);
    }

    private FaultPlan DrawPlan(SeededRandom random) => _isRemote
        ? new FaultPlan { Events = [new FaultEvent(random.Between(0.3 * Duration, 0.7 * Duration), FaultKind.Isolate, [new(Remote)], Duration / 2)] }
        : new FaultMix { Nodes = [.. _simulation.Nodes.Select(node => node.Id)], Duration = Duration, Kinds = Kinds }.Draw(random);

    /// <summary>Without faults, all edges catch up. Then a crowd for a new object causes one request to the origin, or one for each region without a shield.</summary>
    /// <returns>The edges that remain.</returns>
    private List<SimHost> End(SimEdges edges)
    {
        _simulation.RunFor(_settings.PeerTimeout);      // questions from the time of the faults end
        Await("Joins And Decommissions End", () => _churn is null || (!_churn.IsBusy && _churn.Remaining() is not null));
        var hosts = _churn?.Remaining() ?? [.. _settings.Edges.Select(edge => edges[edge.Name])];
        Await("Every Request Ends", () => edges.Hosts.Sum(_viewers.OpenAt) == 0);
        Await("Every Edge Catches Up", () => hosts.TrueForAll(host =>
            host.Edge!.Follower is { HasLease: true, HasControl: true, Sites.Trials.Count: 0 } follower && follower.Confirmed.Revision == _history.Last
            && host.Node.Edges.All.Count == hosts.Count
            && host.Node.Edges.All.All(edge => edge.TakesWork && edge.ClockAhead.Duration() < TimeSpan.FromSeconds(1))));
        var (last, answers) = (_history.Last, _viewers.Answers);
        foreach (var host in hosts.Concat(hosts))
            host.Process.Begin(() => _viewers.GetAsync(host, "/cold"));
        Await("Every Request Ends", () => _viewers.Answers == answers + (2 * hosts.Count));
        var regions = hosts.DistinctBy(host => host.Node.Settings.Region).Count();
        if (_site.IsReliable && _history.Last == last && _site.ColdFetches > (_site.HasShield ? 1 : regions))
            _simulation.Fail("One Fetch", $"the origin got {_site.ColdFetches} requests for one object");
        return hosts;
    }

    private void CheckPool(SimHost host)
    {
        host.Process.Begin(() => _site.Pool.CheckAsync(host));
        Await("Every Request Ends", () => _site.Pool.IsChecked);
    }

    private void Await(string property, Func<bool> holds)
    {
        for (var end = _simulation.Now + (3 * Duration); !holds(); _simulation.RunFor(TimeSpan.FromMilliseconds(250)))
        {
            if (_simulation.Now > end)
                _simulation.Fail(property, $"not within {3 * Duration.TotalSeconds} s without faults");
        }
    }

    private async Task ViewAsync(SimHost host)
    {
        _site.Routes.Add(host);
        while (!_isCalm)
        {
            host.Process.Begin(() => _viewers.GetAsync(host, SwarmViewers.Paths[_random.Next(SwarmViewers.Paths.Length)]));
            if (_site.Routes.IsUsed && _random.Chance(0.3))
                host.Process.Begin(() => _site.Routes.WriteAsync(host));
            await Task.Delay(TimeSpan.FromMilliseconds(1 + _random.Next(400)), host.Process.Time);
        }
    }

    private async Task OperateAsync(SimHost host)
    {
        while (!_isCalm)
        {
            try
            {
                var change = await ChangeAsync(host.Node, host.Node.Control with { Network = host.Node.Settings });
                if (_churn is not null)
                    host.Process.Begin(() => _random.Chance(0.3) ? _churn.ChangeAsync(host) : ConfirmAsync(host.Node, change));
            }
            catch (OperationFailedException e)
            {
                _simulation.Note($"a change failed: {e.Message}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(1 + _random.Next(1_200)), host.Process.Time);
        }
    }

    private async Task ConfirmAsync(NetworkNode node, Change change)
    {
        if ((await node.ConfirmAsync(change)).Missing.Count == 0)
            _history.ConfirmedByAll = Math.Max(_history.ConfirmedByAll, change.Revision);
    }

    private async Task<Change> ChangeAsync(NetworkNode node, ControlClient control) => _history.Last == 0 ? await control.CreateAsync(_site.Settings, "site") : await (_random.Next(16) switch
    {
        0 or 1 => control.AddKeyAsync($"k{++_keys}", "readers", SwarmViewers.PublicKey),
        2 or 3 => control.WithdrawKeyAsync($"k{_keys}"),
        4 => control.SetAsync(SwarmSite.Host, _ => With("headers", _random.Chance(0.5) ? "Accept" : null), _random.Chance(0.5) ? [] : node.FirstEdges()),
        5 => control.SetAsync(SwarmSite.Host, _ => With("certificate", "missing"), node.FirstEdges()),
        6 => control.DeleteAsync((await control.CreateAsync(new() { ["origin"] = "http://other" })).Distribution!.Id),
        _ => control.InvalidateAsync(SwarmSite.Host, [Targets[_random.Next(Targets.Length)]]),
    });

    private System.Text.Json.Nodes.JsonObject With(string key, string? value) => SettingsDocument.Change(_site.Settings, new() { [key] = value }, path: null);
}
