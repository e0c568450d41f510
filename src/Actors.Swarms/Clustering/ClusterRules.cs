using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>
/// Checks the rules of <c>src/Actors/Clustering/README.md</c> in the steps that could break them. Create it before the first node.
/// </summary>
/// <remarks>All groups must have at least three copies. <see cref="ClusterSwarm"/> checks that requests need no root.</remarks>
internal sealed class ClusterRules
{
    public const string CopyDeleted = "a moved copy was deleted";
    public const string StrangerMet = "a node greeted one of another cluster";

    private const string Silence = "Silence Is Not Emptiness";
    private const string NoClones = "Clones Stay Out";

    private readonly SimCluster _cluster;
    private readonly Dictionary<Life, (SimMember Member, ClusterNode Node)> _runs = [];
    private readonly Dictionary<GroupId, byte[]> _firstEntries = [];
    private readonly Dictionary<GroupId, Holders> _holders = [];
    private readonly HashSet<NodeId> _upgraded = [];
    private readonly HashSet<(NodeId Node, long Census)> _asked = [];
    private RootCopy _root = RootCopy.Empty;

    public ClusterRules(SimCluster cluster)
    {
        _cluster = cluster;
        cluster.Started += OnStart;
        cluster.Simulation.WatchStandings(OnStanding);
        cluster.Simulation.Network.Arrived += OnArrival;
        World.OnSent += OnSent;
        World.OnTold += OnTold;
    }

    /// <summary>The nodes whose decommission an operator has ordered.</summary>
    public HashSet<NodeId> Ordered { get; } = [];

    /// <summary>The machines of clones whose originals run.</summary>
    public HashSet<NodeId> Clones { get; } = [];

    private World World => _cluster.Simulation.World;

    private SimMember? Acting =>
        World.RunningLife is { } life && _runs.TryGetValue(life, out var run) && !run.Member.Settings.IsStranger ? run.Member : null;

    private void OnStart(SimMember member, SimNodeContext context)
    {
        _runs[context.Node.CurrentLife!] = (member, member.Node);
        if (member.Settings.IsStranger || member.Node.Root is not { } root)
            return;
        _upgraded.Add(member.Name);
        root.Greeter.Followed += copy => OnRoot(member, copy);
        root.Local.ReplicaChanged += () =>
        {
            foreach (var note in root.Local.Replicas.Values.Where(note => note.Leads))
                _holders.GetValueOrDefault(note.Settings.Id)?.OnNodes(note.Epoch, note.Nodes);
        };
    }

    private void OnSent(object message)
    {
        if (message is not Replies { Items: [{ Result.Outcome: Outcome.Ok }, ..], Group: var group } || group == Greeting.Group)
            return;
        if (Acting is { } member && new LogOnDisk(member.Machine, new GroupKeys(group)) is { Genesis: { } first } log)
        {
            // Before its first sync, a node answers only stale reads of the empty state. After a crash, it may begin the group again.
            if (!_firstEntries.ContainsKey(group) && log.IsGenesisDurable)
                _firstEntries.Add(group, first);
            World.Require(
                _firstEntries.GetValueOrDefault(group, first).SequenceEqual(first), "One History", $"{member} serves a second {group}");
        }
    }

    private void OnArrival(Life from, Life to, object message)
    {
        if (IdOf(from) is not { } sender || IdOf(to) is not { } receiver)
            return;
        var isOfClone = Clones.Contains(from.Node.Id) && !Clones.Contains(to.Node.Id);
        if (sender == receiver && !isOfClone)
            return;
        var greeting = message switch
        {
            Requests { Items: [var item] } m when m.Group == Greeting.Group => RootFields.Decode(item.Payload, Greeting.Read),
            Replies { Items: [var item] } m when m.Group == Greeting.Group => RootFields.Decode(item.Result.Payload, Greeting.Read),
            _ => null,
        };
        if (isOfClone)
        {
            World.Require(greeting is { Report: null }, NoClones, $"{to.Node.Id} got {message} from {from.Node.Id}");
            return;
        }

        _cluster.Simulation.Reached(StrangerMet);
        World.Require(
            greeting is { Page: null, Report: null }, "Two Clusters Never Mix", $"{to.Node.Id} got {message} from {from.Node.Id}");

        UInt128? IdOf(Life life) => _runs.GetValueOrDefault(life).Node?.Root?.Local.Identity?.Id;
    }

