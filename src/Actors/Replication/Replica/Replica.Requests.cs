using System.Diagnostics;
using Actors.Membership;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>Requests of clients: a replica orders, refuses or redirects them, and answers reads that it may serve.</summary>
internal abstract partial class Replica
{
    protected readonly PendingWrites _pending;

    public abstract NodeId KnownLeader { get; }

    public abstract bool IsCutOff { get; }

    public abstract TimeSpan Age { get; }

    public virtual bool ReadsHere => false;

    public virtual IReadOnlyList<NodeId> Readers => [];

    // ---- Requests ----

    /// <summary>True when the applied state shows whether a command was answered before.</summary>
    protected abstract bool KnowsReplies { get; }

    /// <summary>False while this replica orders no commands. It refuses them then, or leaves them unanswered so that the client asks another leader.</summary>
    protected abstract bool MayOrder { get; }

    /// <summary>The reason to refuse a command while <see cref="MayOrder"/> is false. When it is empty, the replica does not answer, and the client asks again.</summary>
    protected virtual string WhyNotOrdered => "";

    protected void OnRequests(Requests m)
    {
        if (!_numbers.IsNew(m.ReplyTo, m.Number))
            return;
        // The message may be a copy of one that another run has refused. The client of that one relies on it that no replica orders the command.
        if (m.Session != LogPosition.Zero && m.Run != _environment.Run)
        {
            Reply(m.ReplyTo, new Redirect(_settings.Id, _environment.Node, _environment.Node, Vouched(m), false) { Run = _environment.Run });
            return;
        }

        if (_applier.Level == GroupLevel.First || UntoldLoss is not null)
            KeepTerms();        // before the first commands of a new group, and before the first commands after a loss
        var (answers, reads) = (new List<Reply>(), new List<Request>());
        for (var i = 0; i < m.Items.Count; i++)
        {
            if (m.Items[i].Kind is RequestKind.Read)
                reads.Add(m.Items[i]);
            else if (Answer(m, m.Items[i]) is { } reply)
                answers.Add(reply);
        }

        if (reads.Count > 0 && ReadByLease(reads) is { } read)
            answers.AddRange(read);
        else
            answers.AddRange(reads.Select(request => QueueRead(m, request with { Kind = RequestKind.BarrierRead })).OfType<Reply>());
        _clients.SendReplies(m.ReplyTo, m.Number, answers.ConvertAll(_clients.Aged));
    }

    private static ActivityContext TraceOf(Requests m, in Request request)
    {
        for (var i = 0; i < m.Traces.Count; i++)
        {
            var (at, context) = m.Traces[i];
            var isInMessage = at >= 0 && at < m.Items.Count;
            if (isInMessage && m.Items[(int)at].Kind == request.Kind && m.Items[(int)at].Sequence == request.Sequence)
                return context;
        }

        return default;
    }

    /// <summary>Answers from the present state if no other replica can lead meanwhile; null when that is not certain.</summary>
    protected virtual List<Reply>? ReadByLease(List<Request> reads) => null;

