using Akka.Actor;

namespace Actors.Replication;

// Before the node stops, its replicas leave their views and hand over the groups that they lead. At last they store their states.
internal sealed partial class ReplicationNode
{
    /// <summary>The longest time for which a stop waits for the replicas.</summary>
    internal static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(3);

    private Dictionary<IActorRef, bool>? _isReady;      // for each replica that was told of the stop; null until the node stops
    private IActorRef _stopper = ActorRefs.Nobody;
    private HashSet<IActorRef>? _storing;               // the replicas that have not ended yet; null before StoreAndStop
    private IActorRef _awaitsStates = ActorRefs.Nobody;

    private void OnPrepareToStop()
    {
        _stopper = Sender;
        _isReady ??= [];
        Timers.StartSingleTimer(StopTimeout.Instance, StopTimeout.Instance, StopLimit);
        StopWhenReady();
    }

    private void OnReplicaReady()
    {
        _isReady?[Sender] = true;
        StopWhenReady();
    }

    // A replica that starts during the stop is told too.
    private void StopWhenReady()
    {
        if (_isReady is null)
            return;
        var waits = false;
        foreach (var (group, replica) in _replicas)
        {
            if (_isReady.TryAdd(replica, false))
                replica.Tell(PrepareToStop.Instance);
            waits = waits || (!_isReady[replica] && _roles.TryGetValue(group, out var role)
                && role is not (ReplicaRole.Joining or ReplicaRole.Outside or ReplicaRole.OutOfService));
        }

        if (!waits && !_stopper.IsNobody())
            OnStopTimeout();
    }

    private void OnStopTimeout()
    {
        Timers.Cancel(StopTimeout.Instance);
        _stopper.Tell(ReadyToStop.Instance);
        _stopper = ActorRefs.Nobody;
    }

    private void OnStoreAndStop()
    {
        _awaitsStates = Sender;
        _storing = [];
        foreach (var (group, settings) in _groups)
        {
            var replica = Context.Child(ReplicaName(group));
            if (settings.IsLossy || replica.IsNobody() || _roles.GetValueOrDefault(group) is ReplicaRole.OutOfService)
                continue;
            _storing.Add(replica);
            replica.Tell(StoreAndStop.Instance);
        }

        AnswerWhenStored();
    }

    private void AnswerWhenStored()
    {
        if (_storing is not { Count: 0 })
            return;
        _awaitsStates.Tell(ReadyToStop.Instance);
        _awaitsStates = ActorRefs.Nobody;
    }

    private sealed class StopTimeout : INoSerializationVerificationNeeded
    {
        public static readonly StopTimeout Instance = new();
    }
}
