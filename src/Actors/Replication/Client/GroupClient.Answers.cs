using Actors.Membership;

namespace Actors.Replication.Client;

/// <summary>How a client handles replies, redirects and missing answers.</summary>
internal sealed partial class GroupClient
{
    private static readonly TimeSpan QuorumPause = TimeSpan.FromMilliseconds(50);

    /// <summary>A client searches up to so many nodes in a plain circle.</summary>
    public const int FewNodes = 16;

    private const int OthersInARow = 8;

    /// <summary>A change of the leader causes a few silences. Only more of them say that the network is slow.</summary>
    private const int SilencesPerBackoff = 3;

    /// <summary>The copies of more messages than this may fill a slow link themselves.</summary>
    private const int FewMessages = 8;

    /// <summary>With a time-out up to this, a client soon leaves a wrong target by itself.</summary>
    private static readonly TimeSpan CheapGuess = TimeSpan.FromSeconds(1);

    private NodeId _guess;      // the target that was chosen only because the one before was silent

    private void OnReplies(Replies m)
    {
        _isLossy = m.IsLossy;
        _syncsSlowly = m.SyncsSlowly;
        _openWrites.NoteLoad(_commands.Count + _queue.Count);
        _openReads.NoteLoad(_reads.Count);
        Learn(m.From, m.Run);
        if (m.From == _target)
            _heardUpTo = _number;
        if (m.ReadsHere)
            (_reader, _spread.Links) = (m.From, m.Readers.All(_nodes.Contains) ? m.Readers : []);
        var now = Now;
        foreach (var reply in m.Items)
        {
            var offer = AnswerOffer.In(reply.Result, m.From);
            if (Find(reply) is not { } call)
            {
                if (offer is not null)
                    _downloads.Release(offer.Value);
                continue;
            }

            if (reply.Kind is not (RequestKind.StaleRead or RequestKind.Read))
                _heardUpTo = _number;     // in a chain, the tail answers requests that were sent to the head
            if (call.IsOrdered && reply.Result.Outcome is Outcome.Ok)
                DropGuess(m.From);
            OnReply(call, reply, offer, m.Number, now);
        }

        AwaitCallers(m.Items);
        PumpSoon();
    }

    // The leader was only slow. The guessed node may be dead, while the one that has answered leads or knows the leader.
    private void DropGuess(NodeId answerer)
    {
        if (_target == _guess && _roundTrip.Timeout > CheapGuess && _nodes.Contains(answerer))
            _target = answerer;
        _guess = default;
    }

    /// <summary>Notes that the near replica has not answered a stale read. The read asks the target from now on.</summary>
    private void LeaveNear(Call call)
    {
        if (call.Near.IsNone)
            return;
        _near.Failed(call.Near, call.Sends == 0 ? TimeSpan.Zero : Now - call.SentAt, Now);
        call.Near = default;
    }

    private void Answered(Call call) => OpenOf(call).Answered(call.Number);

    private Call? Find(in Reply reply) => reply.Kind switch
    {
        RequestKind.Command or RequestKind.Operation => _commands.Find(reply.Session, reply.Sequence),
        RequestKind.Register => _registration?.Sequence == reply.Sequence ? _registration : null,
        _ => _reads.GetValueOrDefault(reply.Sequence),
    };

