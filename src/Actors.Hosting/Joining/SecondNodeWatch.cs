using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace Actors.Hosting.Joining;

/// <summary>Stops a development node when its Akka cluster gets another node with a disk. Other members may stay.</summary>
/// <remarks>Not every node has a role. So it also asks each member, and repeats that, because replication may start late.</remarks>
internal sealed class SecondNodeWatch(Cluster cluster, string advice) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));

    protected override void PostStop() => cluster.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.IMemberEvent m when m.Member.Address == cluster.SelfAddress: break;
            case ClusterEvent.MemberRemoved m: Timers.Cancel(m.Member.UniqueAddress); break;
            case ClusterEvent.IMemberEvent m when m.Member.HasRole(NodeRole.Name): Stop(m.Member.Address); break;
            case ClusterEvent.IMemberEvent { Member: var member }:
                Timers.StartPeriodicTimer(member.UniqueAddress, new Probe(member.Address), TimeSpan.Zero, Interval);
                break;
            case Probe m: Context.ActorSelection(new RootActorPath(m.Member) / "user" / MembershipHints.Name).Tell(new Identify(0)); break;
            case ActorIdentity { Subject: { } node }: Stop(node.Path.Address); break;
        }
    }

    private void Stop(Address other)
    {
        Context.GetLogger().Error("the development node stops, because its Akka cluster has a second node, {0}: {1}", other, advice);

        // With this reason, Akka hands no shard to the other member, and the exit code is not 0.
        _ = CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
        Context.Stop(Self);
    }

    private sealed record Probe(Address Member) : INoSerializationVerificationNeeded;
}
