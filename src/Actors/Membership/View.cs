namespace Actors.Membership;

/// <summary>The members of a group from one log position on.</summary>
/// <param name="Members">The replicas that vote and acknowledge, in the order in which they joined. At least one.</param>
/// <param name="Learners">The replicas that receive the log and count in no quorum.</param>
/// <remarks>An immutable value. Use <see cref="SameAs"/> to compare the members and learners of two views.</remarks>
internal sealed record View(IReadOnlyList<MemberId> Members, IReadOnlyList<MemberId> Learners)
{
    private readonly IReadOnlyList<NodeId>? _nodes;

    /// <summary>
    /// The nodes that belong to the group, even if they are not members at present. Only these nodes can join. By default, the nodes of the members and
    /// learners.
    /// </summary>
    public IReadOnlyList<NodeId> Nodes
    {
        get => _nodes ?? [.. Members.Concat(Learners).Select(id => id.Node).Distinct()];
        init => _nodes = value;
    }

    /// <summary>The members with a slow disk that writes do not wait for. They vote, and count for each majority.</summary>
    internal IReadOnlyList<MemberId> Trailing { get; init; } = [];

    /// <summary>True when <paramref name="id"/> is a member of this view.</summary>
    public bool IsMember(MemberId id) => Members.Contains(id);

    /// <summary>True when <paramref name="id"/> is a member or a learner of this view.</summary>
    public bool Includes(MemberId id) => IsMember(id) || Learners.Contains(id);

    /// <summary>The id that a data folder has in this view, as a member or a learner. None when it has no id.</summary>
    public MemberId Of(NodeId node, Incarnation incarnation)
        => Members.Concat(Learners).FirstOrDefault(id => id.Node == node && id.Incarnation == incarnation);

    /// <summary>This view without <paramref name="id"/>.</summary>
    public View Without(MemberId id) => new([.. Members.Where(m => m != id)], [.. Learners.Where(m => m != id)]) { Nodes = Nodes };

    /// <summary>This view, with a node that belongs to the group and may join.</summary>
    public View WithNode(NodeId node) => this with { Nodes = [.. Nodes.Where(n => n != node), node] };

    /// <summary>This view without the node and all its ids. The node no longer belongs to the group.</summary>
    public View WithoutNode(NodeId node) => new([.. Members.Where(m => m.Node != node)], [.. Learners.Where(m => m.Node != node)]) { Nodes = [.. Nodes.Where(n => n != node)] };

    /// <summary>This view with the new learner <paramref name="id"/>, in place of any other learner on the same node.</summary>
    public View WithLearner(MemberId id) => this with { Learners = [.. Learners.Where(m => m.Node != id.Node), id] };

    /// <summary>This view with the learner <paramref name="id"/> made a member, in place of any other member on the same node. So a machine with a wiped disk replaces its old member.</summary>
    public View WithPromoted(MemberId id) => new([.. Members.Where(m => m.Node != id.Node), id], [.. Learners.Where(m => m != id)]) { Nodes = Nodes };

    /// <summary>True when the members and learners are equal.</summary>
    public bool SameAs(View other) => other is not null && Members.SequenceEqual(other.Members) && Learners.SequenceEqual(other.Learners);

    /// <inheritdoc/>
    public override string ToString() => $"[{string.Join(", ", Members)}]{(Learners.Count == 0 ? "" : $" learning [{string.Join(", ", Learners)}]")}";
}

/// <summary>Arithmetic of majorities.</summary>
internal static class Quorum
{
    /// <summary>The size of a majority of <paramref name="members"/>: more than half. Any two majorities share a member.</summary>
    public static int Majority(int members) => members / 2 + 1;

    /// <summary>The highest value that a majority of <paramref name="values"/> has reached.</summary>
    /// <exception cref="ArgumentException">There are no values.</exception>
    public static long ReachedByMajority(Span<long> values)
    {
        if (values.Length == 0)
            throw new ArgumentException("a majority needs at least one value", nameof(values));
        values.Sort();
        return values[values.Length - Majority(values.Length)];
    }
}