    private void OnReply(Call call, in Reply reply, AnswerOffer? offer, long number, TimeSpan now)
    {
        if (call.Sends == 1)
        {
            _roundTrip.Sample(now - call.SentAt);
            if (reply.Result.Outcome is Outcome.Ok)       // a refusal may come without a commit
                ShortestOf(call).Sample(now - call.SentAt, now);
            _silences = 0;
        }

        if (!call.Near.IsNone)
            _near.Answered(call.Near, now - call.SentAt, now);
        call.Near = default;
        if (call.Kind is RequestKind.Read && number == 0)
            _spread.Delayed(now - call.SentAt, now);
        var result = reply.Result;
        if (call.Kind is RequestKind.Register)
        {
            Answered(call);
            _whyNoSession = result.Error;
            if (result.Outcome is Outcome.Ok)
                (_session, _nextSequence, _registration) = (reply.Session, 1, null);
            else
                call.RetryAt = now + _roundTrip.Timeout;
            return;
        }

        if (offer is not null && !call.IsOrdered)
        {
            Answered(call);
            Remove(call);
            var age = TimeSpan.FromMilliseconds(reply.AgeMs);
            _downloads.Begin(call, offer.Value, new GroupReply(Outcome.Ok, default, result.Index, age, "") { IsLossy = _isLossy }, now);
            return;
        }

        if (result.Outcome is Outcome.Expired && call.Session == _session)
            _session = LogPosition.Zero;

        // When a command was refused as it was applied, every copy gets the same refusal. Only an expired session is an exception.
        var ofOneCopy = result.Outcome is Outcome.Expired || (number != 0 && result.Outcome is Outcome.Overloaded or Outcome.TooLarge or Outcome.Unavailable);
        if (call.IsOrdered && result.Index == 0 && ofOneCopy)
            OnRefusal(call, result, number == 0 ? call.Number : number);
        else if (result.AwaitsUpgrade)
            Postpone(call, result);
        else if (result.AwaitsCatchUp && !call.IsOrdered)
            PostponeRead(call, result.Error);
        else
            Finish(call, new GroupReply(result.Outcome, result.RetryAfter > TimeSpan.Zero ? default : result.Payload, result.Index, TimeSpan.FromMilliseconds(reply.AgeMs), result.Error) { RetryAfter = result.RetryAfter });
    }

    /// <summary>Notes that the copy in message <paramref name="number"/> was not applied. Other copies may have been.</summary>
    private void OnRefusal(Call call, in Applied refusal, long number)
    {
        call.Refused(number);
        if (refusal.Outcome is Outcome.Expired && call.Open == 0)
        {
            Answered(call);
            Remove(call);
            _queue.AddFirst(call);      // no copy can be applied any more, so it is sent again in a new session
        }
        else if (refusal.Outcome is Outcome.Expired)
        {
            Finish(call, Nothing(Outcome.Unknown, "the session expired before the answer came"));
        }
        else if (call.Open == 0 && refusal.AwaitsUpgrade)
        {
            Postpone(call, refusal);
        }
        else if (call.Open == 0)
        {
            Finish(call, Nothing(refusal.Outcome, refusal.Error));
        }
    }

    private void OnRedirect(Redirect m)
    {
        foreach (var call in Outstanding())
        {
            if (!call.Refused(m.Number) || call.Number != m.Number)
                continue;       // a later copy is on its way, and its own answer decides whether to send another
            call.RetryAt = Now;
            if (!call.Near.IsNone && m.From != _target)
                _toSend.Add(call);      // at the next tick, it would look as if the target had left this read unanswered
            LeaveNear(call);
        }

        SendAll();
        if (m.From == _reader && m.From != _target)
        {
            _reader = default;      // it does not answer reads at present
            Resend();
        }

        if (m.Run == 0)
            _outside.Add(m.From);
        var isNews = Learn(m.From, m.Run);
        if (m.From != _target)
            return;     // late: the requests were sent elsewhere since, or will be at the next tick
        if (m.Primary == m.From)
        {
            if (isNews)
                NameRun();
            return;
        }

        if (m.NoQuorum && m.From == _home && m.Primary.IsNone)
        {
            OnNoQuorum(m.Number);
            return;
        }

        var known = m.Primary != m.From && _nodes.Contains(m.Primary);
        _target = known ? m.Primary : NextOpenAfter(m.From);
        _heardUpTo = _number;

        // Requests go to a known primary at once. But when two replicas name each other, the client waits between redirects.
        // A node without a replica is passed by at once, unless no node has one.
        _outsiders = m.Run == 0 ? _outsiders + 1 : 0;
        var isNext = m.Run == 0 && _outsiders % _nodes.Count != 0;
        var at = isNext || (known && Now - _redirectedAt > Tick) ? Now : Now + _settings.MinRetransmit;
        _redirectedAt = Now;
        foreach (var call in Outstanding())
            call.RetryAt = at;
        if (at == Now)
            Resend();
    }

