using System.Collections.Immutable;
using Actors.Membership;

namespace Actors.Clustering;

/// <summary>The rows of the root up to a sequence number. Every node stores such a copy. An immutable value.</summary>
internal sealed record RootCopy
{
    public static RootCopy Empty { get; } = new();

    /// <summary>0 until the root has committed its first rows.</summary>
    public long Cursor { get; private init; }

    public ImmutableSortedDictionary<string, RootRow> Rows { get; private init; } =
        ImmutableSortedDictionary.Create<string, RootRow>(StringComparer.Ordinal);

    public ClusterRecord Cluster { get; private init; } = ClusterRecord.First;

    public ImmutableSortedDictionary<NodeId, NodeRecord> Nodes { get; private init; } = ImmutableSortedDictionary<NodeId, NodeRecord>.Empty;

    /// <summary>By the keys of their rows.</summary>
    public ImmutableSortedDictionary<string, Definition> Created { get; private init; } =
        ImmutableSortedDictionary.Create<string, Definition>(StringComparer.Ordinal);

    /// <summary>Without those that are deleted.</summary>
    public ImmutableSortedDictionary<GroupId, PlaceRecord> Groups { get; private init; } =
        ImmutableSortedDictionary<GroupId, PlaceRecord>.Empty;

    /// <summary>The nodes to which the root may give copies.</summary>
    public IEnumerable<NodeCard> Usable =>
        Nodes.Values.Where(node => node is { State: NodeState.Active, Card.IsEdge: false }).Select(node => node.Card);

    public List<NodeId> Draining => [.. Nodes.Values.Where(node => node.State is NodeState.Draining).Select(node => node.Name)];

    /// <summary>The nodes that must still say what they hold.</summary>
    public IEnumerable<NodeId> Awaited => Nodes.Values
        .Where(node => !node.IsGone && node.Told != Cluster.Census).Select(node => node.Name);

    /// <summary>True when a node was declared dead instead of answering the census. Only that node may have known of some group.</summary>
    public bool HasGap => Nodes.Values.Any(node =>
        node.IsDead && node.Told != Cluster.Census && (node.State is NodeState.Draining || VersionOf(node.Name) > Cluster.Census));

    public NodeRecord? Node(NodeId name) => Nodes.TryGetValue(name, out var node) ? node : null;

    /// <summary>The recorded start of the folder of a process; null when the name has another folder, or none.</summary>
    public NodeCard? CardOf(NodeCard process) =>
        Node(process.Name)?.Card is { } card && card.Incarnation == process.Incarnation ? card : null;

    /// <summary>True when the folder of a process is recorded at its address.</summary>
    public bool HasAddress(NodeCard process) => CardOf(process)?.Address == process.Address;

    /// <summary>The present node at a host and port, or none.</summary>
    public NodeId NodeAt(string address) =>
        Nodes.Values.FirstOrDefault(node => !node.IsGone && node.Card.Address == address)?.Name ?? default;

    public PlaceRecord? Group(GroupId id) => Groups.TryGetValue(id, out var group) ? group : null;

    public bool IsLeaving(NodeId node) => Node(node) is { IsLeaving: true };

    public bool IsGone(NodeId node) => Node(node) is { IsGone: true };

    /// <summary>True during the decommission of a group's node. A node that was no member may leave before another one has come.</summary>
    public bool IsReplacing(PlaceRecord group) =>
        group.Nodes.Any(IsLeaving) || group.Left.Any(node => Node(node) is { State: NodeState.Draining });

    public bool IsRemoved(Incarnation folder) => Rows.ContainsKey(NodeRecord.TombstoneOf(folder));

    /// <summary>True when a member's node was declared dead, was decommissioned, or has got another folder.</summary>
    public bool HasGivenUp(MemberId member) =>
        IsRemoved(member.Incarnation) || Node(member.Node)?.Former.Contains(member.Incarnation) is true;

    /// <summary>True while nothing keeps a durable group from beginning.</summary>
    public bool MayBegin(GroupId group) => Group(group) is null or { Origin: GroupOrigin.None } && !IsDeleted(group);

    /// <summary>True while the root has to choose the first nodes of a group. A lossy group gets new ones when all are gone.</summary>
    public bool NeedsNodes(GroupId group, bool isLossy) => MayBegin(group) && !(isLossy && Group(group)?.Nodes.All(IsGone) is false);

    /// <summary>Null for a name that a program declares, also when an earlier generation was deleted.</summary>
    public Definition? DefinitionOf(string name, bool isKeyspace) =>
        LastDefinitionOf(name, isKeyspace) is { } last && BegunSuccessorOf(last) is null ? last : null;

