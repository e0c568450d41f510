using System.Collections;
using Actors.EntityRuntime;
using Actors.Wire;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using static Actors.Wire.AkkaInternals;

namespace Actors;

/// <summary>The stop message of a hand-off and of a passivation. <see cref="EntityQueue"/> takes it, so no actor sees it.</summary>
internal sealed class StopEntity : IAutoReceivedMessage, INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    /// <summary>From the shard.</summary>
    public static readonly StopEntity Request = new();

    /// <summary>From the entity's own timer, while it still has work.</summary>
    public static readonly StopEntity Check = new();
}

/// <summary>Decides when an entity that should stop has finished its commands.</summary>
/// <remarks>
/// Akka ends a hand-off after its own time, but waits for a passivation without a limit, and holds the entity's new messages meanwhile.
/// So an entity may continue only while its work shrinks.
/// </remarks>
/// <param name="stallLimit">How long the work may stay the same.</param>
internal sealed class GracefulStop(TimeSpan stallLimit)
{
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(20);

    private int _leastWork = int.MaxValue;
    private TimeSpan _lastProgress;

    public TimeSpan Start { get; init; }

    public static AkkaUse[] AkkaUsesFor(Type entity) => entity.IsAssignableTo(typeof(Eventsourced)) ? [PendingWrites.Use] : [];

    /// <summary>The commands in the actor's stashes, and the events with a handler that has not run yet.</summary>
    public static int WorkInside(ActorBase? actor)
    {
        var stashed = (actor as IActorStash)?.Stash?.Count ?? 0;
        if (actor is not Eventsourced)
            return actor is EntityActor { IsInUse: true } ? stashed + 1 : stashed;
        var held = (PendingWrites.HeldCommands?.GetValue(actor) as IStash)?.Count ?? 0;
        var writes = (PendingWrites.OpenWrites?.GetValue(actor) as ICollection)?.Count ?? 0;
        return stashed + held + writes;
    }

    public bool HasStalled(int work, TimeSpan now)
    {
        if (work < _leastWork)
        {
            _leastWork = work;
            _lastProgress = now;
        }

        return now - _lastProgress >= stallLimit;
    }
}