    /// <summary>Notes the run that <paramref name="node"/> has reported. True when it was not known.</summary>
    private bool Learn(NodeId node, long run)
    {
        if (run == 0 || _runs.GetValueOrDefault(node) == run || !_nodes.Contains(node))
            return false;
        _runs[node] = run;
        return true;
    }

    // Sends all commands again, because their last copies named another run of the target, or none.
    private void NameRun()
    {
        foreach (var call in _commands.All)
            call.RetryAt = Now;
        _heardUpTo = _number;
        Resend();
    }

    private void OnTick()
    {
        OnCallersRan();
        ResumePostponed();
        RefuseLateCommands();
        _downloads.OnTick(Now, _roundTrip.Timeout);
        var expired = Outstanding().Concat(_queue).Where(c => c.Deadline <= Now || IsRefused).ToList();
        if (expired.Exists(HasFoundSilence))
            LookElsewhere();        // when every call expires before it is sent again, this is the only way to leave a dead node
        foreach (var call in expired)
            Finish(call, Undecided(call, call.WhyRepeated ?? WhyLacking() ?? WhyLate(call)));
        LeaveClosedTarget();
        if (WhyWaits.Length == 0)
            Resend();
        var hasCommands = _commands.Count + _queue.Count + _postponed.Count > 0;
        if (!hasCommands && _reads.Count + _postponedReads.Count == 0 && _statusCalls.Count == 0 && _downloads.IsEmpty)
        {
            DropRegistration();
            _openWrites.Clear();
            _openReads.Clear();
            Timers.Cancel(ClientTick.Instance);
        }

        foreach (var (number, call) in _statusCalls.Where(c => c.Value.Deadline <= Now).ToList())
            CompleteStatus(number, call);
        PumpSoon();
    }

    private bool HasClosed(NodeId node) => _peers is IClosedPeers peers && peers.HasClosed(node);

    // This says nothing about the network, so the time-out does not grow. The short wait gives a target that is back time to answer.
    private void LeaveClosedTarget()
    {
        if (!HasClosed(_target) || !Outstanding().Any(call => NodeFor(call) == _target && Now - call.SentAt >= _settings.MinRetransmit))
            return;
        var next = _home.IsNone ? NextOpenAfter(_target) : _home;
        if (HasClosed(next))
            return;
        foreach (var call in Outstanding().Where(call => NodeFor(call) == _target))
            call.RetryAt = Now;
        (_target, _heardUpTo) = (next, _number);
    }

    /// <summary>As <see cref="NextAfter"/>, but passes by nodes that have closed their connections, unless all have.</summary>
    private NodeId NextOpenAfter(NodeId node, bool isSilent = false)
    {
        var next = NextAfter(node, isSilent);
        for (var passed = 0; passed < _nodes.Count && HasClosed(next); passed++)
            next = NextAfter(next);
        return next;
    }

    private string? WhyLacking() => WhyWaits.Length > 0 ? null : _settings.WhyLacking?.Invoke(_group);

    private string WhyLate(Call call) =>
        WhyWaits.Length > 0 ? WhyWaits : call.Number == 0 && _whyNoSession.Length > 0 ? _whyNoSession : $"no answer in time{_unreached}";

    /// <summary>True when the target has been silent since it got <paramref name="call"/>, or the registration for which the call waits.</summary>
    private bool HasFoundSilence(Call call)
    {
        var sent = call.Number == 0 ? _registration : call;
        return sent is not null && sent.Number > _heardUpTo && NodeFor(sent) == _target;
    }

