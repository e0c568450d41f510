using System.Collections.Concurrent;
using System.Collections.Immutable;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>What this node knows of its cluster. Every thread reads it. The <see cref="Greeter"/> and the replicas change it.</summary>
internal sealed class LocalRoot : IRoot
{
    private readonly ClusterSettings _settings;
    private readonly Lock _founding = new();
    private ImmutableSortedDictionary<GroupId, ReplicaNote> _replicas = ImmutableSortedDictionary<GroupId, ReplicaNote>.Empty;
    private bool _hasAgreed;
    private volatile bool _isClosed;

    public LocalRoot(ClusterSettings settings, NodeCard card, RootStore store)
    {
        (_settings, Card) = (settings, card);
        Identity = store.Get(RootStore.Identity, ClusterIdentity.Read);
        Held = new(store.FirstEntries());
        Tickets = new(store.All(RootStore.Tickets, (ref r) => KeyValuePair.Create(Fields.ReadGroup(ref r), r.Int64())));
        var cursor = store.Get(RootStore.Cursor, (ref r) => r.Int64());
        Follow(RootCopy.Empty.With(new RootPage(0, cursor, true, store.All(RootStore.Rows, RootRow.Read))));
        IsReleased = Identity is null && !Held.IsEmpty;
    }

    /// <summary>Called when a replica has news that the root may need.</summary>
    public Action ReplicaChanged { get; set; } = () => { };

    public NodeCard Card { get; set; }

    /// <inheritdoc cref="NodeDisk.Damage"/>
    public DamageRecord? Damage { get; init; }

    /// <summary>Null until the data folder has stored it.</summary>
    public ClusterIdentity? Identity { get; set; }

    public RootCopy Copy { get; private set; } = RootCopy.Empty;

    public IReadOnlyList<NodeId> Nodes { get; private set; } = [];

    /// <summary>True when this node or another one has data from before the root.</summary>
    public bool IsReleased { get; set; }

    /// <summary>True while the leader of the root has been heard lately, and had no later rows.</summary>
    public bool IsCurrent { get; set; }

    /// <summary>What the node or the root waits for, in one line; usually empty.</summary>
    public string Condition { get; set; } = "";

    /// <summary>The <see cref="Condition"/> for a caller that has to wait. It is never empty.</summary>
    public string WhyWaits => Condition is [_, ..] why ? why : "the cluster is starting";

    /// <summary>The reason why this process must not be a node of the cluster; usually null.</summary>
    public string? Refusal { get; set; }

    /// <summary>The first entries that the store had at the start or before the root, and those of groups founded without it.</summary>
    public ConcurrentDictionary<GroupId, LogEntry> Held { get; }

    /// <summary>See <see cref="Offer.Ticket"/>.</summary>
    public ConcurrentDictionary<GroupId, long> Tickets { get; }

    /// <summary>
    /// The groups that a replica wants to found without the root. True when all initial nodes have said that they lack it.
    /// </summary>
    public ConcurrentDictionary<GroupId, bool> Absent { get; } = [];

    /// <summary>The last word of each replica.</summary>
    public ImmutableSortedDictionary<GroupId, ReplicaNote> Replicas => _replicas;

    public bool LeadsRoot => Refusal is null && _replicas.TryGetValue(ReservedGroups.Root, out var root) && root.Leads;

    /// <summary>True when the root has recorded this start. The copy then has all rows from before it.</summary>
    public bool IsRegistered => Copy.IsLastStart(Card);

    /// <summary>True until <c>actors.restore-from</c> is done, and while the root has not said whether that setting counts.</summary>
    public bool MayAwaitRestore => Copy is var copy && RestoreRecord.In(copy, RestoreRecord.First) is { } restore
        ? restore.Phase is not RestorePhase.Done
        : Card.Restores && !IsReleased && copy.Cluster == ClusterRecord.First;

    /// <summary>True when this node has the id of its cluster, or has heard a node that has it.</summary>
    public bool KnowsOfCluster => Identity is not null || Refusal is not null || Volatile.Read(ref _hasAgreed);

    public bool BeginsGroups => Identity is not null || (_settings.IsOpen && !IsReleased);

    /// <summary>Takes a later copy. Returns true when <see cref="Nodes"/> has changed.</summary>
    public bool Follow(RootCopy copy)
    {
        _isClosed = RestoreRecord.In(copy, RestoreRecord.First) is { Phase: RestorePhase.Filling };
        Copy = copy;

        // Without seeds, a node that was taken from the list counts only while a group has it.
        var recorded = copy.Nodes.Keys.Where(node => !IsRemoved(node))
            .Where(
                node => _settings.IsOpen || _settings.Listed.Contains(node) || copy.Groups.Values.Any(group => group.Nodes.Contains(node)));
        var named = _settings.Listed.Concat(copy.Cursor == 0 ? Identity?.Founders ?? _settings.InitialNodes : []);
        List<NodeId> nodes = [.. recorded.Union(named.Where(node => !IsRemoved(node))).Union([Card.Name]).Order()];
        var isNews = !nodes.SequenceEqual(Nodes);
        Nodes = isNews ? nodes : Nodes;
        return isNews;
    }

    /// <summary>From now on, no replica founds a group by itself. So the root hears of every group that one has founded.</summary>
    public void EndFounding()
    {
        lock (_founding)
            _hasAgreed = true;
    }

