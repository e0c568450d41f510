using Actors.Membership;
using Actors.Replication.Directed;
using Akka.Actor;

namespace Actors.Replication.Chain;

/// <summary>One member of a chain. The head orders entries, each member saves and forwards them, and the tail commits them and answers the clients.</summary>
/// <remarks>
/// After van Renesse and Schneider, OSDI 2004. Views work as in every <see cref="DirectedReplica"/>. This file has the message tables and the neighbours.
/// <c>ChainReplica.Links.cs</c> has the messages along the chain, <c>ChainReplica.Lease.cs</c> the tail's reads by lease, <c>ChainReplica.Promises.cs</c> the length of leases,
/// <c>ChainReplica.AnyLink.cs</c> the reads at other links,
/// and <c>ChainReplica.Transfer.cs</c> the state for a new tail.
/// </remarks>
internal sealed partial class ChainReplica : DirectedReplica
{
    private MemberId _successor;        // none at the tail of a chain without a learner
    private Progress? _down;            // the progress of the successor; null while there is none
    private bool _greeted;              // true when this replica has sent a message to the successor in this view

    public ChainReplica(ReplicationEnvironment environment, GroupSettings settings, IActorRef writer) : base(environment, settings, writer)
        => _batches = new ReadBatches(NewRound());

    public static Props Props(ReplicationEnvironment environment, GroupSettings settings, IActorRef writer)
        => Akka.Actor.Props.Create(() => new ChainReplica(environment, settings, writer));

    public override TimeSpan Age => _serving && IsHead && IsTail ? TimeSpan.Zero : Now - _freshAt;

    private bool IsTail => _record?.View.Members[^1] == Id;

    // ---- Tables ----

    private void Head(object message)
    {
        switch (message)
        {
            case Requests m when IsForThisLink(m): OnReadsAtLink(m); break;
            case Requests m when !IsCutOff: OnRequests(m); break;
            case Pump: OnPump(); break;
            case Appended m: OnAppended(m); break;
            case Mismatch m: OnMismatch(m); break;
            case FetchState m: _transfer.Senders.OnFetch(m); break;
            case ReadsPassed m: OnReadsPassed(m); break;
            default: Common(message); break;
        }
    }

    // The tail uses the same table. It differs in how it handles durable entries and reads.
    private void Middle(object message)
    {
        switch (message)
        {
            case Append m: OnAppend(m); break;
            case AckDue: OnAckDue(); break;
            case PassReads m: OnPassReads(m); break;
            case Requests m when IsForThisLink(m): OnReadsAtLink(m); break;
            case Requests m when IsTail: OnRequestsAtTail(m); break;
            case LendState m: OnLendState(m); break;
            case Appended m: OnAppended(m); break;
            case Mismatch m: OnMismatch(m); break;
            case FetchState m: _transfer.Senders.OnFetch(m); break;
            default: Common(message); break;
        }
    }

    protected override void Common(object message)
    {
        switch (message)
        {
            case LeaseRenewed m when m.Epoch != ReadEpochs.InDoubt: OnLeaseRenewed(m); break;
            case AskVersion m: OnAskVersion(m); break;
            case CommittedVersion m: OnCommittedVersion(m); break;
            default: base.Common(message); break;
        }
    }

    // ---- Neighbours ----

    protected override void Unlink()
    {
        if (_serving)
            Context.Parent.Tell(new ReadsByLease(_settings.Id, false));
        (_successor, _down, _greeted, _leaseUntil) = (default, null, false, TimeSpan.Zero);
        base.Unlink();
        ForgetReads();
        ForgetDirtyReads();
    }

    /// <summary>Sets the neighbours in the order of the view. A learner comes after the tail.</summary>
    protected override void Link(GroupRecord record, bool isOld)
    {
        BeginPromises();
        if (ReadsAnywhere)
            LinkReaders(record);
        List<MemberId> line = [.. record.View.Members, .. record.View.Learners];
        var place = line.IndexOf(Id);
        _predecessor = place > 0 ? line[place - 1] : default;
        _successor = place + 1 < line.Count ? line[place + 1] : default;
        _down = _successor.IsNone ? null : new Progress(_successor, _log.Durable + 1, new Lag(_settings, Now), Now);
        if (IsTail && (isOld || !record.View.IsMember(record.Reader)))
            BeSilentForALease();        // an earlier run may not have waited long enough
    }

    protected override void Serve(GroupRecord record)
    {
        if (IsHead)
            Play(ReplicaRole.Head, Head);
        else if (IsTail)
            Play(ReplicaRole.Tail, Middle);
        else
            Play(ReplicaRole.Middle, Middle);
        if (AnswersByLease)
            Context.Parent.Tell(new ReadsByLease(_settings.Id, true));
    }

    protected override void Beat()
    {
        GiveUpLostBatch();
        ShortenPromise();
        AskTail();
        KeepTerms();
        Forward(greet: true);
        AdvanceCommit();        // commits entries that waited while the tail had to be silent
        if (UsesLeases)
            _meter.Lease(ReadsHere);
    }

    protected override KnownLevels LevelKnown => KnownLevels.Common(base.LevelKnown, _down?.LevelKnown ?? base.LevelKnown);

    protected override MemberId SilentFollower => _down is not null && IsSilent(_down) ? _successor : default;
}
