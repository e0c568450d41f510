using Actors.Membership;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication.Directed;

/// <summary>A replica's requests to the view authority: to found the group, to be taken in, to report that it has joined, and to go on without a silent member.</summary>
internal abstract partial class DirectedReplica
{
    protected readonly HashSet<NodeId> _suspected = [];       // nodes that are gone according to membership events, which are only hints
    private readonly AuthorityTalk _talk = new();
    private int _foundings;
    private bool _isHalfFounded;        // the members of the settings have begun to found the group, before the cluster had its root

    // ---- Asking ----

    protected void SendToDirectory(AuthorityRequest request)
    {
        if (_talk.IsAsking || (_isStopping && request is TakeIn))
            return;
        if (request is TakeIn && WaitsForSpace)
            request = new ReadRecord(_settings.Id);     // the group may come to need this node, or remove it
        _talk.Asked(Now);
        AskDirectory(request, reply => new AuthorityAnswered(reply));
    }

    private void OnAuthorityAnswered(AuthorityAnswered m)
    {
        if (_talk.Answered(m.Reply) is { } error)
            _logger.Warning("[{0}] the directory: {1}", _settings.Id, error);
        _isHalfFounded |= IsJoining && FoundGroup.BegunBy(_settings.InitialMembers).Matches(m.Reply.Error);
        if (m.Reply.Record is not { } record)
            return;
        Learn(record);
        if (_talk.Awaited.Any(id => id.Node == _environment.Node && id.Incarnation == _environment.Incarnation))
            TellDirectory();
        else if (IsJoining && !_record!.View.Nodes.Contains(_environment.Node))
        {
            StayOutside();
            return;
        }

        AskDirectoryIfDue();
    }

    private void Learn(GroupRecord record)
    {
        var isNews = _record is null || record.Epoch > _record.Epoch || (record.Epoch == _record.Epoch && record.IsActive && !_record.IsActive);
        var former = _record?.View;
        Enter(record);
        if (DiffersInNodes(record))
        {
            _record = _record! with { View = _record.View with { Nodes = record.View.Nodes } };
            _records.TakeView(_record);
            isNews = true;
            _store.Save();
        }

        ReportToRoot();
        if (isNews || !record.IsActive || IsLonely)
            AnnounceView(record, former);       // the members that others wait for may not know the view yet
    }

    // The message may be older than the record here. Only the authority knows which nodes belong to the group now.
    private void OnViewChanged(ViewChanged m)
    {
        Enter(m.Record);
        if (DiffersInNodes(m.Record))
            SendToDirectory(new ReadRecord(_settings.Id));
    }

    // An operator may add or remove a node that is not in the view. The epoch then stays the same.
    private bool DiffersInNodes(GroupRecord record) => record.Epoch == _record?.Epoch && record.Joined.Count == _record.Joined.Count
        && !record.View.Nodes.ToHashSet().SetEquals(_record.View.Nodes);

    // A replica that learns of a view from the authority tells all its members. A member that misses the message asks the authority itself.
    private void AnnounceView(GroupRecord record, View? former)
    {
        var concerned = record.View.Members.Concat(record.View.Learners).Concat(former?.Members ?? []).Select(id => id.Node).Distinct();
        foreach (var node in concerned.Where(node => node != _environment.Node))
            Send(node, new ViewChanged(_settings.Id, record.Epoch, Id, record));
    }

    /// <summary>Sends the request that is due now. The same request is not repeated before its answer can have changed, but a new one is sent at once.</summary>
    protected void AskDirectoryIfDue()
    {
        if (_talk.IsAsking)
            return;
        var isDue = Now - _talk.AskedAt >= _settings.ElectionTimeout;
        if (IsJoining)
        {
            if (isDue || _talk.AskedAt < _enteredAt || _talk.AskedAt == TimeSpan.Zero)
                AskToBeTakenIn(Wish());
        }
        else if (IsWedged)
        {
            if (isDue || _talk.AskedAt < _enteredAt)
                SendToDirectory(WayOn());
        }
        else if (_role is ReplicaRole.Sealed && !_record!.Joined.Contains(Id) && HoldsAll && (isDue || !_talk.HasJoined(_record.Epoch)))
        {
            _talk.Join(_record.Epoch);
            SendToDirectory(new HasJoined(_settings.Id, _record.Epoch, Id));
        }
        else if (isDue && (_role is ReplicaRole.Sealed || IsLonely))
        {
            SendToDirectory(new ReadRecord(_settings.Id));
        }
    }

