using Actors.Membership;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>The child actors that send this replica's state: one for each follower that catches up, and one for a replacement.</summary>
internal sealed class SnapshotSenders(ReplicaContext context, ReplicaStore store)
{
    private const int LeastChunkBytes = 4 << 10;

    private readonly GroupSettings _settings = context.Settings;
    private readonly SortedDictionary<MemberId, (IActorRef Actor, StateOffer Offer)> _catchUps = [];
    private IActorRef? _replacement;

    /// <summary>The log after this index is kept for the followers that receive the state.</summary>
    public long KeptFrom => _catchUps.Count == 0 ? long.MaxValue : _catchUps.Values.Min(sender => sender.Offer.Position.Index);

    public StateOffer? FindOffer(MemberId follower) => _catchUps.TryGetValue(follower, out var sender) ? sender.Offer : null;

    /// <summary>Returns the offer for a follower. The first call takes a snapshot of the stored state.</summary>
    public StateOffer Offer(MemberId follower)
    {
        if (FindOffer(follower) is { } known)
            return known;
        var keys = store.StateKeys;
        var snapshot = context.Environment.Store.SnapshotOfState();
        var (position, _, _) = Applier.ReadStamp(snapshot.Scan(Table.State, keys.Of(Applier.PositionKey), keys.End).First().Value);
        var offer = new StateOffer(_settings.Id, store.Epoch, store.Records.Id, follower, position, store.Records.Genesis)
        {
            Level = store.Applier.Level,
        };
        _catchUps.Add(follower, (Start(snapshot, offer, follower.Node), offer));
        context.Logger.Info(
            "[{0}] {1} needs entries that are cut from the log; offering it the state at {2}", _settings.Id, follower, position);
        return offer;
    }

    /// <summary>Lets <paramref name="target"/> fetch the state as it is applied now.</summary>
    public void BeginReplacement(StateOffer offer, NodeId target) =>
        _replacement = Start(new FrozenStateSnapshot(store.Applier.Freeze(), store.StateKeys), offer, target);

    public void OnFetch(FetchState m)
    {
        if (m.From.IsNone)
            _replacement?.Tell(m);
        else if (_catchUps.TryGetValue(m.From, out var sender))
            sender.Actor.Tell(m);
    }

    public void OnReceiverSilent(ReceiverSilent m, IActorRef sender)
    {
        if (sender.Equals(_replacement))
            StopReplacement();
        else
            Stop(m.Receiver);
    }

    public void Stop(MemberId follower)
    {
        if (_catchUps.Remove(follower, out var sender))
            context.Actor.Stop(sender.Actor);
    }

    public void StopCatchUps()
    {
        foreach (var sender in _catchUps.Values)
            context.Actor.Stop(sender.Actor);
        _catchUps.Clear();
    }

    public void StopReplacement()
    {
        if (_replacement is not null)
            context.Actor.Stop(_replacement);
        _replacement = null;
    }

    private IActorRef Start(IStoreSnapshot snapshot, StateOffer offer, NodeId receiver)
    {
        // Each receiver has some chunks on their way, as pieces and as bytes.
        var memory = store.Memory.Transfers / (2 * _settings.InitialMembers.Count);
        var affordable = memory / StateRange.ChunksPerFetch;
        var chunkBytes = (int)Math.Min(_settings.TransferChunkBytes, Math.Max(LeastChunkBytes, affordable));
        var send = context.SenderTo(receiver);
        var hasWarned = false;
        var sender = StateSender.Props(snapshot, store.StateKeys, offer, chunkBytes, memory, SendChunk);
        return context.Actor.ActorOf(sender.WithDispatcher(ActorsConfig.ReadDispatcher));

        void SendChunk(StateChunk chunk)
        {
            if (!hasWarned && RowLimits.WhyTooLarge(chunk.Pieces, store.Applier.RowNames) is { } why)
            {
                hasWarned = true;
                context.Logger.Error("[{0}] the state may not reach {1}: {2}; shorten or remove it", _settings.Id, receiver, why);
            }

            send(chunk);
        }
    }
}
