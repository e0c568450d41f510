using Actors.Membership;

namespace Actors.Replication.Chain;

/// <summary>With <see cref="ReadGuard.Any"/>, the links before the tail answer reads too (CRAQ: Terrace and Freedman, USENIX ATC 2009).</summary>
/// <remarks>
/// While a link holds a lease, every committed entry has passed through its log. So its answer is the latest one, unless an entry in flight may change it. Then
/// the link asks the tail for its commit index, and applies the entries up to there.
/// </remarks>
internal sealed partial class ChainReplica
{
    private readonly ReadRounds _dirtyReads = new();
    private DirtyKeys? _dirty;
    private GroupRecord? _linked;       // the last view in which this run had a place
    private NodeId[] _readers = [];
    private long _asked, _answered;     // the numbers of the last question to the tail, and of the last answer

    private bool ReadsAnywhere => _settings.Reads is ReadGuard.Any;

    private bool AnswersByLease => ReadsAnywhere || (UsesLeases && IsTail);

    private bool LinkLeaseHolds => ReadsAnywhere && _serving && !IsTail && Now < _leaseUntil;

    public override IReadOnlyList<NodeId> Readers => _readers;

    /// <summary>
    /// A member that stays gives up its lease when it joins the view. The lease of any other member must run out. Every link notes that, because a later view
    /// may make it the tail. A link that has missed a view does not know which member was left out, so it waits too.
    /// </summary>
    private void LinkReaders(GroupRecord record)
    {
        if (_linked?.Epoch.Next() != record.Epoch || !_linked.View.Members.All(record.View.IsMember))
            BeSilentForALease();
        if (_linked is null)
            _asked = _answered = NewRound() & (long.MaxValue >> 1);       // an answer to an earlier run must not fit a question of this one
        _linked = record;
        _readers = [.. record.View.Members.Select(member => member.Node)];
    }

    private void ForgetDirtyReads()
    {
        _dirty?.Clear();
        _answered = _asked;
        foreach (var client in _dirtyReads.Clear())
            _clients.Redirect(client, 0);
    }

    private bool IsForThisLink(Requests m) => LinkLeaseHolds && _dirtyReads.Count < _settings.MaxPendingEntries && m.Items.All(request => request.Kind is RequestKind.Read);

    private void OnReadsAtLink(Requests m)
    {
        if (!_admission.IsNew(m))
            return;
        (_dirty ??= new DirtyKeys(_applier, _queries)).Update(_log);
        var (clean, start) = (new List<Reply>(m.Items.Count), Now);
        foreach (var request in m.Items)
        {
            if (_clients.AnswerBudget.IsSpent)
                break;
            if (_dirty.QueryClean(request) is { } answer)
                clean.Add(new Reply(request.Kind, request.Sequence, default, 0, _clients.AnswerBudget.Count(answer, _queries.WasOverdue)));
            else
                _dirtyReads.Add(_asked, m.ReplyTo, request);
        }

        _clients.RepeatedReads.Queried(start, Now);
        AnswerAtLink(m.ReplyTo, m.Number, clean);
        if (_answered == _asked)
            AskTail();
    }

    /// <summary>All waiting reads share one question. Each heartbeat asks again, because a question or its answer may be lost.</summary>
    private void AskTail()
    {
        if (_dirtyReads.Count > 0)
            Send(_record!.View.Members[^1].Node, new AskVersion(_settings.Id, Epoch, Id, ++_asked));
    }

    private void OnAskVersion(AskVersion m)
    {
        if (HasLatest)
            Send(m.From.Node, new CommittedVersion(_settings.Id, Epoch, Id, m.Number, _commit));
    }

    private void OnCommittedVersion(CommittedVersion m)
    {
        if (m.Number <= _answered || m.Number > _asked)
            return;
        _answered = m.Number;
        if (m.Commit > _commit && !_predecessor.IsNone)
            AcknowledgeSoon();
        CommitUpTo(m.Commit, (entry, _) => DropCaller(entry));
        foreach (var (client, replies) in _dirtyReads.Answer(_answered, _clients.ReadNow))
            AnswerAtLink(client, 0, replies);
        if (_answered == _asked)
            AskTail();
    }

    // As at the tail, the lease is checked after the state was read.
    private void AnswerAtLink(string client, long number, List<Reply> replies)
    {
        if (LinkLeaseHolds)
            _clients.SendReplies(client, number, replies);
        else
            _clients.Redirect(client, number);
    }
}
