using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.Swarms;

/// <summary>The last part of a run with views from the directory: members are left out while writes are under way, and come back.</summary>
/// <remarks>
/// Random faults seldom lead to the hard cases of joining. A member keeps entries of its earlier membership only if nobody writes until it
/// returns, and a promise is usually durable long before the directory answers. So here the group is often idle and its disks are slow.
/// </remarks>
internal sealed class SwarmRejoins(Simulation simulation, SimGroup group)
{
    private const int Rounds = 3;
    private const string Property = "Members That Were Left Out Return";

    private readonly SeededRandom _random = simulation.RandomFor("rejoins");
    private readonly SwarmClient _client = new(simulation, group, Property);
    private long _reads = 1_000_000_000;        // above the numbers of other clients
    private int _writes;

    private TimeSpan KickAfter => group.Settings.KickAfter;

    private string Filler => new('x', (int)Math.Min(group.Settings.LogLimitBytes / 8, 2_500));

    public void Play()
    {
        if (group.Settings.Authority is not ViewAuthority.Directory || group.Nodes.Count < 2)
            return;
        simulation.WatchStandings(ReadAtOnce);
        simulation.OnMoment = TellOldNews;
        for (var round = 0; round < Rounds; round++)
            LeaveOutSome();
        simulation.Heal();
        _client.Until(_client.IsWhole);
        _client.RequireKept(() => group.Nodes[0], "Answers Survive");
    }

    private void LeaveOutSome()
    {
        simulation.Heal();
        _client.Until(_client.IsWhole);
        var members = _client.Own(group.Nodes[0])?.Members ?? [];
        if (members.Count < 2)
            return;     // a late hint has changed the view just now
        var head = members[0];
        _client.Write(head, NextKey(), "kept");     // so that the client has a session
        Disturb();

        // The writes reach only the members on the head's side. The other side is left out, or that side is.
        var others = members.Skip(1).ToList();
        var far = group.Settings.Protocol is Protocol.Chain ? others[_random.Next(others.Count)..]
            : [.. others.Where(_ => _random.Chance(0.5)).DefaultIfEmpty(others[0])];
        var gone = _random.Chance(0.6) ? (_random.Chance(0.5) ? [head] : members.Except(far).ToList()) : far;
        var cut = simulation.Network.Partition(far);
        for (var i = 1 + _random.Next(3); i > 0; i--)
            _ = _client.TryWrite(head, NextKey(), "in vain", TimeSpan.FromMilliseconds(20));
        cut.End();
        cut = simulation.Network.Partition(gone);
        simulation.RunFor(KickAfter * (2 + _random.NextDouble()));
        if (_random.Chance(0.4))
            WriteMeanwhile(members.Except(gone).First());
        cut.End();

        var (until, isBusy) = (simulation.Now + KickAfter + TimeSpan.FromSeconds(1 + gone.Count), _random.Chance(0.3));
        while (isBusy && simulation.Now < until)
        {
            _ = _client.TryWrite(members[_random.Next(members.Count)], "busy", Filler, TimeSpan.FromMilliseconds(20));
            simulation.RunFor(TimeSpan.FromMilliseconds(_random.Next(40)));
        }

        simulation.RunFor(until > simulation.Now ? until - simulation.Now : TimeSpan.Zero);
    }

    /// <summary>Writes so much that a short log is cut. Those that return then need the state.</summary>
    private void WriteMeanwhile(NodeId at)
    {
        var writes = 0;
        while (writes < 12 && _client.TryWrite(at, "meanwhile", Filler, KickAfter))
            writes++;
    }

    /// <summary>Makes the group's disks slower than the directory's, repeats messages late, and crashes replicas as they join.</summary>
    private void Disturb()
    {
        var delay = TimeSpan.FromMilliseconds(1 + _random.Next(10));
        simulation.Execute(new FaultPlan
        {
            Link = new LinkFaults { MaxDelay = delay, Duplicate = 0.1, SlowDelay = 4 * KickAfter },
            Events = [.. SwarmScenarios.CrashedJoiners(_random, Soon), .. _random.Chance(0.3) ? DeafJoiner() : []],
        });
        foreach (var node in group.Nodes)
            simulation.Node(node).Disk.Faults = new DiskFaults { MaxSync = KickAfter * (0.02 + 0.25 * _random.NextDouble()) };
    }

    private TimeSpan Soon() => _random.Between(TimeSpan.Zero, 4 * KickAfter);

    /// <summary>
    /// A member joins a view, and hears nothing more until the others have left it out. So it does not know that the view was active.
    /// </summary>
    private IEnumerable<FaultEvent> DeafJoiner()
    {
        var (at, lasts, upon) = (Soon(), KickAfter * (2 + 2 * _random.NextDouble()), new FaultMoment(GroupMoment.Join, TimeSpan.Zero));
        return group.Nodes.Concat(group.DirectoryNodes)
            .Select(other => new FaultEvent(at, FaultKind.CutOneWay, [other, default], lasts) { Upon = upon });
    }

    /// <summary>A replica has promised an epoch. Now it gets a late message with an earlier view.</summary>
    private void TellOldNews(string moment, NodeId node)
    {
        if (moment is GroupMoment.Promise && group.Views!.ActiveBefore(group.Epoch) is { } record)
            simulation.After(TimeSpan.Zero, () => _client.Deliver(node, new ViewChanged(group.Settings.Id, record.Epoch, default, record)));
    }

    /// <summary>Reads at a replica as it begins to serve, before it has committed the entries of the view before.</summary>
    private void ReadAtOnce(Standing standing)
    {
        if (standing.Group != group.Settings.Id
            || standing.Role is not (ReplicaRole.Head or ReplicaRole.Middle or ReplicaRole.Tail or ReplicaRole.Primary))
            return;
        var query = KeyValueCodec.WriteQuery(new KeyValueQuery { Op = KeyValueOp.Get, Key = "k0"u8 });
        for (var delay = 0; delay < 100; delay = 2 * delay + 3)
        {
            simulation.After(TimeSpan.FromMilliseconds(delay), () =>
            {
                Request[] read = [new(RequestKind.Read, ++_reads, default, query)];
                _client.Deliver(standing.Node, new Requests(standing.Group, $"{SwarmScenarios.Observer}/nobody", _reads, default, 1, read));
            });
        }
    }

    private string NextKey() => $"rejoin {++_writes}";
}
