using Actors.Membership;
using Akka.Event;

namespace Actors.Replication.PrimaryBackup;

/// <summary>How a primary changes the view: it leaves out a silent member, takes a machine in, promotes a learner, and hands over its own role.</summary>
internal sealed partial class PrimaryBackupReplica
{
    private MemberId _successor;            // the member that the primary hands over to
    private TimeSpan _handOverUntil;

    /// <summary>
    /// Proposes a view without one member that is silent or too slow. The commit of that view kicks the member, not this clock. Another change of the view may be under way,
    /// because it may be waiting for this very member. The new view then needs a majority of each view in force.
    /// </summary>
    private void KickIfSlow()
    {
        ObserveLag();
        DropSecondFolder();
        if (_environment.Root is not null)
            PursueChanges();        // see AwaitsFirstAnswers
        if (!MayShrink())
            return;
        foreach (var follower in _followers.All)
        {
            if (!_views.Newest.IsMember(follower.Id) || WhyKick(follower) is not { } why)
                continue;
            _logger.Warning("[{0}] {1} {2}; proposing a view without it", _settings.Id, follower.Id, why);
            _meter.Kick();
            ChangeView(_views.Newest.Without(follower.Id));
            return;
        }
    }

    private string? WhyKick(Progress follower)
    {
        if (follower.Id == _space.Overflowing)
            return "has no disk space left";
        if (HasStopped(follower))
            return "has stopped";
        var kickAfter = ForDiskOf(follower, _settings.KickAfter);
        var limit = follower.Suspected ? _settings.ElectionTimeout : kickAfter;
        var silent = SilenceSince(follower.HeardAt) >= limit || (follower.OwesSince < Now && Now - follower.OwesSince >= kickAfter);
        return silent ? $"has not answered for {limit.TotalMilliseconds} ms (kick-after)" : follower.Lag.Excess(Now, GroupSync);
    }

    private void ObserveLag()
    {
        var held = _views.ReachedByQuorum(DurableAt);
        foreach (var follower in _followers.All)
        {
            if (_views.Newest.IsMember(follower.Id) && !_views.Newest.Trailing.Contains(follower.Id))
                follower.Lag.Observe(follower.Match, held, _pending.BytesBetween(follower.Match, held), Now);
            else
                follower.Lag.Restart(Now);
        }
    }

    // Under the majority rule a dead member delays no commit, so it stays in the view. The directory is an exception, because no group is repaired without it: it shrinks from five members to
    // three, so that it survives one more failure. A group of two cannot shrink, because its majority is both members.
    private bool MayShrink() => _views.Newest.Members.Count > (_settings.Commit is CommitRule.All ? Math.Max(2, _settings.MinInView) : _settings.Id == GroupSettings.Directory ? 3 : int.MaxValue);

    /// <summary>Names the silent member that <c>min-in-view</c> keeps in the view. Null when writes wait for no such member.</summary>
    private string? WhyWritesWait()
    {
        if (IsLeader && Vacancy is { IsNone: false } lost)
            return $"writes wait until a learner has caught up, because {lost.Node} has lost its disk";
        if (_role is not ReplicaRole.Primary || _settings.Commit is not CommitRule.All || _commit == _log.Last.Index || _views.Newest.Members.Count > _settings.MinInView)
            return null;
        var silent = _views.Newest.Members.FirstOrDefault(member => !IsOwn(member) && !HeardWithin(member, _settings.KickAfter));
        return silent.IsNone ? null
            : $"writes wait for {silent.Node}, because min-in-view is {_settings.MinInView}: start it; "
                + "if it has lost its data, its empty disk takes the place";
    }

    /// <summary>Appends a view entry. The view is in force from now on, and joint with the views before it until it is committed.</summary>
    /// <param name="trailing">By default, the members that trail now.</param>
    private void ChangeView(View view, IEnumerable<MemberId>? trailing = null)
    {
        view = WithTrailing(view, trailing ?? _views.Newest.Trailing);
        var record = new ViewRecord(view, _settings.Commit, GroupLimits.Of(_settings)) { Losses = _losses };
        var entry = _log.Append(Epoch, _logTime.Now, new EntryDraft(EntryKind.View, default, 0, 0, default, record.Encode()));
        _views.Append(entry.Index, view);
        foreach (var id in view.Members.Concat(view.Learners))
            AddFollower(id);
        LogElection($"view {entry.Position}: {view}");
        ReportStanding();
        PumpSoon();
    }

    private void OnJoin(Join m)
    {
        NoteSubstitute(m);

        // Most members of a lossy group may have lost their memory. Nothing is committed until they are taken in again as learners, so a join does not wait for a commit.
        if (m.Cluster != _environment.Cluster || (!_settings.IsLossy && !MayChangeMembers && !MaySubstitute(m)))
            return;
        if (!_views.Newest.Nodes.Contains(m.Node))
        {
            if (!_views.IsPending)
                Send(m.Node, new NotMember(_settings.Id, Epoch, Id, default, CommittedView));
            return;
        }

        if (!_views.Newest.Of(m.Node, m.Incarnation).IsNone)
            return;
        ChangeView(_views.Newest.WithLearner(new MemberId(m.Node, m.Incarnation, new LogPosition(Epoch, _log.Last.Index + 1))));
    }

    // The entries that the learner still lacks fit the window, so commits may wait for it from now on.
    protected override void PromoteIfCaughtUp(Progress learner)
    {
        if (FillVacancy(learner))
            return;
        if (StaysOut(learner))
            return;
        if (!_views.Newest.Learners.Contains(learner.Id) || !_views.MembersSettled || learner.Id.Joined.Index > _commit)
            return;
        if (learner.KeepsUp(_commit, _settings, Now, GroupSync))
            ChangeView(_views.Newest.WithPromoted(learner.Id));
    }

    // No replica has an earlier member id of this node any more. Messages to that id would come back to this replica.
    private void AddFollower(MemberId id)
    {
        if (id.Node != Id.Node && _followers.Find(id) is null)
            _followers.Put(NewFollower(id));
    }

    /// <summary>True when the committed view leaves out this primary. It led only to commit that view, and now hands over.</summary>
    private bool IsLeftOut => !_views.Everyone.Contains(Id);

    private void OnHandOverRequest(HandOverRequest m)
    {
        var refusal = _views.Newest.Trailing.Any(member => member.Node == m.Target)
            ? $"the disk of {m.Target} is slow: choose another member of group '{_settings.Id}'"
            : HandOver(m.Target);
        Reply(m.ReplyTo, new OperatorReply(_settings.Id, m.Number, refusal));
    }

    private string HandOver(NodeId target)
    {
        if (target == _environment.Node)
            return "";
        var candidates = _followers.All.Where(p => _views.Newest.IsMember(p.Id) && HeardWithin(p.Id, _settings.ElectionTimeout));
        var successor = candidates.Where(p => target.IsNone || p.Id.Node == target).MaxBy(p => p.Match);
        if (successor is null)
            return target.IsNone ? "no other member is alive" : $"{target} is not a live member of group '{_settings.Id}'";
        _successor = successor.Id;
        _handOverUntil = Now + ForDisks(_settings.ElectionTimeout);
        if (successor.Match == _log.Last.Index)
            AskToTakeOver(_successor);
        return "";
    }
}
