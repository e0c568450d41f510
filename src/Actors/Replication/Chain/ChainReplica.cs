using Actors.Membership;
using Actors.Replication.Directed;
using Akka.Actor;
using static Actors.Replication.ReplicaRole;

namespace Actors.Replication.Chain;

/// <summary>One member of a chain. The head orders entries, each member saves and forwards them, and the tail commits them and answers the clients.</summary>
/// <remarks>
/// After van Renesse and Schneider, OSDI 2004. Views work as in every <see cref="DirectedReplica"/>.
/// This file has the message table and the neighbours.
/// <c>ChainReplica.Links.cs</c> has the messages along the chain, <c>ChainReplica.Lease.cs</c> the tail's reads by lease, <c>ChainReplica.Promises.cs</c> the length of leases,
/// <c>ChainReplica.AnyLink.cs</c> the reads at other links,
/// and <c>ChainReplica.Transfer.cs</c> the state for a new tail.
/// </remarks>
internal sealed partial class ChainReplica : DirectedReplica
{
    private ChainLink? _toPredecessor;  // null at the head
    private ChainLink? _toSuccessor;    // null at the tail of a chain without a learner
    private Progress? _successorProgress;
    private bool _greeted;              // true when this replica has sent a message to the successor in this view

    public ChainReplica(ReplicationEnvironment environment, GroupSettings settings, IActorRef writer) : base(environment, settings, writer)
        => _batches = new ReadBatches(NewRound());

    public static Props Props(ReplicationEnvironment environment, GroupSettings settings, IActorRef writer)
        => LocalProps.Create(() => new ChainReplica(environment, settings, writer));

    private bool IsTail => _record?.View.Members[^1] == Id;

    /// <summary>The messages that only a chain has. Writes take the rows of the base class.</summary>
    protected override void DispatchByRole(object message)
    {
        switch (_role, message)
        {
            // Reads that run down the chain.
            case (Middle or Tail, PassReads m): OnPassReads(m); break;
            case (Head, ReadsPassed m): OnReadsPassed(m); break;

            // Reads by a lease: at the tail, or at any link.
            case (Tail, Requests m): OnRequestsAtTail(m); break;
            case (Head or Middle, Requests m) when IsForThisLink(m): OnReadsAtLink(m); break;
            case (_, AskVersion m): OnAskVersion(m); break;
            case (_, CommittedVersion m): OnCommittedVersion(m); break;
            case (_, LeaseRenewed m) when m.Epoch != ReadEpochs.InDoubt: OnLeaseRenewed(m); break;

            case (Middle or Tail, LendState m): OnLendState(m); break;
            default: base.DispatchByRole(message); break;
        }
    }

    // ---- Neighbours ----

    private MemberId Successor => _toSuccessor?.Member ?? default;

    protected override IActorRef RefOf(NodeId node)
    {
        if (node == _toSuccessor?.Member.Node)
            return _toSuccessor.Ref;
        if (node == _toPredecessor?.Member.Node)
            return _toPredecessor.Ref;
        return base.RefOf(node);
    }

    private ChainLink LinkTo(MemberId neighbour) => new(_environment.Peers, _settings.Id, neighbour);

    protected override void Unlink()
    {
        if (_serving)
            Context.Parent.Tell(new ReadsByLease(_settings.Id, false));
        _toPredecessor = null;
        _toSuccessor = null;
        _successorProgress = null;
        _greeted = false;
        _leaseUntil = TimeSpan.Zero;
        _confirmedBefore = Freshness.Never;
        base.Unlink();
        ForgetReads();
        ForgetDirtyReads();
    }

    /// <summary>Rewires the links to the neighbours in a new view. A learner comes after the tail.</summary>
    protected override void Link(GroupRecord record, bool mayHaveServed)
    {
        BeginPromises();
        if (ReadsAnywhere)
            LinkReaders(record);
        List<MemberId> line = [.. record.View.Members, .. record.View.Learners];
        var place = line.IndexOf(Id);
        _toPredecessor = place > 0 ? LinkTo(line[place - 1]) : null;
        _toSuccessor = place + 1 < line.Count ? LinkTo(line[place + 1]) : null;
        _predecessor = _toPredecessor?.Member ?? default;

        // The first Append finds out what the successor lacks. Its Mismatch lets GoBack send that again: the paper's list "Sent".
        _successorProgress = Successor.IsNone ? null : new Progress(Successor, _log.Durable + 1, new Lag(_settings, Now), Now);
        if (IsTail && (mayHaveServed || !record.View.IsMember(record.Reader)))
            BeSilentForALease();        // an earlier run may not have waited long enough
    }

    protected override void Serve(GroupRecord record)
    {
        if (IsHead)
            TakeRole(ReplicaRole.Head);
        else if (IsTail)
            TakeRole(ReplicaRole.Tail);
        else
            TakeRole(ReplicaRole.Middle);
        if (AnswersByLease)
            Context.Parent.Tell(new ReadsByLease(_settings.Id, true));
    }

    protected override void Beat()
    {
        GiveUpLostBatch();
        ShortenPromise();
        AskTail();
        UpdateGroupTerms();
        Forward(greet: true);
        AdvanceCommit();        // commits entries that waited while the tail had to be silent
        if (UsesLeases)
            _meter.Lease(ReadsHere);
        if (IsHead && _serving)
            MeasureLagOfChain();
    }

    // The head hears only its successor. Of the later members, it knows that they have what is committed.
    private void MeasureLagOfChain() => _meter.Lag(
    [
        .. from member in View!.Members.Skip(1)
           let held = member == Successor ? Math.Max(_successorProgress!.Match, _commit) : _commit
           select (member.Node, _log.Last.Index - held),
    ]);

    protected override KnownLevels LevelKnown => KnownLevels.Common(base.LevelKnown, _successorProgress?.LevelKnown ?? base.LevelKnown);

    protected override MemberId SilentFollower => _successorProgress is not null && IsSilent(_successorProgress) ? Successor : default;
}
