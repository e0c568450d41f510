using Actors.Membership;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>Cuts the log below the position that the stored state covers. A replica that lacks entries from before the cut gets the state instead.</summary>
internal abstract partial class Replica
{
    protected readonly Transfers _transfers = new();

    // ---- Cutting ----

    // A state transfer that is under way needs the log from its position on.
    private long MayCutUpTo
    {
        get
        {
            var covered = Math.Min(_applier.FlushedIndex, _commit);     // the state of a lossy group's primary may be ahead of the commit
            covered = Math.Min(covered, _replacement.KeptFrom);
            return Math.Min(covered, Math.Min(KeptFrom, _transfers.KeptFrom));
        }
    }

    private bool OwesCut => _log.Base.Position.Index < _applier.ReplayBarrier;

    protected void CutLog()
    {
        if (_records.Genesis.IsEmpty)
            return;
        if (OwesCut)
            _log.CutAll(Math.Min(_applier.ReplayBarrier, MayCutUpTo));
        _log.Cut(MayCutUpTo);
        _store.Save();
        TrimWhenQuiet();
    }

    /// <summary>The log after this index is kept, because a follower with the state up to this index needs it.</summary>
    protected virtual long KeptFrom =>
        _followers.Count == 0 ? long.MaxValue : _followers.All.Min(follower => follower.KeptFrom(_log.Last.Index, _log.Bytes));

    // ---- Primary ----

    /// <summary>Tells a replica whose log ends before this one begins to fetch the state. Every heartbeat repeats the offer until the replica has the state.</summary>
    protected virtual void OfferState(Progress progress)
    {
        progress.LacksState = true;
        OfferState(progress.Id);
    }

    protected void OfferState(MemberId to)
    {
        if (_transfers.OfferTo(to) is not { } offer)
        {
            var keys = _store.Keys.State(_log.Base.Generation);
            var snapshot = _environment.Store.SnapshotOfState();
            var (position, _, _) = Applier.ReadStamp(snapshot.Scan(Table.State, keys.Of(Applier.PositionKey), keys.End).First().Value);
            offer = new StateOffer(_settings.Id, Epoch, Id, to, position, _records.Genesis) { Level = _applier.Level };
            var (peers, group, node) = (_environment.Peers, _settings.Id, to.Node);
            _transfers.Send(Context.ActorOf(StateSender.Props(snapshot, keys, offer, ChunkBytes, chunk => peers.Replica(node, group).Tell(chunk, ActorRefs.NoSender))), offer);
            _logger.Info("[{0}] {1} needs entries that are cut from the log; offering it the state at {2}", _settings.Id, to, position);
        }

        Send(to.Node, offer);
    }

    protected void OnFetchState(FetchState m) => _transfers.SenderTo(m.From).Tell(m);

    protected void EndTransferTo(Progress progress)
    {
        progress.TookState(_log.Last.Index, Math.Max(_log.Bytes, _settings.LogLimitBytes));
        StopSender(progress.Id);
    }

    protected void StopSender(MemberId receiver) => Stop(_transfers.EndSending(receiver));

    protected void StopSenders()
    {
        foreach (var sender in _transfers.EndSending())
            Stop(sender);
    }

    private static void Stop(IActorRef transfer)
    {
        if (!transfer.IsNobody())
            Context.Stop(transfer);
    }

    // ---- Receiver ----

    /// <summary>True when this replica may take the state from <paramref name="from"/>.</summary>
    protected virtual bool MayOffer(MemberId from) => from.Node == Source;

    protected void OnStateOffer(StateOffer m)
    {
        if (m.To != Id || !MayOffer(m.From) || m.Position.Index <= _commit || (_transfers.Fetching is { } present && present.Position == m.Position && present.From == m.From))
            return;
        _store.NoteLevel(m.Level);
        AbandonReplacement("it has fallen behind the log, and takes the state that the group offers");
        StopReceiver();
        _logger.Info("[{0}] {1} fetches the state at {2} from {3}", _settings.Id, _environment.Node, m.Position, m.From.Node);
        var (peers, group, from) = (_environment.Peers, _settings.Id, m.From.Node);
        var receiver = Context.ActorOf(StateReceiver.Props(
            _environment.Store, _writer, _store.Keys.State(OtherGeneration), m, _settings, _environment.Clock, fetch => peers.Replica(from, group).Tell(fetch, ActorRefs.NoSender)));
        _transfers.Fetch(receiver, m);
    }

