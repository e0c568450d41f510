using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>Copies another replica's state into the spare generation of this one, and then switches the two generations.</summary>
/// <remarks>
/// A catch-up is Raft's InstallSnapshot: the follower lacks entries that are cut, so the state also replaces its log.
/// A replacement is an operator's order, and keeps the log. The order is an entry, so both sides know the position without an offer.
/// It belongs to no view: its messages have no member ids, and the number of their sender's run in place of an epoch.
/// </remarks>
internal sealed class SnapshotTransfer(ReplicaContext context, ReplicaStore store, IActorRef writer)
{
    private static readonly TimeSpan SourceTimeout = TimeSpan.FromSeconds(15);

    private readonly ReplicationEnvironment _environment = context.Environment;
    private readonly GroupSettings _settings = context.Settings;
    private Download? _download;

    public SnapshotSenders Senders { get; } = new(context, store);

    public bool IsFetching => _download is not null;

    public bool IsReplacing => _download is { IsReplacement: true };

    public long? FetchedBytes => IsFetching ? store.BytesOf(SpareKeys) : null;

    /// <summary>The log after this index is kept, because it is applied to a state that is on its way.</summary>
    public long KeptFrom => Math.Min(Senders.KeptFrom, IsReplacing ? _download!.Offer.Position.Index : long.MaxValue);

    private byte SpareGeneration => (byte)(1 - store.Log.Base.Generation);

    private StateKeys SpareKeys => store.Keys.State(SpareGeneration);

    /// <summary>Begins a catch-up. The protocol has checked the sender of the offer.</summary>
    public void OnOffer(StateOffer m)
    {
        var isRepeated = _download?.Offer is { } present && present.Position == m.Position && present.From == m.From;
        if (isRepeated || LogHolds(m.Position))
            return;
        store.NoteLevel(m.Level);
        AbandonReplacement("it has fallen behind the log, and takes the state that the group offers");
        context.Logger.Info("[{0}] {1} fetches the state at {2} from {3}", _settings.Id, _environment.Node, m.Position, m.From.Node);
        StartDownload(m, m.From.Node);
    }

    /// <summary>Takes this replica's side in the replacement that the entry at <paramref name="position"/> orders.</summary>
    public void OnReplacementOrder(ReplacementOrder order, LogPosition position)
    {
        var offer = new StateOffer(_settings.Id, new Epoch(_environment.Run), From: default, To: default, position, Genesis: default);
        if (order.Source == _environment.Node)
        {
            AbandonReplacement("a later order makes it the source");
            Senders.StopReplacement();
            Senders.BeginReplacement(offer, order.Target);
        }
        else if (order.Target == _environment.Node)
        {
            context.Logger.Warning(
                "[{0}] an operator lets {1} take the state of {2} at {3}", _settings.Id, order.Target, order.Source, position);
            Senders.StopReplacement();
            StartDownload(offer, order.Source);
            AwaitSource();
        }
    }

    public void OnChunk(StateChunk m)
    {
        var isOfReplacement = m.From.IsNone;
        if (_download is not { } download || download.IsReplacement != isOfReplacement)
            return;
        if (store.Space is SpaceLevel.Exhausted)
            StopForSpace();
        else if (isOfReplacement)
            OnReplacementChunk(download, m);
        else if (m.To == store.Records.Id)
            download.Receiver.Tell(m);
    }

    /// <summary>Switches to the received state, and ends this run.</summary>
    public void OnReceived(StateReceived m)
    {
        if (m.Offer != _download?.Offer)
            return;
        if (IsReplacing)
            InstallAndKeepLog(m.Offer);
        else if (LogHolds(m.Offer.Position))
            DiscardDownload();
        else
            InstallAndDropLog(m.Offer);
    }

    /// <summary>Entries that were on their way may make a catch-up needless. Its sender then no longer answers.</summary>
    public void OnEntriesTaken()
    {
        if (_download is { IsReplacement: false } && LogHolds(_download.Offer.Position))
            DiscardDownload();
    }

    public void OnSourceSilent() => AbandonReplacement("the other replica does not answer");

    public void OnSpareCleared() => _environment.Reclaimer?.Reclaim(SpareKeys.Of([]), SpareKeys.End);

    /// <summary>A catch-up ends with its leader or view. A replacement continues in any role.</summary>
    public void StopCatchUp()
    {
        if (!IsReplacing)
            StopDownload();
    }

    /// <summary>Adds the deletion of the rows that a transfer has left when it broke off.</summary>
    public void ClearSpare(WriteSet writes) => writes.DeleteRange(Table.State, SpareKeys.Of([]), SpareKeys.End);

    /// <summary>Ends this run, and lets the next one begin empty. The state becomes the spare one, so a catch-up can reuse it.</summary>
    public void RestartEmpty()
    {
        AbandonReplacement("its log is put aside");
        StopCatchUp();
        var writes = new WriteSet();
        DropLog(writes);
        ClearSpare(writes);
        writes.Put(Table.Meta, store.Keys.Base, new LogBase(LogPosition.Zero, default, 0, SpareGeneration).Encode());
        writes.Put(Table.Meta, store.Keys.Membership, store.Records.MembershipAt(0));
        store.History.AddTo(writes);
        store.EndRun(writes);
    }

