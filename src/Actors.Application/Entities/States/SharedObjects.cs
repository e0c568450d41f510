using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Actors.Sharding;
using Actors.Typed.RoundTrips;
using Akka.Configuration;

namespace Actors.EntityRuntime;

/// <summary>Watches the mutable objects that the entities of a class have in common, such as a static one. Usually none.</summary>
internal sealed class SharedObjects(EntityClass entity)
{
    private readonly Lock _lock = new();
    private volatile ImmutableList<(Place Place, FieldWatch Watch)> _shared = [];

    /// <summary>Watches what two states have in common, although different objects of the class have made them.</summary>
    public void Add(object state, object twin)
    {
        var fields = entity.Fields;
        var ofTwin = ObjectGraph.MutableIn(twin, fields.Of).Select(each => each.Value).ToHashSet(ReferenceEqualityComparer.Instance);
        foreach (var (value, place) in ObjectGraph.MutableIn(state, fields.Of).Where(each => ofTwin.Contains(each.Value)))
        {
            lock (_lock)
            {
                if (!_shared.Exists(known => known.Watch.Covers(value)))
                    _shared = _shared.Add((place, new FieldWatch(new StrongBox<object>(value), fields.Of, maxValues: int.MaxValue)));
            }
        }
    }

    /// <exception cref="ConfigurationException">One of the objects has changed, so no state of the class can be trusted.</exception>
    public void RequireUnchanged()
    {
        if (_shared.IsEmpty)
            return;
        foreach (var (place, watch) in _shared)
        {
            if (watch.FindChangedValue() is not null)
                throw Changed(place);
        }
    }

    public ConfigurationException Changed(Place place) => new(
        $"all entities of {entity.Type.Name} share {place}, and it has been changed: "
        + "create new objects in Initial and Apply, as in 'Initial => new()'");
}
