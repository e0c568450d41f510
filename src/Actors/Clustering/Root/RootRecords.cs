using Actors.Membership;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>The state of the root itself. After its beginning and after each accepted loss, it asks all nodes what they hold.</summary>
/// <param name="Census">The number of the latest such census. After a loss, it is the first sequence number of the new history.</param>
/// <param name="Kept">The last sequence number before that loss. The root has lost the rows between the two numbers.</param>
/// <param name="IsSettled">True when every node has answered. Until then, no group begins and no copy is deleted.</param>
internal sealed record ClusterRecord(long Census, long Kept, bool IsSettled)
{
    public const string Key = "cluster";

    public static ClusterRecord First { get; } = new(1, 0, false);

    public static ClusterRecord Read(ref ByteReader r) => new(r.Int64(), r.Int64(), r.Bool());

    public bool HasLost(RootRow row) => row.Sequence > Kept && row.Sequence < Census;

    public RootRow ToRow() => new(Key, RootFields.Encode(w =>
    {
        w.Int64(Census);
        w.Int64(Kept);
        w.Bool(IsSettled);
    }));
}

/// <summary>What a node says about itself.</summary>
/// <param name="Incarnation">Zero for a node that has never been heard.</param>
/// <param name="Start">See <see cref="Storage.NodeStart"/>.</param>
internal sealed record NodeCard(NodeId Name, Incarnation Incarnation = default, long Start = 0, string Address = "")
{
    /// <summary><c>REGION</c>, <c>REGION/ZONE</c>, or empty.</summary>
    public string Zone { get; init; } = "";

    public IReadOnlyList<string> Tags { get; init; } = [];

    /// <summary>An edge of the delivery network gets no copies from the root.</summary>
    public bool IsEdge { get; init; }

    /// <summary>The addresses of an edge, which only the delivery network reads. Empty when the node serves no viewers.</summary>
    public string EdgeAddresses { get; init; } = "";

    /// <summary>True with <c>actors.restore-from</c>.</summary>
    public bool Restores { get; init; }

    /// <summary>The keyspaces that the node knows, and whether its settings let it hold their shards.</summary>
    public IReadOnlyList<(string Name, bool MayHold)> Keyspaces { get; init; } = [];

    /// <summary>The nodes of one such zone may fail together. A node without a zone is one of its own.</summary>
    public string FailureZone => Zone.Length > 0 ? Zone : Name.Value;

    public static NodeCard Read(ref ByteReader r) => new(r.Node(), new Incarnation(r.UInt128()), r.Int64(), r.Text())
    {
        Zone = r.Text(),
        Tags = r.Texts(),
        IsEdge = r.Bool(),
        Keyspaces = r.List((ref each) => (each.Text(), each.Bool())),
        Restores = r.Remaining > 0 && r.Bool(),
        EdgeAddresses = r.Remaining > 0 ? r.Text() : "",
    };

    /// <summary>True for the same start of the same folder.</summary>
    public bool IsSameRun(NodeCard other) => Incarnation == other.Incarnation && Start == other.Start;

    /// <summary>Compares the parts that may change within a start.</summary>
    public bool HasSameServices(NodeCard other) => Keyspaces.SequenceEqual(other.Keyspaces) && EdgeAddresses == other.EdgeAddresses;

    public NodeCard WithoutDetails() => new(Name, Incarnation, Start, Address);

    public void Write(ByteWriter w)
    {
        w.Text(Name.Value);
        w.UInt128(Incarnation.Value);
        w.Int64(Start);
        w.Text(Address);
        w.Text(Zone);
        w.List(Tags, w.Text);
        w.Bool(IsEdge);
        w.List(Keyspaces, keyspace =>
        {
            w.Text(keyspace.Name);
            w.Bool(keyspace.MayHold);
        });
        if (Restores || EdgeAddresses.Length > 0)
            w.Bool(Restores);
        if (EdgeAddresses.Length > 0)
            w.Text(EdgeAddresses);
    }
}

/// <summary>The record of a node.</summary>
internal sealed record NodeRecord(NodeCard Card, NodeState State)
{
    public const string Prefix = "node/";

    /// <summary>True when an operator has said that the machine is gone.</summary>
    public bool IsDead { get; init; }

    /// <summary>The last census that the node has answered.</summary>
    public long Told { get; init; }

    /// <summary>
    /// The latest data folders that another one has replaced under this name. The present one is among them if it came back.
    /// </summary>
    public IReadOnlyList<Incarnation> Former { get; init; } = [];