    protected void OnStateChunk(StateChunk m)
    {
        if (_store.Space is SpaceLevel.Exhausted)
            StopReceiver();     // a later transfer continues with the rows that have arrived
        if (m.To == Id)
            _transfers.Receiver.Tell(m);
    }

    protected void StopReceiver() => Stop(_transfers.EndFetching());

    protected byte OtherGeneration => (byte)(1 - _log.Base.Generation);

    private long? FetchedBytes => (_transfers.Fetching ?? _replacement.Fetching) is null
        ? null
        : _environment.Store.EstimateBytes(Table.State, _store.Keys.State(OtherGeneration).Of([]), _store.Keys.State(OtherGeneration).End);

    /// <summary>Replaces log and state by the received state, in one atomic write. A new run starts from it.</summary>
    protected void OnStateReceived(StateReceived m)
    {
        if (m.Offer != _transfers.Fetching)
            return;
        StopReceiver();
        var (position, hash, timestamp) = StampOf(m);
        if (position.Index <= _commit)
            return;     // the log has reached that position meanwhile

        _store.Save();
        var writes = new WriteSet();
        writes.DeleteRange(Table.Log, _store.Keys.Entry(0), _store.Keys.Entry(long.MaxValue));
        SwitchGeneration(writes, new LogBase(position, hash, timestamp, OtherGeneration));
        writes.Put(Table.Meta, _store.Keys.Genesis, m.Offer.Genesis);
        writes.Put(Table.Meta, _store.Keys.Membership, _records.MembershipAt(position.Index));
        _store.EndRun(writes);
    }

    private (LogPosition Position, UInt128 Hash, long Timestamp) StampOf(StateReceived m)
    {
        var stamp = Applier.ReadStamp(_environment.Store.Get(Table.State, _store.Keys.State(OtherGeneration).Of(Applier.PositionKey))
            ?? throw new InvariantViolation($"the state received from {m.Offer.From} does not say where it stands"));
        InvariantViolation.Require(
            stamp.Position == m.Offer.Position,
            $"{m.Offer.From} offered the state at {m.Offer.Position} and sent the one at {stamp.Position}");
        return stamp;
    }

    /// <summary>Adds the writes that drop the state in use, and put the received one in its place.</summary>
    private void SwitchGeneration(WriteSet writes, LogBase start)
    {
        writes.DeleteRange(Table.State, _store.StateKeys.Of([]), _store.StateKeys.End);
        writes.DeleteRange(Table.State, _store.Keys.Events.Of([]), _store.Keys.Events.End);
        writes.Put(Table.Meta, _store.Keys.Base, (start with { Generation = OtherGeneration }).Encode());
    }

    private void ChangingOver(object message)
    {
        switch (message)
        {
            case ReplicaStore.RunEnded m: m.Done?.Invoke(); Context.Stop(Self); break;
            case StoreFailed m: throw new StoreFailedException(m.Reason);
            case StatusRequest m: OnStatusRequest(m); break;
            case ReplicationMessage or Subscribe or Unsubscribe or Operations.Freeze when _isLeavingMode: Context.Parent.Tell(new ForNextRun(_settings.Id, [message])); break;
            case Subscribe m: _watchers.Add(m); break;      // the watch ends with this run
            case AskRevision m: m.Complete(_applier.Revision); break;
        }
    }

    // Each receiver has some chunks on their way, as pieces and as bytes.
    private int ChunkBytes => (int)Math.Min(
        _settings.TransferChunkBytes,
        Math.Max(4 << 10, _store.Memory.Transfers / (2 * StateRange.ChunksPerFetch * _settings.InitialMembers.Count)));
}