    private void Resend()
    {
        var isSilent = false;
        foreach (var call in Outstanding())
        {
            if (call.RetryAt > Now || call.Number == 0)
                continue;
            _toSend.Add(call);
            isSilent |= HasFoundSilence(call);
            if (call.Kind is RequestKind.Read)
            {
                _reader = default;      // the reader is silent, or has redirected the reads
                _spread.Delayed(Now - call.SentAt, Now);
            }

            LeaveNear(call);
        }

        if (_toSend.Count == 0)
            return;
        if (isSilent)
            LookElsewhere();
        SendAll();
    }

    // The replica on the client's own node knows best which replica leads, or that none on this side can lead.
    private void LookElsewhere()
    {
        _outside.Clear();
        if (_home.IsNone && (++_silences % SilencesPerBackoff == 0 || OpenCount > FewMessages))
            _roundTrip.Expired();
        _target = _home.IsNone || _target == _home ? NextOpenAfter(_target, isSilent: true) : _home;
        _guess = _target == _home ? default : _target;
        _heardUpTo = _number;
    }

    private IEnumerable<Call> Outstanding()
    {
        var calls = _commands.All.Concat(_reads.Values);
        return _registration is null ? calls : calls.Append(_registration);
    }

    /// <summary>Among many nodes, the search returns to the group's own nodes after a few others, or after one that is silent.</summary>
    private NodeId NextAfter(NodeId node, bool isSilent = false)
    {
        var place = _nodes.TakeWhile(other => other != node).Count();
        var others = _nodes.Count - _holders;
        if (_nodes.Count <= FewNodes || _holders == 0 || others == 0 || place + 1 < _holders)
            return _nodes[place + 1 < _nodes.Count ? place + 1 : 0];
        if (place >= _holders && (isSilent || _nextOther % OthersInARow == 0))
            return _nodes[0];
        var next = _nodes[_holders + (_nextOther % others)];
        _nextOther = (_nextOther + 1) % others;
        return next;
    }

    /// <summary>Handles the answer to message <paramref name="number"/> in which the own node's replica reports that no replica on this side of a partition can serve.</summary>
    /// <remarks>
    /// This ends the calls in that message and those that were not sent yet. Later messages get an answer of their own. Earlier calls, which may have been
    /// ordered, are sent once more, so that their callers learn the result as exactly as possible.
    /// </remarks>
    private void OnNoQuorum(long number)
    {
        var why = WhyLacking() ?? $"no primary with a quorum can be reached from {_home}";
        if (_registration is { } registration && registration.Number == number)
            DropRegistration();
        foreach (var call in _commands.All.Concat(_reads.Values).Where(c => c.Number == number || c.Number == 0).Concat(_queue).ToList())
        {
            if (call is { AwaitsQuorum: true, Open: > 0 })
                call.RetryAt = Now + QuorumPause;
            else
                Finish(call, Undecided(call, why));
        }

        foreach (var call in Outstanding().Where(c => !c.AwaitsQuorum && (number == 0 || c.Number < number)))
            call.RetryAt = Now;
        _heardUpTo = _number;
        Resend();
    }

    private void DropRegistration()
    {
        if (_registration is not { } registration)
            return;
        Answered(registration);
        _registration = null;
    }

    private static GroupReply Undecided(Call call, string why)
        => Nothing(call.IsOrdered && call.Open > 0 ? Outcome.Unknown : Outcome.Unavailable, why);

    private static GroupReply Nothing(Outcome outcome, string why) => new(outcome, default, 0, default, why);

    private void Finish(Call call, GroupReply reply)
    {
        Answered(call);
        LeaveNear(call);
        if (call.Number == 0)
            _newReads.Remove(call);
        Remove(call);
        if (call.SubmittedAt is { } submitted)
            LongWait.Report(Context.System.EventStream, _group, Now - submitted);
        call.Complete(reply with { IsLossy = _isLossy, SyncsSlowly = _syncsSlowly });
    }

    private void Remove(Call call)
    {
        if (call.IsOrdered)
        {
            if (!_commands.Remove(call))
                _queue.Remove(call);
        }
        else
        {
            _reads.Remove(call.Sequence);
        }
    }
}
