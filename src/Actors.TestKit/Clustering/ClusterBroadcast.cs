using Actors.Broadcast;
using Actors.Membership;
using Akka.Actor;

namespace Actors.TestKit;

/// <summary>A broadcast group with agreed views on the nodes of a cluster. Create it before the first node.</summary>
/// <remarks>It must outlive its members. <see cref="BroadcastSwarm"/> checks the properties of its deliveries.</remarks>
internal sealed class ClusterBroadcast
{
    public const string Moved = "a broadcast group moved";

    private readonly SimCluster _cluster;
    private readonly BroadcastSettings _settings;
    private readonly HashSet<(NodeId Node, MessageId Message)> _delivered = [];

    public ClusterBroadcast(SimCluster cluster)
    {
        _cluster = cluster;
        _settings = new() { Id = new("news"), Members = [.. cluster.Settings.InitialNodes.Take(3)], MayJoin = [] };
        cluster.Settings = cluster.Settings with { HasAgreedViews = true };
        cluster.Started += (member, _) =>
        {
            if (member.Settings.IsStranger)
                return;
            var listen = new Listen(0, message => Note(member.Name, message.Id), (_, _) => { });
            member.Node.StartBroadcast([_settings]).Tell(new ForParticipant(_settings.Id, listen), ActorRefs.NoSender);
        };
    }

    /// <summary>Null when the group is whole, and all its members deliver a new message.</summary>
    public string? Flaw()
    {
        var views = _cluster.Running.ToList().ConvertAll(member => (member, View: _cluster.Await(GroupAt(member).MembersAsync())));
        var (sender, view) = views.MaxBy(each => (each.View.Number, each.View.Members.Any(id => id.Node == each.member.Name)));
        List<NodeId> nodes = [.. view.Members.Select(member => member.Node)];
        if (!view.IsWhole)
            return $"the broadcast group is not whole at {sender}: {string.Join(", ", view.Members)}";
        var (result, id) = _cluster.Await(GroupAt(sender).BroadcastAsync(new byte[1]));
        _cluster.Simulation.RunFor(TimeSpan.FromSeconds(0.5));
        if (nodes.Except(_settings.Members).Any())
            _cluster.Simulation.Reached(Moved);
        return nodes.Where(node => !_delivered.Contains((node, id))).Select(node => $"{node} lacks {id}: {result}").FirstOrDefault();
    }

    private bool Note(NodeId node, MessageId message)
    {
        _delivered.Add((node, message));
        return true;
    }

    private IBroadcastGroup GroupAt(SimMember member) => member.Node.Broadcast!.Group(_settings.Id);
}