    /// <inheritdoc cref="Replication.IRoot.PresentOf"/>
    public GroupId PresentOf(GroupId name) =>
        LastDefinitionOf(name.Value, isKeyspace: false) is { } last ? BegunSuccessorOf(last) ?? last.Group : name;

    /// <summary>The keyspaces of which a shard has begun.</summary>
    public SortedSet<string> Keyspaces()
    {
        // The root learns the placing of an adopted group only from its leader.
        var named = KeyspacesOfNodes().ToHashSet();
        var shards = Groups.Values.Select(group => (group.Placing, ShardNames.OwnerOf(group.Group).Keyspace))
            .Where(each => each.Placing is Replication.Placing.Shard || named.Contains(each.Keyspace));
        return new(shards.Select(each => each.Keyspace), StringComparer.Ordinal);
    }

    public IEnumerable<string> KeyspacesOfNodes() =>
        Nodes.Values.Where(node => !node.IsGone).SelectMany(node => node.Card.Keyspaces).Select(keyspace => keyspace.Name);

    /// <summary>True when this start is the last one that the root has registered for its node.</summary>
    public bool IsLastStart(NodeCard run) => Node(run.Name)?.Card.IsSameRun(run) is true;

    /// <summary>True when writing the row would change nothing.</summary>
    public bool Has(RootRow row) => Rows.TryGetValue(row.Key, out var known) && known.Value.AsSpan().SequenceEqual(row.Value);

    /// <summary>True for a group, or the shard of a keyspace, that was created after the end of the census.</summary>
    public bool IsCreatedLater(GroupId group) =>
        Cluster.IsSettled
        && Created.Values.Any(created => created.Has(group) && Rows[created.Key].Version > Rows[ClusterRecord.Key].Version);

    /// <inheritdoc cref="Replication.IRoot.IsDeleted"/>
    public bool IsDeleted(GroupId group) => !Created.IsEmpty
        && (LastDefinitionOf(group.Name.Value, isKeyspace: false)?.HasDeleted(group.Generation) is true
            || (ShardNames.OwnerOf(group) is ([_, ..] name, var number) && LastDefinitionOf(name, true)?.HasDeleted(number) is true));

    public long VersionOf(NodeId node) => Rows.TryGetValue(NodeRecord.Prefix + node, out var row) ? row.Version : 0;

    public RootPage PageAfter(long cursor) =>
        RootPage.Of(cursor, Rows.Values.Where(row => row.Sequence > cursor).OrderBy(row => row.Sequence), Cursor);

    /// <summary>This copy with the rows of a page. The same copy when the page has no news, or would leave a gap.</summary>
    /// <exception cref="Wire.MalformedException">A row cannot be read.</exception>
    public RootCopy With(RootPage page) =>
        page.After > Cursor || page.Cursor <= Cursor ? this : page.Rows.Aggregate(this with { Cursor = page.Cursor }, WithNewer);

    private Definition? LastDefinitionOf(string name, bool isKeyspace) => Created.GetValueOrDefault(Definition.KeyOf(name, isKeyspace));

    private GroupId? BegunSuccessorOf(Definition last) => last.Successor is { } next && Groups.ContainsKey(next) ? next : null;

    // After a loss, this copy may have a later version of a row than the root.
    private static RootCopy WithNewer(RootCopy copy, RootRow row)
    {
        if (copy.Rows.TryGetValue(row.Key, out var known) && (known.Version, known.Sequence).CompareTo((row.Version, row.Sequence)) >= 0)
            return copy;
        copy = copy with { Rows = copy.Rows.SetItem(row.Key, row) };
        if (row.Key.StartsWith(NodeRecord.Prefix, StringComparison.Ordinal))
        {
            var node = RootFields.Decode(row.Value, NodeRecord.Read);
            return copy with { Nodes = copy.Nodes.SetItem(node.Name, node) };
        }

        if (row.Key.StartsWith(PlaceRecord.Prefix, StringComparison.Ordinal))
        {
            var group = RootFields.Decode(row.Value, PlaceRecord.Read);
            return copy.IsDeleted(group.Group) ? copy : copy with { Groups = copy.Groups.SetItem(group.Group, group) };
        }

        if (row.Key.StartsWith(Definition.Prefix, StringComparison.Ordinal))
        {
            var created = RootFields.Decode(row.Value, Definition.Read);
            copy = copy with { Created = copy.Created.SetItem(created.Key, created) };
            return created.HasDeleted(1) ? copy with { Groups = copy.Groups.RemoveRange(copy.Groups.Keys.Where(copy.IsDeleted)) } : copy;
        }

        return row.Key == ClusterRecord.Key ? copy with { Cluster = RootFields.Decode(row.Value, ClusterRecord.Read) } : copy;
    }
}
