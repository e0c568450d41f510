using Actors.Membership;

namespace Actors.Replication.Chain;

/// <summary>The messages along a chain: entries and reads go from the head to the tail, and acknowledgements go back.</summary>
/// <remarks>
/// A member forwards an entry only when it holds the entry durably. So after any crash, its log contains the log of its successor ("Update Propagation
/// Invariant", section 3.2). An entry that the tail holds durably is on all members, and is therefore committed.
/// </remarks>
internal sealed partial class ChainReplica
{
    private readonly ReadBatches _batches;
    private TimeSpan _confirmedBefore = Freshness.Never;        // all members before this one were in the epoch at this time

    // ---- Entries ----

    protected override long Sendable => _log.Durable;

    public override long HeldByFollowers => _successorProgress?.Match ?? long.MaxValue;

    // Every member has the committed entries.
    public override long HeldByAllNodes =>
        _serving && View is { } view && view.Nodes.All(node => view.Members.Any(member => member.Node == node)) ? _commit : 0;

    public override Progress? NextLink => _successorProgress;

    protected override Progress? ProgressOf(MemberId id) => _successorProgress?.Id == id ? _successorProgress : null;

    protected override void OnPump()
    {
        EndPump();
        if (!_serving || !IsHead)
            return;
        _store.Save();
        PassNextBatch();
    }

    // Each member knows the waiting clients, because it may become the tail, which answers them. After a failure some addresses are lost, and those clients ask again.
    protected override void OnEntriesTaken(Append m)
    {
        _promisedBefore = m.Promise;
        for (var i = 0; i < m.Callers.Count; i++)
        {
            var (entry, caller) = (m.Entries[i], m.Callers[i]);
            if (caller.IsNone || entry.Index <= Math.Max(_commit, _pending.Last))
                continue;
            var kind = entry.Kind is EntryKind.Register ? RequestKind.Register : RequestKind.Command;
            var write = new PendingWrite(entry.Index, entry.Bytes, kind, caller.ReplyTo, entry.Session, caller.Sequence, Now);
            _clients.Await(write, isOrderedHere: false);
        }
    }

    // A learner answers no clients, so it does not need their addresses.
    protected override IReadOnlyList<Caller> CallersOf(IReadOnlyList<LogEntry> entries)
        => _record!.View.IsMember(Successor) ? _pending.CallersOf(entries[0].Index, entries[^1].Index) : [];

    protected override void OnDurable()
    {
        Forward(greet: false);
        AdvanceCommit();
        if (!_predecessor.IsNone)
            AcknowledgeSoon();
        AskDirectoryIfDue();
    }

    /// <summary>
    /// Sends the entries that the successor may lack. With <paramref name="greet"/>, and at first contact in a view, at least an empty message is sent, and the successor answers with the
    /// entries that it holds.
    /// </summary>
    private void Forward(bool greet)
    {
        if (_successorProgress is null || !MaySend)
            return;
        Ship(_successorProgress, greet || !_greeted);
        _greeted = true;
    }

    // ---- Acknowledgements ----

    protected override void OnAppended(Appended m)
    {
        if (_successorProgress is null || m.From != _successorProgress.Id)
            return;
        Note(_successorProgress, m);
        _promisedAfter = m.Promise;
        if (!IsTail && m.Commit > _commit)
        {
            CommitUpTo(Math.Min(m.Commit, _log.Durable), (entry, _) => DropCaller(entry));
            if (!_predecessor.IsNone)
                AcknowledgeSoon();
        }

        if (MaySend)
            Ship(_successorProgress, greet: false);
        if (IsTail && !MustBeSilent)
            PromoteIfCaughtUp(_successorProgress);
    }

    private void DropCaller(LogEntry entry) => _clients.TakePending(entry.Index, out _);

    // A restarted member may keep its epoch, but numbers its messages from the start. A number that this run has not used belongs to an earlier run.
    protected override void OnMismatch(Mismatch m)
    {
        if (MaySend && _successorProgress is not null && m.From == _successorProgress.Id && m.Number <= _number)
            GoBack(_successorProgress, m);
    }

