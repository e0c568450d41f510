using Actors.Hosting.NamedTypes;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;

namespace Actors.Persistence;

/// <summary>Reads stored events with the serializers of an actor system, the event adapters of a journal, and the upgrades.</summary>
internal sealed class EventDecoder(PayloadCodec codec, EventAdapters adapters, Upgrades upgrades)
{
    /// <summary>An adapter may drop the event, or make several of it. The mark of an erasure is no event.</summary>
    public IReadOnlyList<EventEnvelope> Decode(StoredEvent stored, ReadOnlyMemory<byte> content, Offset offset)
    {
        if (ErasureMark.Is(content))
            return [];
        var persistent = codec.Decode(stored, content);
        var adapted = adapters.Get(persistent.Payload.GetType()).FromJournal(persistent.Payload, persistent.Manifest).Events;
        return [.. adapted.Select(upgrades.ToNewest).Select(item =>
            new EventEnvelope(offset, stored.Id, stored.Number, item, persistent.Timestamp, [.. stored.Event.Tags]))];
    }
}
