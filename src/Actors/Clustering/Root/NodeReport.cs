using Actors.Membership;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>What a node has and its copy of the root lacks. The node repeats it until the root has recorded it.</summary>
/// <param name="Replaces">The version of the node's record that it has seen. So a late report registers no earlier start.</param>
internal sealed record NodeReport(long Replaces)
{
    /// <summary>The census that the node has answered completely; otherwise 0.</summary>
    public long Told { get; init; }

    /// <summary>Rows that the root has lost.</summary>
    public IReadOnlyList<RootRow> Recalled { get; init; } = [];

    /// <summary>The first entries of groups in the node's store.</summary>
    public IReadOnlyList<(GroupId Group, LogEntry First)> Held { get; init; } = [];

    public IReadOnlyList<Offer> Offers { get; init; } = [];

    public IReadOnlyList<Lead> Leads { get; init; } = [];

    public static NodeReport Read(ref ByteReader r) => new(r.Int64())
    {
        Told = r.Int64(),
        Recalled = r.List(RootRow.Read),
        Held = r.List((ref each) => (Fields.ReadGroup(ref each), each.FirstEntry())),
        Offers = r.List(Offer.Read),
        Leads = r.List(Lead.Read),
    };

    public void Write(ByteWriter w)
    {
        w.Int64(Replaces);
        w.Int64(Told);
        w.List(Recalled, row => row.Write(w));
        w.List(Held, held =>
        {
            w.Text(held.Group.Value);
            w.Block(held.First.Frame.Span);
        });
        w.List(Offers, offer => offer.Write(w));
        w.List(Leads, lead => lead.Write(w));
    }
}

/// <summary>A node is ready to be a first member of a group. The other fields are from its settings.</summary>
/// <param name="Ticket">A random number that the node has stored.</param>
/// <param name="Members">The nodes that must be the first members. For a shard, others may take their place.</param>
internal sealed record Offer(
    GroupId Group, long Ticket, Placing Placing, int Copies, IReadOnlyList<NodeId> Members, int MinInView, CommitRule Commit,
    GroupLimits Limits)
{
    /// <summary>True when a dead node may have held the group: see <see cref="RootCopy.HasGap"/>.</summary>
    public bool IsInDoubt { get; init; }

    /// <summary>The root only chooses the nodes of such a group. They write the first entry themselves.</summary>
    public bool IsLossy => Commit is CommitRule.One;

    public static Offer Of(GroupSettings group, long ticket)
    {
        IReadOnlyList<NodeId> members = group.Placing switch
        {
            Placing.Members when group.Authority is ViewAuthority.Self => [.. group.InitialMembers.Order()],
            Placing.Members or Placing.Shard => group.InitialMembers,
            _ => [],
        };
        return new Offer(
            group.Id, ticket, group.Placing, group.Copies ?? GroupSettings.DefaultCopies, members, group.MinInView, group.Commit,
            GroupLimits.Of(group));
    }

    public static Offer Read(ref ByteReader r) => new(
        Fields.ReadGroup(ref r), r.Int64(), r.Word<Placing>(), Math.Clamp(r.Int32(), 1, ViewRecord.MaxMembers), Fields.ReadNodes(ref r),
        r.Int32(), r.Word<CommitRule>(), GroupLimits.Read(ref r))
    {
        IsInDoubt = r.Bool(),
    };

    public void Write(ByteWriter w)
    {
        w.Text(Group.Value);
        w.Int64(Ticket);
        w.Byte((byte)Placing);
        w.Int32(Copies);
        w.Nodes(Members);
        w.Int32(MinInView);
        w.Byte((byte)Commit);
        Limits.Write(w);
        w.Bool(IsInDoubt);
    }
}

/// <summary>What the leader of a group knows of it.</summary>
/// <param name="Nodes">In the order of their names.</param>
/// <param name="Copies">0 unless the leader's settings name a number.</param>
internal sealed record Lead(
    GroupId Group, Epoch Epoch, IReadOnlyList<NodeId> Nodes, Epoch LostAt, Placing Placing, int Copies, bool IsLossy)
{
    public static Lead Of(ReplicaNote note) => new(
        note.Settings.Id, note.Epoch, [.. note.Nodes.Order()], note.Settings.IsLossy ? default : note.LostAt, note.Settings.Placing,
        note.Settings.Copies ?? 0, note.Settings.IsLossy);

    public static Lead Read(ref ByteReader r) => new(
        Fields.ReadGroup(ref r), new Epoch(r.Int64()), r.Nodes(), new Epoch(r.Int64()), r.Word<Placing>(), r.Int32(), r.Bool());

    /// <summary>The group's record with this report; null when it has no news. An election alone is no news.</summary>
    public PlaceRecord? NewsFor(RootCopy copy)
    {
        var known = copy.Group(Group) ?? (IsLossy && !copy.IsDeleted(Group) ? new PlaceRecord(Group, GroupOrigin.None) : null);
        if (known is null || (!IsLossy && (LostAt.Value, Epoch.Value).CompareTo((known.LostAt.Value, known.Epoch.Value)) < 0))
            return null;

        // The default of copies counts only when a group begins, so an adopted group keeps its members.
        var placing = Placing is Placing.Copies && Copies == 0 ? known.Placing : Placing;
        var isReplacing = known.Copies > 0 && (Nodes.Any(copy.IsLeaving) || copy.IsReplacing(known));
        var least = placing is Placing.System ? known.LeastCopies : 0;
        var copies = Copies > 0 ? Copies : placing is Placing.Copies || isReplacing ? known.Copies : Math.Max(least, Nodes.Count);
        if (known.Nodes.SequenceEqual(Nodes) && (known.Placing, known.Copies, known.LostAt) == (placing, copies, LostAt))
            return null;
        var left = known.Left.Union(known.Epoch > Epoch.Zero ? known.Nodes : []).Except(Nodes);
        return known with
        {
            Nodes = Nodes,
            Epoch = Epoch,
            Left = [.. left.Where(node => copy.Node(node) is { State: not NodeState.Removed })],
            LostAt = LostAt,
            Placing = placing,
            Copies = copies,
        };
    }

    public void Write(ByteWriter w)
    {
        w.Text(Group.Value);
        w.Int64(Epoch.Value);
        w.Nodes(Nodes);
        w.Int64(LostAt.Value);
        w.Byte((byte)Placing);
        w.Int32(Copies);
        w.Bool(IsLossy);
    }
}
