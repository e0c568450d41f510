using Actors.Broadcast;
using Actors.Membership;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>A broadcast group with agreed views, or of all nodes of a cluster. Create it before the first node.</summary>
/// <remarks>It must outlive its members. <see cref="BroadcastSwarm"/> checks the properties of its deliveries.</remarks>
internal sealed class ClusterBroadcast
{
    public const string Moved = "a broadcast group moved";

    private readonly SimCluster _cluster;
    private readonly BroadcastSettings _settings;
    private readonly HashSet<(NodeId Node, MessageId Message)> _delivered = [];

    public ClusterBroadcast(SimCluster cluster, SeededRandom random)
    {
        _cluster = cluster;
        _settings = new()
        {
            Id = new("news"),
            Members = [.. cluster.Settings.InitialNodes.Take(3 + random.Next(3))],
            MayJoin = [],
            Spec = new(random.Chance(0.5) ? Reliability.Reliable : Reliability.UniformReliable),
            MinRetransmit = TimeSpan.FromMilliseconds(200),     // its ticks would be most of the work of a run
        };
        if (random.Chance(0.5))
        {
            var spec = random.Chance(0.3) ? new BroadcastSpec(Reliability.UniformReliable, Ordering.Total) : _settings.Spec;
            _settings = (_settings with { AllNodes = true, Members = cluster.Settings.InitialNodes, Spec = spec }).Validated();
        }

        cluster.Settings = cluster.Settings with { Broadcast = _settings };
        cluster.Started += (member, _) =>
        {
            if (member.Settings.IsStranger)
                return;
            Listen(member.Node.StartBroadcast([_settings]), member.Name, after: 0);
            var group = GroupAt(member);
            member.Node.Jobs.Repeat("broadcast", TimeSpan.FromSeconds(5), _ => group.TryBroadcastAsync(new byte[1]));
        };
    }

    /// <summary>Null when the group has its size and one whole view, each member counts, and all deliver a new message of each.</summary>
    public string? Flaw()
    {
        if (_settings.AllNodes)
            return FlawOfAllNodes();
        var views = _cluster.Running.ToList().ConvertAll(member => (At: member, View: _cluster.Await(GroupAt(member).MembersAsync())));
        var view = views.MaxBy(each => each.View.Number).View;
        List<NodeId> nodes = [.. view.Members.Select(member => member.Node)];
        var members = views.FindAll(each => nodes.Contains(each.At.Name) && each.View.Number == view.Number && each.View.IsWhole);
        var size = Math.Min(_settings.Members.Count, views.Count);
        if (nodes.Count != size || members.Count != size)
            return $"the broadcast group lacks a whole view of {size}: {string.Join("; ", views.Select(each => Text(each.At, each.View)))}";

        var sent = Task.WhenAll(members.Select(each => GroupAt(each.At).TryBroadcastAsync(new byte[1])));
        _cluster.Simulation.RunFor(TimeSpan.FromSeconds(0.5));
        if (!sent.IsCompleted)
            return $"a broadcast waits in view {view.Number}";
        if (nodes.Except(_settings.Members).Any())
            _cluster.Simulation.Reached(Moved);
        return sent.Result.SelectMany(each => view.Members.Contains(each.Id.Origin)
            ? nodes.Where(node => !_delivered.Contains((node, each.Id))).Select(node => $"{node} lacks {each.Id}")
            : [$"{each.Id.Origin} does not count in view {view.Number}: {each.Result}"]).FirstOrDefault();

        static string Text(SimMember at, BroadcastView known) =>
            $"{at} has the {(known.IsWhole ? "whole " : "")}view {known.Number} [{string.Join(' ', known.Members)}]";
    }

    private string? FlawOfAllNodes()
    {
        var running = _cluster.Running.ToList();
        var sent = Task.WhenAll(running.Select(member => GroupAt(member).TryBroadcastAsync(new byte[1])));
        _cluster.Simulation.RunFor(TimeSpan.FromSeconds(1));
        if (!sent.IsCompleted)
            return "a broadcast to all nodes waits";
        var lacking = from message in sent.Result
                      from member in running
                      where !_delivered.Contains((member.Name, message.Id))
                      select $"{member} lacks {message.Id}, which is {message.Result}";
        return lacking.FirstOrDefault();
    }

    // A restart of the participant ends its listeners. An application then listens again.
    private void Listen(IActorRef broadcast, NodeId node, long after)
    {
        var listen = new Listen(after, message => Note(node, message.Id), (kept, _) => Listen(broadcast, node, kept));
        broadcast.Tell(new ForParticipant(_settings.Id, listen), ActorRefs.NoSender);
    }

    private bool Note(NodeId node, MessageId message)
    {
        _delivered.Add((node, message));
        return true;
    }

    private IBroadcastGroup GroupAt(SimMember member) => member.Node.Broadcast!.Group(_settings.Id);
}
