using System.Diagnostics;
using Actors.Membership;

namespace Actors.Replication;

/// <summary>Requests of clients: a replica orders, refuses or redirects them, and answers reads that it may serve.</summary>
internal abstract partial class Replica
{
    protected readonly PendingWrites _pending;

    public abstract NodeId KnownLeader { get; }

    public abstract bool IsCutOff { get; }

    public TimeSpan Age
    {
        get
        {
            var now = Now;
            ConfirmFreshness(now);
            return _freshness.AgeAt(now);
        }
    }

    public virtual bool ReadsHere => false;

    public virtual IReadOnlyList<NodeId> Readers => [];

    public abstract bool KnowsReplies { get; }

    public abstract bool MayOrder { get; }

    public virtual string WhyNotOrdered => "";

    public long NextTimestamp => _logTime.Now;

    // ---- At the leader ----

    protected void OnRequests(Requests m)
    {
        if (!_admission.IsNew(m))
            return;
        // The message may be a copy of one that another run has refused. The client of that one relies on it that no replica orders the command.
        if (m.Session != LogPosition.Zero && m.Run != _environment.Run)
        {
            Reply(m.ReplyTo, new Redirect(_settings.Id, _environment.Node, _environment.Node, Vouched(m), false) { Run = _environment.Run });
            return;
        }

        if (MayRiseFurther || UntoldLoss is not null)
            UpdateGroupTerms();        // before the first commands of a new group, and before the first commands after a loss
        var (answers, reads) = (new List<Reply>(), new List<Request>());
        for (var i = 0; i < m.Items.Count; i++)
        {
            if (m.Items[i].Kind is RequestKind.Read)
                reads.Add(m.Items[i]);
            else if (OnRequest(m, m.Items[i]) is { } reply)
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
    private Reply? OnRequest(Requests m, in Request request)
    {
        if (request.Kind is RequestKind.StaleRead)
            return _clients.ReadStale(request);
        if (request.Kind is RequestKind.BarrierRead)
            return QueueRead(m, request);

        return CarryOut(m, request, _admission.Decide(m, request));
    }

    private Reply? CarryOut(Requests m, in Request request, in AdmissionDecision decision)
    {
        switch (decision.Verdict)
        {
            case AdmissionVerdict.Answer:
                return decision.Reply;
            case AdmissionVerdict.Order:
                return Order(m, request, decision);
            case AdmissionVerdict.AnswerAfterRound:
                _admission.HoldRefusal(m, decision.Reply, DemandReadRound());
                PumpSoon();
                break;
        }

        return null;
    }

    /// <summary>Appends the request. Only a command that turns out to need room on a full disk has a reply.</summary>
    private Reply? Order(Requests m, in Request request, in AdmissionDecision decision)
    {
        BeginWork();
        var trace = TraceOf(m, request);
        var draft = DraftOf(m, request, decision.WallTime, trace);
        if (decision.Limit is { NeedsRehearsal: true } limit && !_lookAhead!.Fits(Epoch, _logTime.Now, draft, limit))
            return CarryOut(m, request, _admission.RefuseForSpace(m, request, limit.Refusal));
        var entry = _lookAhead?.Append(Epoch, _logTime.Now, draft, decision.Limit) ?? _log.Append(Epoch, _logTime.Now, draft);
        var write = new PendingWrite(entry.Index, entry.Bytes, request.Kind, m.ReplyTo, m.Session, request.Sequence, Now);
        _clients.Await(write, isOrderedHere: true);
        _traces.Ordered(entry.Index, trace);
        PumpSoon();
        _admission.OnOrdered(request);
        return null;
    }

    private EntryDraft DraftOf(Requests m, in Request request, long wallTime, ActivityContext trace)
    {
        if (request.Kind is RequestKind.Register)
            return new EntryDraft(EntryKind.Register, default, 0, 0, default, default);
        var kind = request.Kind is RequestKind.Operation ? EntryKind.Operation : EntryKind.Command;
        var storesTrace = wallTime > 0 && _applier.Level >= GroupLevel.StoredTraces && _applier.Backlog!.Rows.MayHaveEffects;
        return new EntryDraft(kind, m.Session, request.Sequence, m.Lowest, request.Token, _batchSizer.Cut(kind, request.Payload))
        {
            WallTime = wallTime,
            Trace = storesTrace ? new StoredTrace(trace) : default,
        };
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

    private void OnClockReport(ClockReport m)
    {
        if (m.Run != _environment.Run)
            return;
        _groupClock.Note(m);
        _backlog.OnClockReport();
        Resume(_admission.EndWaitForClocks());
    }

    private void Resume(List<(Requests Message, Request Request)> deferred)
    {
        if (!IsLeader || IsClosed)
            return;
        foreach (var (message, request) in deferred)
        {
            if (OnRequest(message, request) is { } reply)
                _clients.SendReplies(message.ReplyTo, message.Number, [reply]);
        }
    }

    // ---- Clients that ask a replica that does not lead ----

    protected void OnRequestsElsewhere(Requests m)
    {
        if (!_admission.IsNew(m))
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
