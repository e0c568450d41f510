using System.Globalization;
using Actors.GroupDirectory;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>The last part of a run that has converged: an operator accepts a loss although members are alive, or the directory loses its latest views.</summary>
/// <remarks>
/// When all nodes are connected again, they must be one group, and have everything that was answered on the accepted side. Nothing else can be checked in a group that has had
/// two histories for a while. So this part comes after all other checks.
/// </remarks>
internal sealed class SwarmLosses
{
    private const string WentOnBesideTheLiving = "a group went on alone, and the others were alive";
    private const string WentOnInTwoWays = "operators accepted two losses, and chose";
    private const string PutAside = "committed entries of those that were given up were put aside";
    private const string Remembered = "the directory took a later view from the members";

    private readonly Simulation _simulation;
    private readonly SimGroup _group;
    private readonly SeededRandom _random;
    private readonly SwarmClient _client;
    private int _writes;

    public SwarmLosses(Simulation simulation, SimGroup group)
    {
        (_simulation, _group, _random) = (simulation, group, simulation.RandomFor("accepted loss"));
        _client = new SwarmClient(simulation, group, "A Group Gets Over An Accepted Loss");
        if (group.Settings.IsLossy)
            return;
        foreach (var name in IsDirected ? (string[])[Remembered] : [WentOnBesideTheLiving, WentOnInTwoWays, PutAside])
            simulation.Sometimes(name);
    }

    private bool IsDirected => _group.Settings.Authority is ViewAuthority.Directory;

    /// <summary>Runs this part, in some of the runs. Returns true in these.</summary>
    public bool Play()
    {
        if (_group.Settings.IsLossy || _group.Nodes.Count < 3 || !_random.Chance(IsDirected ? 0.5 : 0.4))
            return false;
        _simulation.Heal();
        _client.Until(_client.IsWhole);
        if (_random.Chance(0.5))
            _simulation.Network.Faults = new LinkFaults { Loss = 0.1 * _random.NextDouble(), Duplicate = 0.1 * _random.NextDouble() };
        if (IsDirected)
            ForgetViews();
        else
            GiveUpTheLiving();
        _simulation.Heal();
        _client.Until(_client.IsWhole);
        _client.RequireKept(() => _group.Nodes[_random.Next(_group.Nodes.Count)], "What The Accepted Side Answered Stays");
        RequireOneState();
        return true;
    }

    // The view may still change after all nodes are members, and the new state reaches some disks before others.
    private void RequireOneState()
    {
        for (var tries = 1; ; tries++)
        {
            _client.Until(_client.IsWhole);
            _simulation.RunFor(_group.Settings.StateFlushInterval * 2 + TimeSpan.FromSeconds(1));
            if (_group.StatesDiffer(_group.Nodes) is not { } difference)
                return;
            if (tries == GroupSwarm.MaxTries)
                _simulation.Fail("Convergence", difference);
        }
    }

    // ---- An operator accepts a loss although members are alive ----

    private void GiveUpTheLiving()
    {
        _group.OnHistoriesPart();
        var nodes = _group.Nodes.ToArray();
        _random.Shuffle(nodes);
        var (left, others) = (nodes[0], nodes[1..]);
        var faults = new List<NetworkFault>();
        switch (_random.Next(3))
        {
            case 0: WhileTheyHang(left, others, faults); break;
            case 1: BesideThem(left, others, faults); break;
            default: InTwoWays(left, others[0], faults); break;
        }

        _simulation.RunFor(3 * _random.NextDouble() * _group.Settings.ElectionTimeout);
        if (_random.Chance(0.3))
            Restart(nodes[_random.Next(nodes.Length)]);
        foreach (var fault in faults)
        {
            _simulation.RunFor(_random.NextDouble() * _group.Settings.ElectionTimeout);
            fault.End();
        }

        _client.Until(_client.IsWhole);
        if (_group.Nodes.Any(node => _client.Own(node)?.HasAny(ReplicaCondition.EntriesAside) == true))
            _simulation.Reached(PutAside);
    }

    /// <summary>The other nodes are paused, and continue later. Sometimes they get the earlier messages of the remaining node only after they have elected a primary.</summary>
    private void WhileTheyHang(NodeId left, NodeId[] others, List<NetworkFault> faults)
    {
        foreach (var other in others)
            _simulation.Node(other).Pause(TimeSpan.FromHours(1));
        _client.Until(() => _client.Own(left) is { Role: ReplicaRole.Candidate });
        if (_random.Chance(0.7))
            faults.AddRange(others.Select(other => _simulation.Network.Clog(left, other)));
        _simulation.RunFor(TimeSpan.FromSeconds(2 * _random.NextDouble()));
        AcceptLoss(left);
        Write(left);
        foreach (var other in others)
            _simulation.Node(other).Resume();
        _simulation.Reached(WentOnBesideTheLiving);
    }

    /// <summary>The other nodes continue without the remaining node, and it continues without them.</summary>
    private void BesideThem(NodeId left, NodeId[] others, List<NetworkFault> faults)
    {
        faults.Add(_simulation.Network.Isolate(left));
        _client.Until(() => _client.Own(left) is { Role: ReplicaRole.Candidate });
        WriteInVain(others[0]);
        AcceptLoss(left);
        Write(left);
        WriteInVain(others[0]);
        _simulation.Reached(WentOnBesideTheLiving);
    }

