using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Dispatch;

namespace Actors.Persistence.Failover;

/// <summary>Sees each new actor before its first message. It puts a gate before any other mailbox, and starts the repeaters.</summary>
internal sealed class FailoverPlugin(ActorSystem system, Gates gates) : ActorProducerPluginBase
{
    private readonly string _guardian = ActorTree.GuardianOfSharding(system);

    public static void Register(ActorSystem system)
    {
        if (system.Settings.Setup.Get<Gates>() is { HasValue: true, Value: var gates })
            ((ExtendedActorSystem)system).ActorPipelineResolver.Register(new FailoverPlugin(system, gates));
    }

    public override void AfterIncarnated(ActorBase actor, IActorContext context)
    {
        gates.Coverage.NoteActor();
        var cell = (ActorCell)context;
        HandOffRepeater.StartIfWorker(actor, cell, gates.Singletons);
        StateWriteRepeater.StartIfWriter(actor, cell);
        ReconnectStrategy.SetIfEndpoint(actor, cell);
        if (actor is ShardRegion)
            LateDeallocationGuard.Wrap(cell);
        if (cell.Mailbox is { } mailbox && MailboxQueues.Find<GatedQueue>(mailbox) is null)
            Protect(actor, cell.Self, mailbox);
    }

    private static bool IsAkkas(ActorBase actor) => actor.GetType().Namespace?.StartsWith("Akka.", StringComparison.Ordinal) is true;

    // Akka has checked the actor's requirements against the original queue. A sender or stash that still has it fills the same queue.
    private void Protect(ActorBase actor, IActorRef self, Mailbox mailbox)
    {
        var gate = ActorTree.GateOf(self, gates);
        if (gate is not null)
            MailboxQueues.Replace(mailbox, new GatedQueue(self, gate, mailbox.MessageQueue));
        if (mailbox.MessageQueue is GatedQueue || IsAkkas(actor))
            return;

        if (ActorTree.RegionOf(self.Path, _guardian) is { } region)
            gates.Coverage.NoteUnprotected($"the region '{region}'");
        else if (gate is not null)
            gates.Coverage.NoteUnprotected($"the singleton {self.Path.ToStringWithoutAddress()}");
    }
}
