using Actors.Membership;
using Akka.Actor;

namespace Actors.Replication;

// Before the node stops, it hands over the groups that it leads.
public sealed partial class ReplicationNode
{
    private static readonly TimeSpan HandOverLimit = TimeSpan.FromSeconds(3);
    private IActorRef _stopper = ActorRefs.Nobody;

    private void OnPrepareToStop()
    {
        _stopper = Sender;
        ForwardToReplicas(PrepareToStop.Instance);
        foreach (var group in Led)
            ReplicaOf(group).Tell(new HandOverRequest(group, _environment.Peers.AddressOf(Self), 0, default));

        Timers.StartSingleTimer(StopTimeout.Instance, StopTimeout.Instance, HandOverLimit);
        StopWhenNothingIsLed();
    }

    /// <summary>The groups that this node leads and can hand over. A group under the directory has no hand-over.</summary>
    private IEnumerable<GroupId> Led => _roles.Where(r => r.Value is ReplicaRole.Primary && _groups[r.Key].Authority is ViewAuthority.Self).Select(r => r.Key);

    private void StopWhenNothingIsLed()
    {
        if (!_stopper.IsNobody() && !Led.Any())
            OnStopTimeout();
    }

    private void OnStopTimeout()
    {
        Timers.Cancel(StopTimeout.Instance);
        _stopper.Tell(ReadyToStop.Instance);
        _stopper = ActorRefs.Nobody;
    }

    private sealed class StopTimeout : INoSerializationVerificationNeeded
    {
        public static readonly StopTimeout Instance = new();
    }
}