    /// <summary>Orders the request or adds it to the waiting reads. Returns a reply when the request can be answered at once.</summary>
    protected Reply? Answer(Requests m, in Request request)
    {
        switch (request.Kind)
        {
            case RequestKind.StaleRead:
                return _clients.ReadStale(request);
            case RequestKind.BarrierRead:
                return QueueRead(m, request);
        }

        if (request.Kind is RequestKind.Command && request.Payload.Length > _settings.MaxCommandBytes)
            return _clients.Refusal(m, request, Outcome.TooLarge, $"the command of {request.Payload.Length} bytes is over max-command-bytes ({_settings.MaxCommandBytes})");
        if (request.Kind is RequestKind.Register)
        {
            if (KnowsReplies && _applier.WhyNoSession(_logTime.Now) is { Length: > 0 } full)
                return _clients.Refusal(m, request, Outcome.Overloaded, full);
        }
        else
        {
            if (_pending.HasOrdered(m.Session, request.Sequence))
                return null;                // the command is ordered already, and its reply will come
            if (KnowsReplies)
            {
                // This look-up only saves work. The one at the time of applying decides.
                switch (_applier.Find(m.Session, request.Sequence, m.Lowest, out var known))
                {
                    case Seen.Duplicate:
                        known = _applier.Identity.WithNames(Operations.Operation.KindOf(request), known);
                        return new Reply(request.Kind, request.Sequence, m.Session, 0, known);
                    case Seen.OutOfWindow: return null;
                    case Seen.UnknownSession when m.Session.Index <= _applier.Position.Index: return _clients.Refusal(m, request, Outcome.Expired, "the session has expired");
                }
            }
        }

        if (_applier.Identity.RefusalOf(request) is { } misfit)
            return _clients.Refusal(m, request, misfit.Outcome, misfit.Reason);
        var changesKeys = request.Kind is RequestKind.Command || Operations.Operation.IsOfBacklog(request.Payload.Span);
        if (changesKeys && _applier.WhyClosed() is { } closed)
            return _clients.Refusal(m, request, Outcome.Unavailable, closed);
        if (_backupHold.Defers(request, Epoch))
        {
            _deferred.Add(m, request, Epoch);
            return null;
        }

        if (_pending.Count >= _settings.MaxPendingEntries || _pending.Bytes >= _settings.MaxPendingBytes)
            return _clients.Refusal(m, request, Outcome.Overloaded, $"{_pending.Count} entries of {_pending.Bytes} bytes are waiting for their commit already");
        if (request.Kind is RequestKind.Command && _pending.Budget is { HasRoom: false })
            return _clients.Refusal(m, request, Outcome.Overloaded, RequestBudget.Refusal);
        if (!MayOrder)
            return WhyNotOrdered.Length == 0 ? null : _clients.Refusal(m, request, Outcome.Unavailable, WhyNotOrdered);
        if (_lookAhead is { LacksTerms: true } && _applier.MayCallApplication(request))
            return new Reply(request.Kind, request.Sequence, m.Session, 0, LookAhead.NotBegun);
        if (!HasSpaceFor(m, request, out var refusal))
            return refusal;
        if (TryStamp(request, out var wallTime))
            Order(m, request, wallTime);
        else
            _deferred.Add(m, request, Epoch);
        return null;
    }

    private void Order(Requests m, in Request request, long wallTime)
    {
        BeginWork();
        var draft = request.Kind is RequestKind.Register
            ? new EntryDraft(EntryKind.Register, default, 0, 0, default, default)
            : new EntryDraft(request.Kind is RequestKind.Operation ? EntryKind.Operation : EntryKind.Command, m.Session, request.Sequence, m.Lowest, request.Token, request.Payload);
        var trace = TraceOf(m, request);
        var storesTrace = wallTime > 0 && _applier.Level >= GroupLevel.StoredTraces && _applier.Backlog!.Rows.MayHaveEffects;
        draft = draft with { WallTime = wallTime, Trace = storesTrace ? new StoredTrace(trace) : default };
        var entry = _lookAhead?.Append(Epoch, _logTime.Now, draft) ?? _log.Append(Epoch, _logTime.Now, draft);
        _clients.Await(new PendingWrite(entry.Index, entry.Bytes, request.Kind, m.ReplyTo, m.Session, request.Sequence, Now), isOrderedHere: true);
        _traces.Ordered(entry.Index, trace);
        PumpSoon();
        _backupHold.OnOrdered(request, Epoch);
    }

    /// <summary>Applies all entries up to <paramref name="index"/>, which are committed, and answers the clients that wait for them.</summary>
    protected void CommitAndAnswer(long index)
    {
        var replies = new Dictionary<string, List<Reply>>();
        CommitUpTo(index, (entry, applied) => _clients.CollectReply(entry, applied, replies));
        if (MayAnswerWrites)
            _clients.SendReplies(replies);
    }

    /// <summary>False when too few replicas hold the writes.</summary>
    protected virtual bool MayAnswerWrites => true;

    // ---- Clients that ask a replica that does not lead ----

    protected void OnRequestsElsewhere(Requests m)
    {
        if (!_numbers.IsNew(m.ReplyTo, m.Number))
            return;
        var stale = m.Items.Where(r => r.Kind is RequestKind.StaleRead || (r.Kind is RequestKind.Read && _settings.IsLossy)).ToList();
        if (stale.Count > 0 && !IsJoining)
            _clients.SendReplies(m.ReplyTo, m.Number, stale.ConvertAll(_clients.ReadStale).ConvertAll(_clients.Aged));
        if (stale.Count < m.Items.Count || IsJoining)
            _clients.Redirect(m.ReplyTo, Vouched(m));
    }

    /// <summary>The number of a message if no run of this replica has ordered or will order any of its commands, not even from a copy; 0 when that is not certain.</summary>
    private long Vouched(Requests m) => m.Run == 0 || m.Run == _environment.Run ? m.Number : 0;

    protected void Reply(string to, ReplicationMessage message) => _context.Reply(to, message);
}
