using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Wire;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>The first half of a change of mode: the leader closes the log with a change entry, and the directory decides on that entry once.</summary>
/// <remarks>
/// A replica whose log is closed appends nothing, answers no linearizable read, and neither votes nor asks for votes. The leader asks for the new mode only when every member holds
/// the entry, so the old mode cannot continue anywhere. Each member that waits for too long asks the directory to give the change up.
/// </remarks>
internal abstract partial class Replica
{
    private LogPosition? _closedAt;                 // the last change entry, unless it is known to be decided
    private TimeSpan _closedSince;
    private (ModeRequest Request, LogPosition At)? _begun;      // at the leader that has appended the entry
    private bool _isDeciding;

    /// <summary>True while the log ends with a change entry whose fate is unknown. An entry after it shows that the change was given up.</summary>
    protected bool IsClosed => _closedAt == _log.Last;

    private bool IsOverdue => Now - _closedSince >= ForDisks(_settings.KickAfter);

    /// <summary>At the leader: true when the view is in force, and no member is known to be silent.</summary>
    protected abstract bool IsSettled { get; }

    /// <summary>At the leader: true when every member holds the whole log durably.</summary>
    protected virtual bool AllHoldTheLog => _commit == _log.Last.Index;

    // The log is closed only after the directory has answered, because a closed log waits for the directory.
    private void OnModeRequest(ModeRequest m)
    {
        if (AnswerAtOnce(m) is { } answer)
            AnswerOperator(m, answer);
        else
            AskDirectory(new GiveUpChange(_settings.Id, GenesisHash, LogPosition.Zero), reply => new DirectoryReached(m, reply.Error));
    }

    private void OnDirectoryReached(DirectoryReached m)
    {
        var refusal = m.Error.Length == 0 ? null : "the directory cannot decide now: a majority of actors.directory.members must be up, "
            + $"and all must run {VersionNames.Own} ({m.Error})";
        if ((refusal ?? AnswerAtOnce(m.Request)) is { } answer)
        {
            AnswerOperator(m.Request, answer);
            return;
        }

        var payload = new ByteWriter();
        m.Request.Change.After(_settings).Write(payload);
        AppendChange(payload.ToArray());
        _begun = (m.Request, _log.Last);
        CloseAt(_log.Last);
    }

    /// <summary>A refusal, or an empty text when the group has the mode already. Null when the change may begin.</summary>
    private string? AnswerAtOnce(ModeRequest m)
    {
        var (mode, group) = (m.Change.After(_settings), $"group '{_settings.Id}'");
        return !IsLeader ? $"{_environment.Node} does not lead {group}"
            : IsClosed ? $"another change of {group} is under way"
            : mode == GroupMode.Of(_settings) ? ""
            : _settings.IsLossy ? $"{group} has durability = memory, which allows no other protocol, commit, authority or reads"
            : WhyIllegal(mode) is { } illegal ? illegal
            : _environment.Directory is null ? "the directory decides on a change, and this cluster has none: set actors.directory.members on all nodes, as in config/change.conf"
            : IsBelowBaseLevels ? $"{group} is starting: try again"
            : !IsSettled || !MayOrder || View!.Learners.Count > 0 || View.Members.Count < _settings.MinInView ? $"a change needs every member of {group}, and a node is silent or joining: wait for it, or remove it"
            : null;
    }

    private string? WhyIllegal(GroupMode mode)
    {
        try
        {
            return mode.ApplyTo(_settings).Validated().Authority == mode.Authority ? null : $"group '{_settings.Id}': authority must be directory with protocol = chain: the members of a chain hold no elections";
        }
        catch (ArgumentException e)
        {
            return e.Message;
        }
    }

    private void AppendChange(byte[] payload)
    {
        _log.Append(Epoch, _logTime.Now, new EntryDraft(EntryKind.Change, default, 0, 0, default, payload));
        PumpSoon();
    }

    private void CloseAt(LogPosition entry)
    {
        if (entry.Epoch < ModeSince)
            return;
        (_closedAt, _closedSince) = (entry, Now);
        Timers.StartPeriodicTimer(ClosedTick.Instance, ClosedTick.Instance, _settings.HeartbeatInterval);
    }

    private void Hold(Requests m)
    {
        var isHeld = !IsOverdue && _admission.TryHold(m);
        if (!isHeld)
            OnRequestsElsewhere(m);
    }

    private void ReleaseHeld() => Array.ForEach(_admission.TakeHeld(), Dispatch);

    private void RefuseWhileClosed(AcceptLoss m) => m.Complete(
        $"group '{_settings.Id}' is changing its protocol, and the directory must decide on that first: "
        + "start the directory, or accept its loss");

    private void PursueModeChange()
    {
        if (_closedAt is null || _store.IsEnding)
            return;
        if (!IsClosed)
            Reopen();
        else if (!IsOverdue && IsLeader && _begun is var (request, at) && at == _log.Last && at.Epoch == Epoch && AllHoldTheLog)
            Decide(new ActivateChange(_settings.Id, _settings.Authority, new ModeRecord(request.Change.After(_settings), at, FirstView())));
    }

    private GroupRecord FirstView()
    {
        MemberId[] members = [Id, .. View!.Members.Where(member => member != Id)];
        return new GroupRecord(Epoch.Next(), new View(members, []) { Nodes = View.Nodes }, members, members, _settings.MinInView, _records.Genesis) { Reader = members[^1], Losses = _losses };
    }

    private void OnClosedTick()
    {
        if (!IsClosed || !IsOverdue)
            return;
        ReleaseHeld();
        Decide(new GiveUpChange(_settings.Id, GenesisHash, _log.Last));
    }

    private void Decide(AuthorityRequest request)
    {
        if (_isDeciding)
            return;
        var entry = _log.Last;
        _isDeciding = true;
        AskDirectory(request, reply => new ChangeDecided(entry, IsGivenUp: reply.Error.Length == 0));
    }

    // This answer arrives only when the directory has no later mode: see AskDirectory.
    private void OnChangeDecided(ChangeDecided m)
    {
        _isDeciding = false;
        if (!IsClosed || m.At != _log.Last)
            return;
        if (!m.IsGivenUp)
            _closedSince = Now - ForDisks(_settings.KickAfter);       // the next tick asks again
        else if (IsLeader)
            AppendChange([]);       // it opens the logs of all members, also after a restart
        else
            Reopen();
    }

    private void Reopen()
    {
        Timers.Cancel(ClosedTick.Instance);
        if (_begun is var (request, at))
        {
            _logger.Warning("[{0}] the change at {1} was given up", _settings.Id, at);
            AnswerOperator(request, $"the change was given up, because a member or the directory did not answer in time: group '{_settings.Id}' keeps {GroupMode.Of(_settings)}");
        }

        (_closedAt, _begun) = (null, null);
        ReleaseHeld();
    }

    private void AnswerOperator(ModeRequest m, string refusal) => Reply(m.ReplyTo, new OperatorReply(_settings.Id, m.Number, refusal));

    private sealed record DirectoryReached(ModeRequest Request, string Error) : INoSerializationVerificationNeeded;

    private sealed record ChangeDecided(LogPosition At, bool IsGivenUp) : INoSerializationVerificationNeeded;

    private sealed class ClosedTick : INoSerializationVerificationNeeded
    {
        public static readonly ClosedTick Instance = new();
    }
}
