using System.Runtime.CompilerServices;
using Actors.Sharding;
using Actors.Typed.RoundTrips;
using Akka.Configuration;

namespace Actors.Durable;

/// <summary>Watches the mutable objects that all initial states of a class have in common. Usually there are none.</summary>
internal sealed class SharedInitial
{
    private readonly List<(Place Place, FieldWatch Watch)> _shared = [];
    private readonly Type _entity;

    /// <param name="entity">An object with its initial state.</param>
    /// <param name="twin">Another one.</param>
    public SharedInitial(DurableEntity entity, DurableEntity twin)
    {
        _entity = entity.GetType();
        var fields = EntityClass.Of(_entity).Fields;
        var ofTwin = ObjectGraph.MutableIn(twin.Value, fields.Of).Select(each => each.Value).ToHashSet(ReferenceEqualityComparer.Instance);
        foreach (var (value, place) in ObjectGraph.MutableIn(entity.Value, fields.Of))
        {
            if (ofTwin.Contains(value) && !_shared.Exists(known => known.Watch.Covers(value)))
                _shared.Add((place, new FieldWatch(new StrongBox<object>(value), fields.Of, maxValues: int.MaxValue)));
        }
    }

    /// <exception cref="ConfigurationException">One of the objects has changed, so no state of the class can be trusted.</exception>
    public void RequireUnchanged()
    {
        foreach (var (place, watch) in _shared)
        {
            if (watch.FindChangedValue() is not null)
            {
                throw new ConfigurationException($"all entities of {_entity.Name} share {place} through Initial, and it has been changed: "
                    + "create new objects in Initial, as in 'Initial => new()'");
            }
        }
    }
}