    // Taking a node in ends its earlier membership. So the replica asks only after another node has answered it. A second process under a name in use, which the others do not reach, is never taken in.
    private void AskToBeTakenIn(AuthorityRequest wish)
    {
        if (wish is TakeIn && !_probes.AreAnswered && _environment.Nodes.Count > 1)
        {
            _talk.Deferred(Now);
            SendToOthers(new Probe(_settings.Id, _environment.Cluster, _environment.Node, _environment.Incarnation, _probes.Round));
            WarnWhenUnanswered(_enteredAt);
        }
        else
        {
            SendToDirectory(wish);
        }
    }

    private void OnProbe(Probe m)
    {
        if (m.Cluster == _environment.Cluster)
            Send(m.Node, new Probed(_settings.Id, _environment.Cluster, _environment.Node, _environment.Incarnation, m.Round, default));
    }

    private void OnProbed(Probed m)
    {
        if (m.Cluster != _environment.Cluster || m.Round != _probes.Round || _probes.AreAnswered)
            return;
        _probes.Answered();
        if (IsJoining && !_talk.IsAsking)
            SendToDirectory(Wish());
    }

    /// <summary>The request for a later epoch, when one exists or is needed.</summary>
    protected virtual AuthorityRequest WayOn() => new ReadRecord(_settings.Id);

    // A new member joins only when it has all entries that its predecessor had at that moment, and no others. So it has every entry that earlier views have committed.
    private bool HoldsAll =>
        PromiseIsDurable && (!IsNewcomer || (_floor >= 0 && Math.Min(_upstream.Matched, _log.Durable) >= _floor && _store.AllIsSaved));

    /// <summary>True for a member of a view that is not active yet, if the member did not serve in the last active view.</summary>
    private bool IsNewcomer => _role is ReplicaRole.Sealed && !IsWedged && !_record!.Serving.Contains(Id);

    /// <summary>
    /// Removes entries of an earlier membership from the end of a newcomer's log. The predecessor has sent every entry that was committed before this view, so the rest
    /// never was committed. After an accepted loss, the rest may be committed in this log alone. Then the replica puts it aside, and the result is false.
    /// </summary>
    private bool DropRemnant()
    {
        if (_commit > _upstream.Matched && _history.IsReturning)
        {
            PutAside(_upstream.Matched + 1);
            return false;
        }

        if (IsNewcomer)
        {
            InvariantViolation.Require(_commit <= _upstream.Matched, $"entries up to {_commit} are committed here, the group continues from {_upstream.Matched}");
            _log.Shorten(_upstream.Matched);
            _entered = Math.Min(_entered, _upstream.Matched);
        }

        return true;
    }

    // True when a learner hears nothing, because it may have been dropped from the view.
    private bool IsLonely => _role is ReplicaRole.Learner && SilenceSince(_heardAt) >= _settings.KickAfter;

    private AuthorityRequest Wish()
    {
        var isEmpty = _log.Last.Index == 0 && _records.Genesis.IsEmpty && _record is null;
        if (isEmpty && _environment.Root?.FirstEntryOf(_settings.Id) is { } first)
            return FoundAsRecorded(ViewRecord.Decode(first.Payload));
        var founds = isEmpty && _settings.InitialMembers.Contains(_environment.Node)
            && _environment.Root?.MayFound(_settings, null) != false;
        return founds
            ? new FoundGroup(_settings.Id, _environment.Node, _environment.Incarnation, _settings.InitialMembers, _settings.MinInView, GroupLimits.Of(_settings))
            : new TakeIn(_settings.Id, _environment.Node, _environment.Incarnation);
    }