    public NodeId Name => Card.Name;

    public bool IsLeaving => State is NodeState.Draining or NodeState.Removed;

    /// <summary>True for a node that is decommissioned or declared dead.</summary>
    public bool IsGone => IsDead || State is NodeState.Removed;

    /// <summary>The key of the row that keeps a decommissioned folder out, even when its name is used again.</summary>
    public static string TombstoneOf(Incarnation folder) => $"removed/{folder}";

    public static NodeRecord Read(ref ByteReader r) => new(RootFields.Decode(r.Block(), NodeCard.Read), r.Word<NodeState>())
    {
        IsDead = r.Bool(),
        Told = r.Int64(),
        Former = r.List((ref each) => new Incarnation(each.UInt128())),
    };

    public RootRow ToRow() => new(Prefix + Name, RootFields.Encode(w =>
    {
        w.Part(Card, card => card.Write(w));
        w.Byte((byte)State);
        w.Bool(IsDead);
        w.Int64(Told);
        w.List(Former, folder => w.UInt128(folder.Value));
    }));
}

/// <summary>How a group stands with the root.</summary>
internal enum GroupOrigin : byte
{
    /// <summary>The root has no first entry: the group is lossy, or an operator lets it begin again.</summary>
    None,

    /// <summary>The root has written the first entry.</summary>
    Begun,

    /// <summary>A node held the group when the root asked.</summary>
    Adopted,

    /// <summary>No node holds the group, and a node that was declared dead may have held it.</summary>
    Lost,

    /// <summary>Nodes hold different first entries. The group serves nothing until an operator has chosen one.</summary>
    Disputed,
}

/// <summary>The record of a group: how it began, and where it is.</summary>
internal sealed record PlaceRecord(GroupId Group, GroupOrigin Origin, LogEntry? First = null)
{
    public const string Prefix = "group/";

    /// <summary>The random numbers of the first members. Only a folder that has stored one of them serves from the first view.</summary>
    public IReadOnlyList<long> Tickets { get; init; } = [];

    /// <summary>The nodes that belong to the group, as its leader in <see cref="Epoch"/> has reported them.</summary>
    public IReadOnlyList<NodeId> Nodes { get; init; } = [.. First?.FirstView().Nodes.Order() ?? Enumerable.Empty<NodeId>()];

    /// <summary>Zero for an adopted group until a leader has reported.</summary>
    public Epoch Epoch { get; init; }

    /// <summary>The nodes that have left the group since the root knows it.</summary>
    public IReadOnlyList<NodeId> Left { get; init; } = [];

    /// <summary>The epoch of the last accepted loss; zero for none.</summary>
    public Epoch LostAt { get; init; }

    public Placing Placing { get; init; }

    /// <summary>
    /// The wanted copies. For <see cref="Placing.Members"/> and system groups, the number of nodes before a decommission.
    /// </summary>
    public int Copies { get; init; }

    /// <summary>For a disputed group: the node with the history that an operator has chosen.</summary>
    public NodeId Chosen { get; init; }

    /// <summary>A decommission leaves the group no fewer nodes. Without a number of copies, a group may shrink to three.</summary>
    public int LeastCopies => Placing is Placing.Copies or Placing.Shard ? Copies : Math.Min(3, Copies);

    public static PlaceRecord Read(ref ByteReader r) =>
        new(Fields.ReadGroup(ref r), r.Word<GroupOrigin>(), r.Bool() ? r.FirstEntry() : null)
        {
            Tickets = r.List((ref each) => each.Int64()),
            Nodes = r.Nodes(),
            Epoch = new Epoch(r.Int64()),
            Left = r.Nodes(),
            LostAt = new Epoch(r.Int64()),
            Placing = r.Word<Placing>(),
            Copies = r.Int32(),
            Chosen = Fields.ReadNode(ref r),
        };

    public RootRow ToRow() => new(Prefix + Group, RootFields.Encode(w =>
    {
        w.Text(Group.Value);
        w.Byte((byte)Origin);
        w.Bool(First is not null);
        if (First is { } first)
            w.Block(first.Frame.Span);
        w.List(Tickets, w.Int64);
        w.Nodes(Nodes);
        w.Int64(Epoch.Value);
        w.Nodes(Left);
        w.Int64(LostAt.Value);
        w.Byte((byte)Placing);
        w.Int32(Copies);
        w.Text(Chosen.Value);
    }));
}
