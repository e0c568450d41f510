using Actors.Membership;

namespace Actors.Replication;

/// <summary>The views in a replica's log: the last one that is known to be committed, and those appended after it.</summary>
/// <remarks>
/// A view takes effect when it is appended, and is joint until it is committed. While it is not known to be committed, elections and commits need a
/// majority of the last committed view and a majority of every later view. Under <see cref="CommitRule.All"/> a commit also needs
/// every member of the newest view that does not trail. So two neighbouring views never decide independently.
/// </remarks>
internal sealed class Views
{
    private readonly List<(long Index, View View)> _views = [];

    /// <summary>The members of a view of which a quorum needs a majority. Commits and reads count all members of the newest view.</summary>
    public Func<View, IReadOnlyList<MemberId>> Electors { get; init; } = view => view.Members;

    /// <summary>True before the first view entry. There are no members to ask then.</summary>
    public bool IsEmpty => _views.Count == 0;

    /// <summary>The last view known to be committed.</summary>
    public View Committed => _views[0].View;

    /// <summary>The index of <see cref="Committed"/>; 0 while that is the first view and not known to be committed.</summary>
    public long CommittedIndex { get; private set; }

    /// <summary>The view in force, which is the last one appended.</summary>
    public View Newest => _views[^1].View;

    /// <summary>The index of <see cref="Newest"/>.</summary>
    public long NewestIndex => _views[^1].Index;

    /// <summary>True while <see cref="Newest"/> is not known to be committed.</summary>
    public bool IsPending => CommittedIndex != NewestIndex;

    /// <summary>True when no change of the voting members is under way. Only then may the next change begin.</summary>
    public bool MembersSettled => _views.TrueForAll(v => v.View.Members.SequenceEqual(Committed.Members));

    /// <summary>Every member and learner of all views in force, once each.</summary>
    public IEnumerable<MemberId> Everyone => _views.SelectMany(v => v.View.Members.Concat(v.View.Learners)).Distinct();

    /// <summary>The members that may lack answered writes. One that is waited for again has them when that view is committed.</summary>
    public IEnumerable<MemberId> Trailing => _views.SelectMany(v => v.View.Trailing).Distinct().Where(id => Newest.IsMember(id));

    /// <summary>Starts from a view known to be committed.</summary>
    public void Recover(long index, View view)
    {
        _views.Clear();
        _views.Add((index, view));
        CommittedIndex = index;
    }

    /// <summary>A view entry was appended at <paramref name="index"/>.</summary>
    public void Append(long index, View view)
    {
        InvariantViolation.Require(IsEmpty || index > NewestIndex, $"view {index} appended after view {(IsEmpty ? 0 : NewestIndex)}");
        _views.Add((index, view));
    }

    /// <summary>The entries from <paramref name="index"/> on were removed.</summary>
    public void Truncate(long index)
    {
        InvariantViolation.Require(index > CommittedIndex, $"committed view {CommittedIndex} removed");
        _views.RemoveAll(v => v.Index >= index);
    }

    /// <summary>Everything up to <paramref name="index"/> is committed.</summary>
    public void Commit(long index)
    {
        var last = _views.FindLastIndex(v => v.Index <= index);
        if (last < 0)
            return;
        _views.RemoveRange(0, last);
        CommittedIndex = _views[0].Index;
    }

    /// <summary>True when <paramref name="id"/> votes in a view in force. That is the newest view, or an earlier one that is still joint with it.</summary>
    public bool IsVoter(MemberId id) => _views.Exists(v => v.View.IsMember(id));

    /// <summary>True when a member on <paramref name="node"/> votes in a view in force, under any member id.</summary>
    public bool IsSeat(NodeId node) => _views.Exists(v => v.View.Members.Any(m => m.Node == node));

    /// <summary>True when a data folder votes in a view in force, under any member id.</summary>
    public bool IsVoter(NodeId node, Incarnation folder) => _views.Exists(v => v.View.Members.Any(m => m.Node == node && m.Incarnation == folder));

    /// <summary>True when the members for which <paramref name="agrees"/> holds are a quorum. They may then elect a primary, or confirm that an epoch still holds.</summary>
    public bool IsQuorum(Func<MemberId, bool> agrees)
    {
        foreach (var (_, view) in _views)
        {
            var electors = Electors(view);
            if (electors.Count(agrees) < Quorum.Majority(electors.Count))
                return false;
        }

        return !IsEmpty;
    }

    /// <summary>The highest value that a quorum has reached. <paramref name="reached"/> gives the value of each member.</summary>
    public long ReachedByQuorum(Func<MemberId, long> reached)
    {
        var result = long.MaxValue;
        Span<long> buffer = stackalloc long[ViewRecord.MaxMembers];
        foreach (var (_, view) in _views)
        {
            var members = ReferenceEquals(view, Newest) ? view.Members : Electors(view);
            var values = buffer[..members.Count];
            for (var i = 0; i < members.Count; i++)
                values[i] = reached(members[i]);
            result = Math.Min(result, Quorum.ReachedByMajority(values));
        }

        return result;
    }

    /// <summary>The highest index that is committed. <paramref name="durable"/> gives the highest index that each member holds durably.</summary>
    public long Committable(CommitRule rule, Func<MemberId, long> durable)
    {
        var index = ReachedByQuorum(durable);
        if (rule == CommitRule.All)
        {
            foreach (var member in Newest.Members)
            {
                if (!Committed.Trailing.Contains(member) || !Newest.Trailing.Contains(member))
                    index = Math.Min(index, durable(member));
            }
        }

        return index;
    }

    /// <summary>
    /// True when <paramref name="id"/> can never come back. Either a view removed it that is known to be committed at or below <paramref name="committed"/>, or it was only in a view
    /// that was abandoned in favour of such a view.
    /// </summary>
    public bool IsRemoved(MemberId id, LogPosition committed) => CommittedIndex > 0 && id.Joined <= committed && !_views.Any(v => v.View.Includes(id));
}