    /// <summary>At the tail: commits the entries that are durable here, because all members before it hold them as well. Then it answers the clients and tells its predecessor.</summary>
    protected override void AdvanceCommit()
    {
        if (!_serving || !IsTail || !PromiseIsDurable || MustBeSilent)
            return;
        var index = IsHead ? _log.Durable : Math.Min(_upstream.Matched, _log.Durable);
        if (index > _commit)
        {
            CommitAndAnswer(index);
            if (!_predecessor.IsNone)
                AcknowledgeSoon();
        }

        while (_batches.TryTakeHeld(_commit, out var reads))
            AnswerReads(reads);
    }

    // ---- The age of stale reads. A later view may continue with any one member, so all must confirm the epoch. ----

    protected override TimeSpan ConfirmedToSource => ConfirmedAfter(Now);

    protected override TimeSpan ConfirmedByMembers(TimeSpan now, Progress? receiver) =>
        Freshness.Earlier(ConfirmedBefore(now), ConfirmedAfter(now));

    // The successor of the tail is a learner, which relies on the tail as a backup does on its primary.
    protected override TimeSpan ConfirmedTo(Progress follower) => IsTail ? ConfirmedByMembers(Now, follower) : ConfirmedBefore(Now);

    protected override void OnConfirmed(long index, TimeSpan time)
    {
        if (_role is ReplicaRole.Learner)
            base.OnConfirmed(index, time);
        else
            _confirmedBefore = Freshness.Later(_confirmedBefore, time);
    }

    private TimeSpan ConfirmedBefore(TimeSpan now) => IsHead ? now : _confirmedBefore;

    // The acknowledgement that confirms a time also commits here all that the tail had committed by then.
    private TimeSpan ConfirmedAfter(TimeSpan now) => HasLatest ? now
        : IsTail ? Freshness.Never
        : _successorProgress?.ConfirmedAt ?? Freshness.Never;

    // ---- Reads ----

    // This replica may be the head of an earlier view without knowing it. So reads go down the chain like entries, and a member that has joined a later view stops them.
    protected override Reply? QueueRead(Requests m, in Request request)
    {
        if (_batches.Count >= _settings.MaxPendingEntries)
            return _clients.Refusal(m, request, Outcome.Overloaded, $"{_batches.Count} reads are waiting already");
        _batches.Add(m.ReplyTo, request);
        PumpSoon();
        return null;
    }

    protected override long DemandReadRound()
    {
        _batches.Demand();
        return _batches.Number;
    }

    private void PassNextBatch()
    {
        if (_batches.TakeNext(Now, GroupSettings.MaxBatchBytes) is { } reads)
            Pass(new PassReads(_settings.Id, Epoch, Id, default, _batches.Number, _entered, reads));
    }

    private void OnPassReads(PassReads m)
    {
        if (_serving && m.To == Id && m.From == _predecessor)
            Pass(m);
    }

    /// <summary>Passes reads to the next member. The tail answers them when it has committed everything that earlier tails had committed.</summary>
    private void Pass(PassReads reads)
    {
        if (!IsTail)
        {
            Send(Successor.Node, reads with { From = Id, To = Successor });
            return;
        }

        _batches.Hold(Math.Max(reads.Floor, _entered), reads);
        AdvanceCommit();
    }

    private void AnswerReads(PassReads reads)
    {
        var replies = new Dictionary<string, List<Reply>>();
        foreach (var item in reads.Items)
        {
            if (!replies.TryGetValue(item.ReplyTo, out var answers))
                replies.Add(item.ReplyTo, answers = []);
            answers.Add(_clients.ReadNow(item.ToRequest()));
        }

        _clients.SendReplies(replies);
        var done = new ReadsPassed(_settings.Id, Epoch, Id, reads.Batch);
        if (IsHead)
            OnReadsPassed(done);
        else
            Send(_record!.View.Members[0].Node, done);
    }

    private void OnReadsPassed(ReadsPassed m)
    {
        if (m.Batch == _batches.Number)
            _admission.ReleaseRefusals(m.Batch);
        if (_batches.End(m.Batch))
            PumpSoon();
    }

    // Gives up a batch that was lost on the way. Its clients ask again.
    private void GiveUpLostBatch()
    {
        if (_batches.IsLost(Now, _settings.ElectionTimeout) && _batches.End(_batches.Number))
            PumpSoon();
    }

    private void ForgetReads()
    {
        foreach (var client in _batches.Clear())
            _clients.Redirect(client, 0);
    }
}
