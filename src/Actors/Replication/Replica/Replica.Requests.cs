using System.Diagnostics;
using System.Text;
using Actors.Membership;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>Requests of clients: a replica orders, refuses or redirects them, and answers reads that it may serve.</summary>
internal abstract partial class Replica
{
    protected readonly PendingWrites _pending = new();
    protected readonly RepeatedReads _repeatedReads = new();
    protected readonly AnswerBudget _answerBudget = new();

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
        SendReplies(m.ReplyTo, m.Number, answers.ConvertAll(Aged));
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

    /// <summary>See <see cref="Replies.ReadsHere"/>.</summary>
    protected virtual bool ReadsHere => false;

    /// <summary>See <see cref="Replies.Readers"/>.</summary>
    protected virtual IReadOnlyList<NodeId> Readers => [];

    /// <summary>Answers from the present state if no other replica can lead meanwhile; null when that is not certain.</summary>
    protected virtual List<Reply>? ReadByLease(List<Request> reads) => null;

    /// <summary>Orders the request or adds it to the waiting reads. Returns a reply when the request can be answered at once.</summary>
    protected Reply? Answer(Requests m, in Request request)
    {
        switch (request.Kind)
        {
            case RequestKind.StaleRead:
                return ReadStale(request);
            case RequestKind.BarrierRead:
                return QueueRead(m, request);
        }

        if (request.Kind is RequestKind.Command && request.Payload.Length > _settings.MaxCommandBytes)
            return Refused(m, request, Outcome.TooLarge, $"the command of {request.Payload.Length} bytes is over max-command-bytes ({_settings.MaxCommandBytes})");
        if (request.Kind is RequestKind.Register)
        {
            if (KnowsReplies && _applier.WhyNoSession(_logTime.Now) is { Length: > 0 } full)
                return Refused(m, request, Outcome.Overloaded, full);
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
                    case Seen.UnknownSession when m.Session.Index <= _applier.Position.Index: return Refused(m, request, Outcome.Expired, "the session has expired");
                }
            }
        }

        if (_applier.Identity.RefusalOf(request) is { } misfit)
            return Refused(m, request, misfit.Outcome, misfit.Reason);
        var changesKeys = request.Kind is RequestKind.Command || Operations.Operation.IsOfBacklog(request.Payload.Span);
        if (changesKeys && _applier.WhyClosed() is { } closed)
            return Refused(m, request, Outcome.Unavailable, closed);
        if (_backupHold.Defers(request, Epoch))
        {
            _deferred.Add(m, request, Epoch);
            return null;
        }

        if (_pending.Count >= _settings.MaxPendingEntries || _pending.Bytes >= _settings.MaxPendingBytes)
            return Refused(m, request, Outcome.Overloaded, $"{_pending.Count} entries of {_pending.Bytes} bytes are waiting for their commit already");
        if (request.Kind is RequestKind.Command && _pending.Budget is { HasRoom: false })
            return Refused(m, request, Outcome.Overloaded, RequestBudget.Refusal);
        if (!MayOrder)
            return WhyNotOrdered.Length == 0 ? null : Refused(m, request, Outcome.Unavailable, WhyNotOrdered);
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
        Await(new PendingWrite(entry.Index, entry.Bytes, request.Kind, m.ReplyTo, m.Session, request.Sequence, Now), isOrderedHere: true);
        _traces.Ordered(entry.Index, trace);
        PumpSoon();
        _backupHold.OnOrdered(request, Epoch);
    }

    protected void Await(in PendingWrite write, bool isOrderedHere)
    {
        _pending.Add(write, isOrderedHere);
        _meter.Queue(_pending.Count, _pending.Bytes);
    }

    /// <summary>Finds the write that waits for the committed entry at <paramref name="index"/>. Earlier writes are dropped, because other replicas have answered them.</summary>
    protected bool TakePending(long index, out PendingWrite write)
    {
        while (_pending.TryTake(index, out write))
        {
            _meter.Committed(Now - write.At);
            _meter.Queue(_pending.Count, _pending.Bytes);
            _traces.Committed(write.Index);
            if (write.Index == index)
                return true;
        }

        return false;
    }

    protected Reply Refused(Requests m, in Request request, Outcome outcome, string why)
    {
        if (outcome is Outcome.Overloaded)
            _meter.Refused();
        return new(request.Kind, request.Sequence, m.Session, 0, new Applied(outcome, default, 0, why));
    }

    /// <summary>Applies all entries up to <paramref name="index"/>, which are committed, and answers the clients that wait for them.</summary>
    protected void CommitAndAnswer(long index)
    {
        var replies = new Dictionary<string, List<Reply>>();
        CommitUpTo(index, (entry, applied) => CollectReply(entry, applied, replies));
        if (MayAnswerWrites)
            SendReplies(replies);
    }

    /// <summary>False when too few replicas hold the writes.</summary>
    protected virtual bool MayAnswerWrites => true;

    protected void CollectReply(LogEntry entry, Applied applied, Dictionary<string, List<Reply>> replies)
    {
        if (!TakePending(entry.Index, out var pending))
            return;
        if (!replies.TryGetValue(pending.ReplyTo, out var items))
            replies.Add(pending.ReplyTo, items = []);
        var session = pending.Kind is RequestKind.Register ? _applier.SessionOf(entry) : pending.Session;
        items.Add(new Reply(pending.Kind, pending.Sequence, session, 0, applied));
    }

    // ---- Clients that ask a replica that does not lead ----

    protected void OnRequestsElsewhere(Requests m)
    {
        if (!_numbers.IsNew(m.ReplyTo, m.Number))
            return;
        var stale = m.Items.Where(r => r.Kind is RequestKind.StaleRead || (r.Kind is RequestKind.Read && _settings.IsLossy)).ToList();
        if (stale.Count > 0 && !IsJoining)
            SendReplies(m.ReplyTo, m.Number, stale.ConvertAll(ReadStale).ConvertAll(Aged));
        if (stale.Count < m.Items.Count || IsJoining)
            Redirect(m.ReplyTo, Vouched(m));
    }

    /// <summary>The number of a message if no run of this replica has ordered or will order any of its commands, not even from a copy; 0 when that is not certain.</summary>
    private long Vouched(Requests m) => m.Run == 0 || m.Run == _environment.Run ? m.Number : 0;

    // ---- Replies ----

    protected void Redirect(string client, long number) => Reply(client, new Redirect(_settings.Id, _environment.Node, KnownLeader, number, IsCutOff) { Run = _environment.Run });

    /// <summary>The leader that clients should ask, if it was heard lately.</summary>
    protected abstract NodeId KnownLeader { get; }

    /// <summary>True when this replica knows of no quorum on its side of a partition, so no replica there can serve.</summary>
    protected abstract bool IsCutOff { get; }

    /// <summary>The age of a stale read: the time since this replica last heard from the replica that sends it entries.</summary>
    protected abstract TimeSpan Age { get; }

    // Reading the state may take time, so the age is determined after each read,
    // and once more when all replies of the message are ready.
    private Reply Aged(Reply reply) => reply.Kind is RequestKind.StaleRead ? reply with { AgeMs = (long)Age.TotalMilliseconds } : reply;

    protected Reply ReadStale(Request request) => ReadNow(request) with { AgeMs = (long)Age.TotalMilliseconds };

    protected Reply ReadNow(Request request)
    {
        var start = Now;
        var result = _answerBudget.IsSpent ? AnswerBudget.Skipped : _answerBudget.Count(_applier.Query(request.Payload));
        _repeatedReads.Queried(start, Now);
        return new(request.Kind, request.Sequence, default, 0, result);
    }

    /// <summary>Answers a client. <paramref name="number"/> is that of <see cref="Replies"/>. A reply to a read may be a page long, so the replies are split into messages that fit one frame.</summary>
    protected void SendReplies(string client, long number, List<Reply> items)
    {
        _answerBudget.EndBatch(items);
        for (var from = 0; from < items.Count;)
        {
            var (to, bytes) = (from, 0);
            while (to < items.Count && (to == from || bytes + SizeOf(items[to].Result) <= GroupSettings.MaxBatchBytes))
                bytes += SizeOf(items[to++].Result);
            var batch = from == 0 && to == items.Count ? items : items.GetRange(from, to - from);
            var message = new Replies(_settings.Id, _environment.Node, number, batch)
            {
                Run = _environment.Run,
                ReadsHere = ReadsHere,
                Readers = Readers,
                IsLossy = _settings.IsLossy,
            };
            LargeAnswer.Send(message, client, _environment.Peers, Context.Parent);
            from = to;
        }

        static int SizeOf(Applied result) => result.Payload.Length + Encoding.UTF8.GetByteCount(result.Error.AsSpan()) + 64;
    }

    protected void SendReplies(IReadOnlyDictionary<string, List<Reply>> byClient)
    {
        foreach (var (client, items) in byClient)
            SendReplies(client, 0, items);
    }

    protected void Reply(string to, ReplicationMessage message) => _context.Reply(to, message);
}