    // The root has heard from all first members. So each of them speaks for the others in turn, and one that dies now blocks nothing.
    private FoundGroup FoundAsRecorded(ViewRecord first)
    {
        var (members, nodes) = (first.View.Members, first.View.Nodes);

        // The directory insists on the founders that it has first heard of. Those that the root has left out get a folder that no node
        // has, so the next view continues without them.
        if (_isHalfFounded && _settings.InitialMembers.Contains(_environment.Node))
        {
            nodes = _settings.InitialMembers;
            var absent = nodes.Except(first.View.Nodes).Select(node => new MemberId(node, default, LogPosition.Zero));
            members = [.. members.Where(member => nodes.Contains(member.Node)), .. absent];
        }

        var own = members.Index().First(member => member.Item.Node == _environment.Node).Index;
        var next = members[_environment.Root!.VouchesForFounders(_settings.Id) ? (own + _foundings++) % members.Count : own];
        return new FoundGroup(
            _settings.Id, next.Node, next.Incarnation, nodes, _settings.MinInViewOn(first.View.Members.Count), first.Limits);
    }

    // ---- Operators ----

    /// <summary>The authority takes nodes in and removes them, so any member can pass the request on.</summary>
    private void OnMembersRequest(MembersRequest m)
    {
        if (m.Join && !_environment.Nodes.Contains(m.Node))
        {
            Answer(m, $"{m.Node} is not one of actors.nodes: {string.Join(", ", _environment.Nodes)}");
            return;
        }

        if (m.Join && _environment.Root?.WhyNotJoin(m.Node) is { } refusal)
        {
            Answer(m, refusal);
            return;
        }

        AskDirectory(new ChangeNodes(_settings.Id, m.Node, m.Join), reply => new ChangeAnswered(m, reply));
    }

    private void OnChangeAnswered(ChangeAnswered m)
    {
        var unfounded = m.Reply.Error.Length == 0 && m.Reply.Record is null;
        Answer(m.Request, unfounded ? "the group has not begun yet" : m.Reply.Error.Length == 0 ? "" : $"group '{_settings.Id}': {m.Reply.Error}");
        if (m.Reply.Record is { } record)
            Learn(record);
        else if (!unfounded)
            SendToDirectory(new ReadRecord(_settings.Id));      // the change may have happened before, and this replica has missed the news
        AskDirectoryIfDue();
    }

    private void Answer(MembersRequest m, string refusal) => Reply(m.ReplyTo, new OperatorReply(_settings.Id, m.Number, refusal));

    private sealed record ChangeAnswered(MembersRequest Request, AuthorityReply Reply) : INoSerializationVerificationNeeded;

    // ---- Failures ----

    private void OnHeartbeatTick()
    {
        NoteTick();
        ConfirmFreshness(Now);
        if (DiskStalls)
            _stalledAt = Now;
        Beat();
        AskForPatience();
        if (_serving)
        {
            if (IsHead)
                Invite(_record!.View);
            GoOnWithoutSilent();
            TellThoseGivenUp();
            GoOnWithoutSlow();
            GoOnWithoutExhausted();
        }
        else if (_role is ReplicaRole.Sealed && !IsWedged)
            GoOnWithoutAbsent();
        AskDirectoryIfDue();
    }

    // The authority kicks a member by changing the view. This clock only causes the proposal.
    private void GoOnWithoutSilent()
    {
        if (SilentNeighbour is { IsNone: false } silent)
            GoOnWithout(silent);
        else
            _talk.ForgetRefusal();
    }

    private void GoOnWithout(MemberId silent)
    {
        if (_talk.Awaited.Count == 0 || !_record!.View.IsMember(silent))
        {
            Propose(_record!.View.Without(silent));
            return;
        }

        _logger.Warning(
            "[{0}] {1} is silent; the directory has lost a part of its records, and changes no view until {2} have reported "
            + "what they know, or an operator decides",
            _settings.Id, silent, string.Join(", ", _talk.Awaited));
        Wedge(_record.Epoch.Next());
    }