    private void OnRoot(SimMember member, RootCopy copy)
    {
        _asked.Add((member.Name, copy.Cluster.Census));
        foreach (var clone in Clones)
            World.Require(copy.Nodes.Values.All(node => node.Card.Address != clone.Value), NoClones, $"{member} has a row of {clone}");
        if (copy.Cursor <= _root.Cursor)
            return;
        var before = _root;
        _root = copy;
        if (before.Cursor == 0)
            RequireAll(member.Settings.FirstNodes, _upgraded.Contains, "the root has begun");
        if (copy.Cluster.IsSettled && copy.Cluster != before.Cluster)
        {
            var known = before.Nodes.Values.Where(node => node.State is NodeState.Active).Select(node => node.Name);
            RequireAll(known, node => _asked.Contains((node, copy.Cluster.Census)), "the census has ended");
        }

        foreach (var node in copy.Nodes.Values.Where(node => node.IsLeaving && before.Node(node.Name)?.State != node.State))
        {
            World.Require(Ordered.Contains(node.Name), "A Stop Removes No Node", $"{node.Name} is {node.State} without an order");
            foreach (var (group, holders) in _holders.Where(each => node.State is NodeState.Removed && !copy.IsDeleted(each.Key)))
                World.Require(!holders.Needs(node.Name), "Done Means Done", $"{node.Name} is removed, and {group} needs it");
        }
    }

    private void RequireAll(IEnumerable<NodeId> nodes, Func<NodeId, bool> hasAnswered, string what)
    {
        foreach (var node in nodes.Except(Ordered))
            World.Require(hasAnswered(node), Silence, $"{what} without a word of {node}");
    }

    private void OnStanding(Standing standing)
    {
        if (standing.Role is not (ReplicaRole.Primary or ReplicaRole.Head) || Acting?.Node.Root is not { } root)
            return;
        var group = root.Local.PresentOf(standing.Group);
        if (root.Local.Replicas.GetValueOrDefault(group) is not { Leads: true } note)
            return;     // of a deleted generation
        _holders.TryAdd(group, new Holders());
        _holders[group].OnView(standing.Epoch, standing.Members, note.Nodes);
    }

    private void OnTold(Life life, object message)
    {
        if (message is not DeleteCopy order || Acting is not { } member || !_holders.TryGetValue(order.Group, out var holders))
            return;

        // An order for a node that was taken in again is ignored.
        if (member.Local.Replicas.GetValueOrDefault(order.Group)?.Role is not ReplicaRole.Outside)
            return;
        _cluster.Simulation.Reached(CopyDeleted);
        World.Require(!holders.Needs(member.Name), "A Copy Is Deleted Last", $"{member} deletes its copy, and {order.Group} needs it");
    }

    /// <summary>A group needs a member's node until it has had all its copies without that node.</summary>
    private sealed class Holders
    {
        private readonly HashSet<NodeId> _needed = [];
        private (Epoch Epoch, IReadOnlyList<NodeId> Members) _view;

        public bool Needs(NodeId node) => _needed.Contains(node);

        public void OnView(Epoch epoch, IReadOnlyList<NodeId> members, IReadOnlyList<NodeId> nodes)
        {
            if (epoch < _view.Epoch)
                return;
            _view = (epoch, members);
            _needed.UnionWith(members);
            OnNodes(epoch, nodes);
        }

        public void OnNodes(Epoch epoch, IReadOnlyList<NodeId> nodes)
        {
            if (epoch == _view.Epoch && _view.Members.Count(nodes.Contains) >= GroupSettings.DefaultCopies)
                _needed.IntersectWith(nodes);
        }
    }
}
