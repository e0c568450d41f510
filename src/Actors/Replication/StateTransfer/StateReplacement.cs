using Actors.Membership;
using Actors.Storage;
using Akka.Actor;

namespace Actors.Replication.StateTransfer;

/// <summary>One replica's side of a state transfer that an operator has ordered. Both replicas serve meanwhile, in any role.</summary>
/// <remarks>
/// The order is an entry of the log, so both know the position without an offer. The transfer belongs to no view. So its messages have no
/// member ids, which tells them from those of other transfers. In place of an epoch, they have the number of their sender's run.
/// </remarks>
internal sealed class StateReplacement(ReplicationEnvironment environment, GroupSettings settings, IActorContext context)
{
    private IActorRef _actor = ActorRefs.Nobody;
    private Epoch? _runOfSource;

    /// <summary>The state that this replica fetches; null when it fetches none.</summary>
    public StateOffer? Fetching { get; private set; }

    /// <summary>The log after this index is kept, because the replica applies it again to the new state.</summary>
    public long KeptFrom => Fetching?.Position.Index ?? long.MaxValue;

    public void Send(NodeId target, LogPosition position, FrozenState state, StateKeys keys, int chunkBytes)
    {
        End();
        _actor = context.ActorOf(StateSender.Props(new Snapshot(state, keys), keys, OfferAt(position), chunkBytes, LinkTo(target)));
    }

    public void Fetch(NodeId source, LogPosition position, StateKeys unused, IActorRef writer)
    {
        End();
        Fetching = OfferAt(position);
        var props = StateReceiver.Props(environment.Store, writer, unused, Fetching, settings, environment.Clock, LinkTo(source));
        _actor = context.ActorOf(props);
    }

    public void OnFetch(FetchState fetch)
    {
        if (Fetching is null)
            _actor.Tell(fetch);
    }

    /// <summary>False for a chunk of another state. A source that has restarted may have other results at the same position.</summary>
    public bool TryTake(StateChunk chunk)
    {
        if (chunk.Position != Fetching?.Position)
            return false;
        _runOfSource ??= chunk.Epoch;
        if (chunk.Epoch != _runOfSource)
            return false;
        _actor.Tell(chunk);
        return true;
    }

    public void OnReceiverSilent(IActorRef sender)
    {
        if (sender.Equals(_actor))
            End();
    }

    public void End()
    {
        if (!_actor.IsNobody())
            context.Stop(_actor);
        _actor = ActorRefs.Nobody;
        _runOfSource = null;
        Fetching = null;
    }

    private StateOffer OfferAt(LogPosition position) => new(settings.Id, new Epoch(environment.Run), default, default, position, default);

    private Action<ReplicaMessage> LinkTo(NodeId node) =>
        message => environment.Peers.Replica(node, settings.Id).Tell(message, ActorRefs.NoSender);

    /// <summary>Shows a frozen state under the keys of the store.</summary>
    private sealed class Snapshot(FrozenState state, StateKeys keys) : IStoreSnapshot
    {
        public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(Table table, byte[] from, byte[]? to)
        {
            byte[] end = to is null || to.AsSpan().SequenceEqual(keys.End) ? [StateSpace.MachineSpace + 1] : keys.Inner(to);
            return state.Scan(keys.Inner(from), end).Select(pair => KeyValuePair.Create(keys.Of(pair.Key), pair.Value));
        }

        public void Dispose() => state.Dispose();
    }
}
