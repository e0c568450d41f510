using Actors.Membership;
using Akka.Event;

namespace Actors.Replication.PrimaryBackup;

/// <summary>A member has lost its disk, and the view cannot shrink. A learner takes its place, and no answered write is lost.</summary>
/// <remarks>
/// The majority of a view of two is both members. So when one of them is replaced, the other one has been in each quorum of that view,
/// and may be its quorum from then on: any two quorums still share a member. All other rules hold as always. Each other view in force
/// needs its own quorum, a vote waits for the leases, and a closed log elects nobody. A commit needs a real majority of the newest view,
/// so no entry is committed on one disk.
/// </remarks>
internal sealed partial class PrimaryBackupReplica
{
    private TimeSpan _substituteUntil;      // a node that has asked to join asks again before this time

    /// <summary>The replaced member without which the newest view commits nothing; none when there is no such member.</summary>
    private MemberId Vacancy =>
        !_views.IsEmpty && (_views.Newest.Members.Count == 2 || (_settings.Commit is CommitRule.All && !MayShrink()))
            ? _views.Newest.Members.FirstOrDefault(member => member != Id && !Answers(member) && IsReplaced(member))
            : default;

    private bool HasSubstitute => Now < _substituteUntil || _views.Newest.Learners.Any(Answers);

    private Epoch LastLoss => _history.Known is [.., var loss] ? loss.At.Epoch : Epoch.Zero;

    private bool Answers(MemberId member) => member == Id || HeardWithin(member, _settings.ElectionTimeout);

    private bool IsReplaced(MemberId member) =>
        _environment.IsReplaced is { } isReplaced && !_settings.IsLossy && !_history.IsReturning
        && isReplaced(_settings.Id, member, LastLoss);

    /// <summary>The members of <paramref name="view"/> of which a quorum needs a majority.</summary>
    private IReadOnlyList<MemberId> Electors(View view)
    {
        // A primary that finds no second member would serve nothing, and would keep an operator from accepting the loss.
        if (view.Members is not [var one, var other] || (ReferenceEquals(view, _views.Newest) && !HasSubstitute))
            return view.Members;
        return Outlives(one, other) ? [one] : Outlives(other, one) ? [other] : view.Members;
    }

    // When both are replaced, one of them may have continued without the other before.
    private bool Outlives(MemberId kept, MemberId lost) => IsReplaced(lost) && !IsReplaced(kept);

    // A folder that still votes in a view in force must keep its id, because the commit may need its answers.
    private bool MaySubstitute(Join m) =>
        m.Cluster == _environment.Cluster && !IsClosed && !Vacancy.IsNone
        && _views.Newest.Nodes.Contains(m.Node) && !_views.IsVoter(m.Node, m.Incarnation);

    private void NoteSubstitute(Join m)
    {
        if (MaySubstitute(m))
            _substituteUntil = Now + 4 * ElectionTimeout;
    }

    // The candidate may be a member only by a view that a crash took from this log. It would never ask to join.
    private void OfferVacancy(MemberId candidate)
    {
        var join = new Join(_settings.Id, _environment.Cluster, candidate.Node, candidate.Incarnation);
        if (MaySubstitute(join))
            DispatchByRole(join);
    }

    /// <summary>Gives the place of a replaced member to a learner. That waits for no commit, because none can come before it.</summary>
    private bool FillVacancy(Progress learner)
    {
        if (!_views.Newest.Learners.Contains(learner.Id) || IsClosed || Vacancy is not { IsNone: false } lost)
            return false;
        var next = _views.Newest.Without(lost).WithPromoted(learner.Id);
        if (learner.Match >= Math.Max(_commit, learner.Id.Joined.Index) && next.Members.Count == _views.Newest.Members.Count)
        {
            _logger.Warning("[{0}] {1} has lost its disk; {2} takes its place", _settings.Id, lost, learner.Id);
            ChangeView(next);
            _firstIndex = _views.NewestIndex;       // reads wait for the commit of this view too
        }

        return true;
    }
}