    /// <summary>False until this replica's own promise is durable, and while its disk stalls. Its silence then lets the others go on without it.</summary>
    protected override bool MaySend => PromiseIsDurable && !DiskStalls;

    /// <summary>A member or learner that the group should go on without; none when all are heard.</summary>
    private MemberId SilentNeighbour => !_predecessor.IsNone && SilenceSince(_heardAt) >= Limit(_predecessor) ? _predecessor
        : Now - _stalledAt < _settings.KickAfter ? default
        : SilentFollower;

    protected bool IsSilent(Progress of) =>
        SilenceSince(of.HeardAt) >= (SeemsGone(of.Id) ? Limit(of.Id) : PatienceWith(of))
        || (of.OwesSince < Now && Now - of.OwesSince >= PatienceWith(of));

    /// <summary>Proposes a view without the members that have not joined the present one, if the others have waited for them long enough.</summary>
    private void GoOnWithoutAbsent()
    {
        if (!_record!.Joined.Contains(Id) || Now - _enteredAt < _settings.KickAfter)
            return;
        var absent = _record.View.Members.Except(_record.Joined).ToHashSet();

        // A new member waits for the disk of its predecessor, for its own, and for those of the directory.
        if (!absent.All(SeemsGone) && Now - _enteredAt < Storage.SyncTimes.Stretch(SilenceLimit, 3 * GroupSync))
            return;
        Propose(new View([.. _record.View.Members.Where(m => !absent.Contains(m))], _record.View.Learners));
    }

    private TimeSpan Limit(MemberId id)
    {
        if (_suspected.Contains(id.Node))
            return _settings.ElectionTimeout;
        return SeemsGone(id) ? _settings.KickAfter : SilenceLimit;
    }

    // The kernel closes the connections of a killed process, so patience delays no such failover.
    private bool SeemsGone(MemberId id) =>
        _suspected.Contains(id.Node) || (_environment.Peers is IClosedPeers peers && peers.HasClosed(id.Node));

    /// <summary>Proposes that the learner behind this replica becomes a member, when the learner keeps up with the commits.</summary>
    protected override void PromoteIfCaughtUp(Progress learner)
    {
        if (!_serving || !_record!.View.Learners.Contains(learner.Id) || StaysOut(learner) || StaysLearner(learner))
            return;
        if (learner.KeepsUp(_commit, _settings, Now, PaceOf(learner)) && !learner.LacksState)
            Propose(_record.View.WithPromoted(learner.Id));
    }

    private void Propose(View next)
    {
        if (!_talk.MayPropose(next, Now, _settings.ElectionTimeout))
            return;
        _talk.Propose(next);
        _logger.Info("[{0}] proposing {1} after view {2}", _settings.Id, next, _record!.Epoch);
        SendToDirectory(new ChangeView(_settings.Id, _record.Epoch, next));
    }

    protected override void Note(Progress progress, Appended m)
    {
        NoteSilence(progress.HeardAt);
        base.Note(progress, m);
        _suspected.Remove(m.From.Node);
    }

    // The first message of a view has waited for a disk, which says nothing about the load.
    private void NoteSilence(TimeSpan heardAt)
    {
        if (_serving && heardAt > _enteredAt + _settings.HeartbeatInterval)
            _patience.Heard(SilenceSince(heardAt), Now);
    }

    private void OnPeerHint(PeerHint m)
    {
        if (m.Suspected)
            _suspected.Add(m.Node);
        else
            _suspected.Remove(m.Node);
    }

    /// <summary>True when neither the authority nor a neighbour answers, so no replica on this side of a partition can serve.</summary>
    public override bool IsCutOff =>
        (_talk.IsRefused || _talk.Awaited.Count > 0) && (_serving ? !SilentNeighbour.IsNone : Now - _enteredAt > _settings.KickAfter);

    private sealed record AuthorityAnswered(AuthorityReply Reply) : INoSerializationVerificationNeeded;
}