    // Such a log may have acknowledged entries after the state, so it must stay (Raft, figure 13, step 6).
    private bool LogHolds(LogPosition position)
    {
        if (position.Index <= store.CommitIndex)
            return true;
        return position.Index <= store.Log.Last.Index && store.Log.At(position.Index).Position == position;
    }

    private void StartDownload(StateOffer offer, NodeId source)
    {
        StopDownload();
        var ownWriter = new ClosableWriter(writer);
        var window = new FetchWindow(_settings, _environment.Downloads, store.Memory.Transfers);
        var props = StateReceiver.Props(
            _environment.Store, ownWriter, SpareKeys, offer, _settings, window, _environment.Clock, context.SenderTo(source));
        _download = new Download(context.Actor.ActorOf(props.WithDispatcher(ActorsConfig.ReadDispatcher)), ownWriter, offer);
    }

    /// <summary>A later download continues with the rows that have arrived.</summary>
    private void StopDownload()
    {
        if (_download is null)
            return;
        _download.Writer.Close();
        context.Actor.Stop(_download.Receiver);
        _download = null;
    }

    /// <summary>The replica serves without this copy, so the node's groups get the space back.</summary>
    private void DiscardDownload()
    {
        StopDownload();
        var writes = new WriteSet();
        ClearSpare(writes);
        store.WriteDurably(writes, new SpareCleared());
    }

    private void StopForSpace()
    {
        AbandonReplacement("its disk has no room for a second copy: delete data, or enlarge the volume");
        StopCatchUp();
    }

    private void OnReplacementChunk(Download download, StateChunk m)
    {
        if (m.Position != download.Offer.Position)
            return;
        download.RunOfSource ??= m.Epoch;
        if (m.Epoch != download.RunOfSource)
            return;     // a source that has restarted may have other results at the same position
        download.Receiver.Tell(m);
        AwaitSource();
    }

    private void AwaitSource() => context.Timers.StartSingleTimer(nameof(SourceSilent), new SourceSilent(), SourceTimeout);

    private void AbandonReplacement(string reason)
    {
        if (!IsReplacing)
            return;
        context.Logger.Warning("[{0}] the state of {1} is not replaced: {2}", _settings.Id, _environment.Node, reason);
        DiscardDownload();
    }

    private void InstallAndDropLog(StateOffer offer)
    {
        StopDownload();
        var received = ReadPositionOfSpare(offer);
        store.Save();
        var writes = new WriteSet();
        DropLog(writes);
        SwitchGenerations(writes, received);
        writes.Put(Table.Meta, store.Keys.Genesis, offer.Genesis);
        writes.Put(Table.Meta, store.Keys.Membership, store.Records.MembershipAt(received.Position.Index));
        store.EndRun(writes);
    }

    // The next run applies the log up to the present commit before it serves, so no reader sees an earlier index.
    private void InstallAndKeepLog(StateOffer offer)
    {
        var (position, hash, _, _) = ReadPositionOfSpare(offer);
        if (store.Log.At(position.Index) != (position, hash))
        {
            AbandonReplacement("the other replica has another log");
            return;
        }

        context.Logger.Warning("[{0}] {1} continues with the state that it has taken at {2}", _settings.Id, _environment.Node, position);
        store.Save();
        var writes = new WriteSet();
        SwitchGenerations(writes, store.Log.Base);
        writes.Put(Table.Meta, store.Keys.Membership, store.Records.MembershipAt(store.CommitIndex));
        store.EndRun(writes);
    }

    private LogBase ReadPositionOfSpare(StateOffer offer)
    {
        var stamp = _environment.Store.Get(Table.State, SpareKeys.Of(Applier.PositionKey))
            ?? throw new InvariantViolation($"the state received from {offer.From} does not say where it stands");
        var (position, hash, timestamp) = Applier.ReadStamp(stamp);
        InvariantViolation.Require(
            position == offer.Position, $"{offer.From} offered the state at {offer.Position} and sent the one at {position}");
        return new LogBase(position, hash, timestamp, SpareGeneration);
    }

    private void DropLog(WriteSet writes) => writes.DeleteRange(Table.Log, store.Keys.Entry(0), store.Keys.Entry(long.MaxValue));

    private void SwitchGenerations(WriteSet writes, LogBase startOfLog)
    {
        writes.DeleteRange(Table.State, store.StateKeys.Of([]), store.StateKeys.End);
        writes.DeleteRange(Table.State, store.Keys.Events.Of([]), store.Keys.Events.End);
        writes.DeleteRange(Table.State, store.Keys.Notes.Of([]), store.Keys.Notes.End);
        writes.Put(Table.Meta, store.Keys.Base, (startOfLog with { Generation = SpareGeneration }).Encode());
    }

    public sealed record SourceSilent : INoSerializationVerificationNeeded;

    public sealed record SpareCleared : INoSerializationVerificationNeeded;

    private sealed record Download(IActorRef Receiver, ClosableWriter Writer, StateOffer Offer)
    {
        public bool IsReplacement => Offer.From.IsNone;

        public Epoch? RunOfSource { get; set; }
    }
}
