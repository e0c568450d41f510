using System.Collections.Concurrent;
using Actors.Timing;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Event;

namespace Actors.Persistence.Failover;

/// <summary>The gates of one actor system. They exist before it, and are closed until its first lease.</summary>
internal sealed class Gates(IClock clock) : Setup
{
    public Gate Entities { get; } = new(clock);

    public Gate Singletons { get; } = new(clock);

    public GateCoverage Coverage { get; } = new();

    public void Close()
    {
        Entities.Close();
        Singletons.Close();
    }
}

/// <summary>Lets actors take messages until a time. It closes by the clock alone, so also in a process that stands still.</summary>
internal sealed class Gate(IClock clock)
{
    private readonly ConcurrentDictionary<IActorRef, bool> _waiting = new(ReferenceEqualityComparer.Instance);
    private long _until = long.MinValue;

    public bool IsOpen => clock.Elapsed.Ticks < Volatile.Read(ref _until);

    public void Close() => Interlocked.Exchange(ref _until, long.MinValue);

    public void OpenUntil(TimeSpan time)
    {
        Interlocked.Exchange(ref _until, time.Ticks);
        if (_waiting.IsEmpty || !IsOpen)
            return;
        foreach (var actor in _waiting.Keys)
        {
            Forget(actor);
            actor.Tell(Wake.Instance, ActorRefs.NoSender);
        }
    }

    /// <summary>An actor that is not admitted gets a <see cref="Wake"/> when the gate opens.</summary>
    public bool Admits(IActorRef actor)
    {
        if (IsOpen)
            return true;
        _waiting[actor] = true;
        return IsOpen;      // it may have opened just before the actor was noted
    }

    public void Forget(IActorRef actor) => _waiting.TryRemove(actor, out _);
}

/// <summary>Makes the dispatcher look at a mailbox again. No actor sees it.</summary>
internal sealed class Wake : INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    public static readonly Wake Instance = new();
}