    public bool MayFound(GroupSettings group, LogEntry? first)
    {
        lock (_founding)
        {
            if (_hasAgreed || BeginsGroups || !(group.IsNew || Absent.GetOrAdd(group.Id, false)) || !IsReleased)
                return false;
            if (first is { } entry)
                Held[group.Id] = entry;
            return true;
        }
    }

    public IReadOnlyList<NodeId>? HoldersOf(GroupId group) =>
        Copy.Group(group) is { Nodes: [_, ..] nodes } ? nodes : group == ReservedGroups.Root ? Identity?.First.FirstView().Nodes : null;

    public bool IsRemoved(NodeId node) => Copy.Node(node) is { State: NodeState.Removed };

    public IReadOnlyList<NodeId>? FoundersOf(GroupSettings group)
    {
        var (copy, hasCopies) = (Copy, group.Placing is Placing.Copies);
        if (!group.IsLossy || !BeginsGroups || !(hasCopies || group.InitialMembers.Any(copy.IsGone)))
            return null;
        return [.. (copy.Group(group.Id)?.Nodes ?? (hasCopies ? [] : group.InitialMembers)).Where(node => !copy.IsGone(node))];
    }

    // A placer may have chosen the node before its decommission began.
    public string? WhyNotJoin(NodeId node) => Copy.IsLeaving(node) ? $"{node} leaves the cluster: choose another node" : null;

    public string? WhyClosed(GroupId group) => _isClosed && ReservedGroups.HasUserData(group) ? RestoreRecord.Awaited : null;

    public bool IsDeleted(GroupId group) => Copy.IsDeleted(group);

    public GroupId PresentOf(GroupId name) => Copy.PresentOf(name);

    public void Forget(GroupId group)
    {
        Held.TryRemove(group, out _);
        ImmutableInterlocked.Update(ref _replicas, replicas => replicas.Remove(group));
    }

    public LogEntry? FirstEntryOf(GroupId group)
    {
        var hasTicket = Tickets.TryGetValue(group, out var ticket);
        var first = group == ReservedGroups.Root ? (hasTicket ? Identity?.First : null) : Copy.Group(group) switch
        {
            { Origin: GroupOrigin.Begun } begun when hasTicket && begun.Tickets.Contains(ticket) => begun.First,
            { Origin: GroupOrigin.Adopted } adopted => adopted.First,
            _ => null,
        };
        return first?.FirstView().Of(Card.Name, Card.Incarnation) is { IsNone: false } && HoldersOf(group)!.Contains(Card.Name)
            ? first
            : null;
    }

    public bool VouchesForFounders(GroupId group) =>
        Copy.Group(group) is { Origin: GroupOrigin.Begun } && Copy.Group(GroupSettings.Directory) is { LostAt.Value: 0 };

    public string? WhyLacking(GroupId group)
    {
        var copy = Copy;
        if (copy.Group(group) is not { } record)
        {
            var isNew = copy.Cluster.IsSettled && IsCurrent && ReservedGroups.HasUserData(group);
            return isNew ? $"group {group.Name} has not begun: it waits for enough nodes with a release that has it" : null;
        }

        var lacking = RetiredGroup.In(copy).Find(each => each.Has(group))?.Nodes.Intersect(record.Nodes).ToList() ?? [];
        var hasEnoughOthers = record.Nodes.Count - lacking.Count >= Quorum.Majority(record.Nodes.Count);
        return lacking.Count == 0 || hasEnoughOthers
            ? null
            : $"group {group.Name} waits for nodes with a release that has it: the program of {string.Join(", ", lacking)} lacks it";
    }

    public string? WhyBarred(GroupId group) => Refusal ?? Damage?.WhyOutOfService(group) ?? Copy.Group(group) switch
    {
        { Origin: GroupOrigin.Disputed } when Held.TryGetValue(group, out var own) =>
            $"the group has begun twice, here at {DateTimeOffset.FromUnixTimeMilliseconds(own.Timestamp):u}: "
            + $"choose one history with 'actors accept-loss --group {group} --from NODE'",
        { Origin: GroupOrigin.Adopted } adopted when Held.TryGetValue(group, out var own) && own.Hash != adopted.First?.Hash =>
            "this copy is of another history than the group: set it aside with 'actors repair'",
        _ => null,
    };

    /// <summary>True when the root has replaced or removed a member's folder, and has no loss of the group after an epoch.</summary>
    /// <remarks>That stays true when the old folder comes back, because the group may have continued without it.</remarks>
    public bool IsReplaced(GroupId group, MemberId member, Epoch lostAt) =>
        Copy is { Cluster.IsSettled: true } copy && IsCurrent && copy.Group(group) is { } record && record.LostAt <= lostAt
        && IsRegistered && copy.HasGivenUp(member);

    public void Note(ReplicaNote note)
    {
        var led = _replicas.TryGetValue(note.Settings.Id, out var before) && before.Leads;
        ImmutableInterlocked.Update(ref _replicas, replicas => replicas.SetItem(note.Settings.Id, note));
        if (note.Leads || led)
            ReplicaChanged();
    }

    /// <summary>Notes that a replica is out of service, which it cannot say itself.</summary>
    public void NoteFailed(GroupId group)
    {
        if (_replicas.TryGetValue(group, out var note))
            Note(note with { Role = ReplicaRole.OutOfService });
    }
}
