using Actors.Hosting.NamedTypes;
using Actors.Persistence.Import;
using Akka.Actor;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;

namespace Actors.Persistence;

/// <summary>Reads stored events with the serializers of an actor system, the event adapters of a journal, and the upgrades.</summary>
internal sealed class EventDecoder(ExtendedActorSystem system, string plugin)
{
    private readonly PayloadCodec _codec = new(system, serializer: null);        // each stored event names its serializer
    private readonly Upgrades _upgrades = Upgrades.Of(system);
    private readonly EventAdapters _adapters =
        Akka.Persistence.Persistence.Instance.Apply(system).AdaptersFor(ImportFeature.OwnerOfAdapters(system, plugin));

    /// <summary>An adapter may drop the event, or make several of it. The mark of an erasure is no event.</summary>
    public IReadOnlyList<EventEnvelope> Decode(StoredEvent stored, ReadOnlyMemory<byte> content, Offset offset)
    {
        if (ErasureMark.Is(content))
            return [];
        var persistent = _codec.Decode(stored, content);
        var adapted = _adapters.Get(persistent.Payload.GetType()).FromJournal(persistent.Payload, persistent.Manifest).Events;
        return [.. adapted.Select(_upgrades.ToNewest).Select(item =>
            new EventEnvelope(offset, stored.Id, stored.Number, item, persistent.Timestamp, [.. stored.Event.Tags]))];
    }
}
