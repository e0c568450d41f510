using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence.Failover;

/// <summary>Lets the system messages for a member, such as those of death watch, survive a failed connection attempt.</summary>
/// <remarks>
/// Akka stops the endpoint after such an attempt, and so drops its waiting system messages and their sequence numbers.
/// This strategy reports the attempt as a broken connection, which the endpoint survives.
/// </remarks>
internal sealed class ReconnectStrategy(ActorBase endpoint, ActorSystem system, IDecider akkas) : OneForOneStrategy(akkas)
{
    /// <summary>Marks the members with this strategy. Any other peer forgets its numbers, and expects that of this side too.</summary>
    public const string Role = "actors-keeps-system-messages";

    // Each endpoint has its own Props, and Akka reads their strategy after the plugins have run.
    public static void SetIfEndpoint(ActorBase actor, ActorCell cell)
    {
        var isEndpoint = Reconnects.Use.IsComplete && actor.GetType() == Reconnects.Endpoint;
        if (isEndpoint && Reconnects.OwnStrategy!.Invoke(actor, null) is SupervisorStrategy own)
            Reconnects.SetStrategy!.Invoke(cell.Props, [new ReconnectStrategy(actor, cell.System, own.Decider)]);
    }

    protected override Directive Handle(IActorRef child, Exception exception) =>
        base.Handle(child, IsFailedAttempt(exception) && PeerKeepsMessages() ? new IOException(exception.Message, exception) : exception);

    // Filters of the log know these lines by Akka's class. A failed attempt has its warning already.
    protected override void LogFailure(IActorContext context, IActorRef child, Exception cause, Directive directive)
    {
        if (directive is not Directive.Escalate && !IsFailedAttempt(cause))
            system.EventStream.Publish(new Error(cause, child.Path.ToString(), typeof(OneForOneStrategy), cause.Message));
    }

    private static bool IsFailedAttempt(Exception e) => e.GetType() == Reconnects.Failure && Reconnects.Quarantine!.GetValue(e) is null;

    private bool PeerKeepsMessages() =>
        Reconnects.PeerUid!.GetValue(endpoint) is int uid
        && Cluster.Get(system).State.Members.Any(member => member.UniqueAddress.Uid == uid && member.HasRole(Role));
}
