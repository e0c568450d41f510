using System.Collections.Immutable;
using Actors.Wire;

namespace Actors.Persistence.Failover;

/// <summary>Knows the regions and singletons that have run an actor without a gate. Thread-safe.</summary>
internal sealed class GateCoverage
{
    private const int MaxNames = 10;
    private const string Danger = "may answer with an old state after an eviction";

    private ImmutableSortedSet<string> _unprotected = [];
    private volatile bool _seesActors;

    /// <summary>Null when each actor that needs a lease pauses without it.</summary>
    public string? Trouble
    {
        get
        {
            if (!_seesActors)
                return $"actors with their own mailbox {Danger}, because {VersionNames.OfAkka} hides them: update Actors.Application";
            var names = Volatile.Read(ref _unprotected);
            return names.IsEmpty
                ? null
                : $"{string.Join(" and ", names)} {Danger}: deploy no actor remotely there, or update Actors.Application for this Akka";
        }
    }

    public void NoteActor()
    {
        if (!_seesActors)
            _seesActors = true;
    }

    public void NoteUnprotected(string name) =>
        ImmutableInterlocked.Update(ref _unprotected, names => names.Count < MaxNames ? names.Add(name) : names);
}
