using System.Collections.Concurrent;
using Akka.Event;

namespace Actors.EntityRuntime;

/// <summary>What one node knows of the state of one class of entities.</summary>
internal sealed class HostedState(EntityClass entity, StateShape shape, long fingerprint, ILoggingAdapter log)
{
    /// <summary>The text of an application's exception may differ each time.</summary>
    private const int MaxWarnings = 100;

    private readonly ConcurrentDictionary<string, bool> _warnings = [];
    private readonly Lock _lock = new();
    private volatile bool _knowsInitial;

    public StateShape Shape => shape;

    /// <summary>The hash in a snapshot that today's code has made of the events.</summary>
    public long ShapeAndCode { get; } = shape.HashWith(fingerprint);

    public SharedObjects Shared { get; } = new(entity);

    public ComparisonBudget Comparisons { get; } = new();

    /// <summary>Finds out what initial states share. That must happen before any entity of the class applies an event.</summary>
    public void WatchInitial(EntityFactory objects)
    {
        if (_knowsInitial)
            return;
        lock (_lock)
        {
            if (_knowsInitial)
                return;
            using var one = objects.CreateSpare();
            using var other = objects.CreateSpare();
            one.Entity.Reset();
            other.Entity.Reset();
            Shared.Add(one.Entity.Value, other.Entity.Value);
            _knowsInitial = true;
        }
    }

    public void WarnOnce(string problem)
    {
        if (_warnings.Count < MaxWarnings && _warnings.TryAdd(problem, true))
            log.Warning("a {0} {1}", entity.Type.Name, problem);
    }
}