    /// <summary>Two nodes are isolated at the same moment, and the group continues from each of them.</summary>
    private void InTwoWays(NodeId left, NodeId rival, List<NetworkFault> faults)
    {
        faults.AddRange([_simulation.Network.Isolate(left), _simulation.Network.Isolate(rival)]);
        _client.Until(() => _client.Own(left) is { Role: ReplicaRole.Candidate } && _client.Own(rival) is { Role: ReplicaRole.Candidate });
        AcceptLoss(left);
        AcceptLoss(rival);
        _ = _client.TryWrite(left, "one way", "1", TimeSpan.FromSeconds(1));
        WriteInVain(rival);
        faults.ForEach(fault => fault.End());
        _client.Until(() => _client.Own(left) is { Role: ReplicaRole.Sealed } && _client.Own(rival) is { Role: ReplicaRole.Sealed });
        if (_random.Chance(0.3))
            Restart(left);
        _simulation.RunFor(TimeSpan.FromSeconds(5) + 4 * _group.Settings.KickAfter);
        foreach (var node in _group.Nodes)
        {
            if (_client.TryWrite(node, "nobody serves", "1", TimeSpan.FromSeconds(1)))
                _simulation.Fail("Nobody Serves Before An Operator Chose", $"{node} answered a write");
        }

        AcceptLoss(left);
        Write(left);
        _simulation.Reached(WentOnInTwoWays);
    }

    // ---- The directory ----

    /// <summary>One node of the directory misses a change of the view, and then is the only one that is left.</summary>
    private void ForgetViews()
    {
        var directory = _group.DirectoryNodes.ToArray();
        _random.Shuffle(directory);
        var (left, lost) = (directory[0], directory[1..]);
        var cut = _simulation.Network.Isolate(left);
        _simulation.RunFor(TimeSpan.FromSeconds(2));
        var epoch = _group.Epoch;
        var nodes = _group.Nodes.ToArray();
        _random.Shuffle(nodes);
        var gone = nodes[..(1 + _random.Next(nodes.Length - Math.Max(2, _group.Settings.MinInView)))];
        for (var i = 0; i < gone.Length; i++)
        {

            // the view may have left out the others just now
            _client.Until(() => _client.Own(nodes[^1]) is { } own && nodes[i..].All(own.Members.Contains));

            _simulation.Node(gone[i]).Crash();
            Write(nodes[^1]);
        }

        foreach (var node in lost)
        {
            _simulation.Node(node).Crash();
            _simulation.Node(node).Disk.Wipe();
        }

        cut.End();
        if (_random.Chance(0.5))
            gone.ToList().ForEach(node => _simulation.Node(node).Restart());
        _simulation.RunFor(TimeSpan.FromSeconds(1 + _random.NextDouble()));
        AcceptLossOfDirectory(left);
        if (_random.Chance(0.3))
            Restart(nodes[^1]);
        foreach (var node in gone.Where(node => !_simulation.Node(node).IsUp))
            _simulation.Node(node).Restart();
        _simulation.RunFor(TimeSpan.FromSeconds(15 * _random.NextDouble()));
        Write(nodes[^1]);
        if (_group.Epoch.Value > epoch.Value + Recollection.EpochsSkipped)
            _simulation.Reached(Remembered);
    }

    private void AcceptLossOfDirectory(NodeId node)
    {
        var keys = new GroupKeys(GroupSettings.Directory);
        UntilAccepted(node, GroupSettings.Directory, () => new LogOnDisk(_simulation.Node(node), keys).Last.Position);
    }

    // ---- What operators and clients do ----

    private void AcceptLoss(NodeId node)
        => UntilAccepted(
            node, _group.Settings.Id, () => _client.Own(node) is { } own ? new LogPosition(own.LastEpoch, own.LastIndex) : default);

    // The replica refuses while it hears another member, or when its log has grown in the meantime.
    private void UntilAccepted(NodeId node, GroupId group, Func<LogPosition> last)
    {
        var accepted = false;
        _client.Until(() =>
        {
            string? refusal = null;
            var order = new AcceptLoss(last(), r => refusal = r);
            _simulation.Node(node).Actor(ReplicationNode.Name).Tell(new ForReplica(group, order), ActorRefs.NoSender);
            _simulation.RunFor(SwarmClient.Moment);
            return accepted |= refusal is "";
        });
    }

    private void Restart(NodeId node)
    {
        _simulation.Node(node).Crash();
        _simulation.RunFor(SwarmClient.Moment * _random.NextDouble());
        _simulation.Node(node).Restart();
    }

    /// <summary>Writes on the accepted side. The values must stay.</summary>
    private void Write(NodeId at)
    {
        for (var i = 1 + _random.Next(5); i > 0; i--)
        {
            var (key, value) = NextWrite();
            _client.Write(at, key, value);
        }
    }

    /// <summary>Writes to the same keys on the side that is given up. Every write ends before the two sides connect.</summary>
    private void WriteInVain(NodeId at)
    {
        for (var i = 1 + _random.Next(5); i > 0; i--)
        {
            var (key, value) = NextWrite();
            _ = _client.TryWrite(at, key, value, TimeSpan.FromSeconds(1));
        }
    }

    private (string Key, string Value) NextWrite() => ($"kept {_random.Next(3)}", (++_writes).ToString(CultureInfo.InvariantCulture));
}
