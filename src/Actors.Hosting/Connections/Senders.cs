using System.Collections.Concurrent;
using System.Text;
using Actors.Membership;
using Actors.Wire;
using Akka.Actor;

namespace Actors.Hosting.Connections;

/// <summary>Gives the messages of other processes to the actors of this one, in the order in which they were sent. Thread-safe.</summary>
internal sealed class Senders(ExtendedActorSystem system, FaultSwitch? faults)
{
    private const int MaxKnown = 10_000;    // routes and actors that are remembered; with more, the memory is cleared

    private readonly ConcurrentDictionary<UInt128, Sender> _senders = [];
    private readonly ConcurrentDictionary<string, IActorRef> _actors = [];

    /// <summary>The sender that uses <paramref name="route"/>.</summary>
    public Sender Of(UInt128 route)
    {
        if (_senders.Count > MaxKnown)
            _senders.Clear();
        return _senders.GetOrAdd(route, _ => new Sender());
    }

    /// <summary>The actor with a path in UTF-8, or dead letters.</summary>
    /// <exception cref="MalformedException">The path is too long.</exception>
    public IActorRef Actor(ReadOnlySpan<byte> actor)
    {
        Span<char> name = stackalloc char[Math.Min(actor.Length, 1024)];
        return Encoding.UTF8.TryGetChars(actor, name, out var count)
            ? Actor(name[..count])
            : throw new MalformedException("the path of an actor is too long");
    }

    /// <summary>The actor with the path <paramref name="actor"/> in this process, or dead letters.</summary>
    public IActorRef Actor(ReadOnlySpan<char> actor)
    {
        if (_actors.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(actor, out var known))
            return known;
        var provider = system.Provider;
        var found = SystemPeers.Parse($"{provider.DefaultAddress}{actor}") is { } path ? provider.ResolveActorRef(path) : provider.DeadLetters;
        if (found is not ActorRefWithCell)
            return found;       // it may still be started
        if (_actors.Count > MaxKnown)
            _actors.Clear();
        return _actors[actor.ToString()] = faults?.Around(found) ?? found;
    }
}

/// <summary>The messages of one route, as they arrive. The first message of a new path makes all that still come over earlier paths too late.</summary>
internal sealed class Sender
{
    private readonly Lock _gate = new();
    private long _path;

    /// <summary>Passes a message on. False when it came over an earlier path and is dropped.</summary>
    public bool Deliver(long path, IActorRef to, object message)
    {
        lock (_gate)        // also while the message is passed on, so that none of a later path overtakes it
        {
            if (path < _path)
                return false;
            _path = path;
            to.Tell(message, ActorRefs.NoSender);
            return true;
        }
    }
}
