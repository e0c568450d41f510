using Actors.Membership;
using Actors.Wire;

namespace Actors.Broadcast;

/// <summary>The members of a group, each with the incarnation that counts. Each view follows from the one before it, as a register holds it.</summary>
/// <param name="Number">1 for the first view. Each change adds 1.</param>
/// <param name="Members">The incarnations that count, sorted by name. There is one for each node.</param>
/// <param name="Whole">The number of members in the last whole view.</param>
/// <param name="Gone">How many members were removed since the last whole view.</param>
/// <param name="IsFounding">True when these members had no messages before. Such a view is whole from its start.</param>
/// <remarks>
/// A view is whole when each member has all messages that any member had when the view began. A message that was delivered because enough members had it reaches the next whole
/// view, unless too many of these members are removed first. So a node may join only while the view is whole. Members may be removed one after the other only while the removed
/// ones are so few that the group would survive if all of them had crashed.
/// </remarks>
internal sealed record GroupView(long Number, IReadOnlyList<ParticipantId> Members, int Whole, int Gone, bool IsFounding)
{
    /// <summary>A view that follows from none: the first view, or a new one after all incarnations of the last view have ended.</summary>
    public static GroupView Found(long number, IEnumerable<ParticipantId> members, bool haveNothing = true)
    {
        ParticipantId[] founders = [.. members.Order()];
        return new GroupView(number, founders, founders.Length, 0, haveNothing);
    }

    public static readonly StoredRefusal AlreadyMember = new("{0} is a member already");

    /// <summary>Total order: the last place that any founder had when the group was founded again.</summary>
    public LogPosition After { get; init; }

    /// <summary>While members are replaced or missing: the size to which the group returns. Otherwise 0. Greetings leave it out.</summary>
    internal int Goal { get; init; }

    internal IReadOnlyList<NodeId> Nodes => [.. Members.Select(member => member.Node)];

    /// <summary>True when an incarnation of the node is a member.</summary>
    public bool Has(NodeId node) => Members.Any(member => member.Node == node);

    /// <summary>The next view, with <paramref name="life"/> as a member. It replaces an earlier incarnation of its node.</summary>
    /// <param name="life">The incarnation that joins.</param>
    /// <param name="isWhole">True when this view is whole.</param>
    /// <param name="spec">What the group promises.</param>
    /// <param name="refusal">Why there is no next view. Empty when there is one.</param>
    public GroupView? With(ParticipantId life, bool isWhole, BroadcastSpec spec, out string refusal)
    {
        refusal = Members.Contains(life) ? AlreadyMember.With(life.Node.Value).Text
            : !Has(life.Node) && Members.Count >= BroadcastSettings.MaxMembers ? $"a group has at most {Members.Count} members: remove one"
            : !isWhole ? "the members are still exchanging messages after the last change: try again, or remove a member that is down"
            : "";
        return refusal.Length > 0 ? null : Next(MembersWith([life]), Has(life.Node) ? 1 : 0, isWhole, spec, out refusal);
    }

    /// <summary>The next view, with <paramref name="lives"/> and without <paramref name="dead"/>. This view need not be whole.</summary>
    /// <remarks>
    /// That is for a view that cannot become whole, because a member is lost. It is safe, because new members only make majorities larger,
    /// and removals still count against the last whole view. Any number of ended incarnations may go: waiting brings no message back.
    /// </remarks>
    public GroupView? Mended(
        IReadOnlyList<ParticipantId> lives, IReadOnlyList<NodeId> dead, bool isWhole, BroadcastSpec spec, out string refusal)
    {
        var next = Next([.. MembersWith(lives).Where(life => !dead.Contains(life.Node))], 0, isWhole, spec, out refusal);
        return next is null ? null : next with { Gone = Math.Min(next.Gone + Members.Except(next.Members).Count(), next.Whole - 1) };
    }

    /// <summary>True when no delivered message is lost if so many more members leave. A majority of two is both, so one may go.</summary>
    public bool Survives(int leave, bool isWhole, BroadcastSpec spec)
    {
        var (whole, gone) = Counted(leave, isWhole);
        return leave == 0 || (spec.NeedsMajority && whole > 2 ? 2 * gone : gone) < whole;
    }

    /// <summary>The next view, without <paramref name="node"/>.</summary>
    /// <inheritdoc cref="With"/>
    public GroupView? Without(NodeId node, bool isWhole, BroadcastSpec spec, out string refusal)
    {
        refusal = !Has(node) ? $"{node} is not a member: {string.Join(", ", Members.Select(member => member.Node))} are"
            : Members.Count == 1 ? $"{node} is the last member"
            : "";
        return refusal.Length > 0 ? null : Next([.. Members.Where(member => member.Node != node)], 1, isWhole, spec, out refusal);
    }

    private ParticipantId[] MembersWith(IReadOnlyList<ParticipantId> lives) => [.. lives.UnionBy(Members, life => life.Node)];

    private (int Whole, int Gone) Counted(int leave, bool isWhole) => isWhole ? (Members.Count, leave) : (Whole, Gone + leave);

    private GroupView? Next(ParticipantId[] members, int leave, bool isWhole, BroadcastSpec spec, out string refusal)
    {
        var (whole, gone) = Counted(leave, isWhole);
        refusal = !Survives(leave, isWhole, spec)
            ? $"{gone} of {whole} members would be gone before the others have fetched their messages: try again when the last change is complete"
            : "";
        if (refusal.Length > 0)
            return null;
        try
        {
            if (Goal != 1)      // a group of one has two members while it moves
                spec.RequireMembers(members.Length);
        }
        catch (ArgumentException e)
        {
            refusal = e.Message;
            return null;
        }

        return new GroupView(Number + 1, [.. members.Order()], whole, gone, IsFounding: false);
    }
}
