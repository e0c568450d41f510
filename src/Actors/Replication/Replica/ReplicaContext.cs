using Actors.Membership;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>What the parts of a replica share. They all run on the thread of its actor, and use its mailbox and timers.</summary>
internal sealed class ReplicaContext(
    ReplicationEnvironment environment, GroupSettings settings, IActorContext actor, ITimerScheduler timers, ILoggingAdapter logger)
{
    public ReplicationEnvironment Environment => environment;

    public GroupSettings Settings => settings;

    public IActorContext Actor => actor;

    public IActorRef Self { get; } = actor.Self;

    public ITimerScheduler Timers => timers;

    public ILoggingAdapter Logger => logger;

    public TimeSpan Now => environment.Clock.Elapsed;

    /// <inheritdoc cref="Storage.SyncTimes.Reading.SyncsSlowly"/>
    public bool SyncsSlowly => !settings.IsLossy && environment.Syncs.At(Now) is { SyncsSlowly: true };

    /// <param name="client">The return address that came with a request.</param>
    public void Reply(string client, ReplicationMessage message) => environment.Peers.Client(client).Tell(message, ActorRefs.NoSender);

    /// <summary>Sends to the replica on another node. A child actor may use it on its own thread.</summary>
    public Action<ReplicaMessage> SenderTo(NodeId node) =>
        message => environment.Peers.Replica(node, settings.Id).Tell(message, ActorRefs.NoSender);
}
