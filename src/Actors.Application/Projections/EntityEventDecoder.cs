using Actors.EntityRuntime;
using Actors.Wire;
using Akka.Configuration;
using Akka.Persistence.Query;

namespace Actors.Persistence.Projections;

/// <summary>Puts a <see cref="ProjectedEvent"/> into the envelopes of one class of entities. It never reads the other events.</summary>
internal sealed class EntityEventDecoder
{
    private readonly HostedClass _entity;
    private readonly EventDecoder _events;
    private readonly StreamOwnership _ownership;

    /// <exception cref="ConfigurationException">The projection would miss events or erasures.</exception>
    public EntityEventDecoder(EntityHost host, Source source, Type entity)
    {
        var subject = $"a projection of {entity.Name}";
        var plugin = host.System.Settings.Config.GetString(EntityHost.JournalSetting);
        _entity = host.FindClass(entity)
            ?? throw new ConfigurationException($"{subject} needs the entity's name: call AddEntity<{entity.Name}>(name)");
        if (source.TagName.Length > 0)
            throw new ConfigurationException($"{subject} cannot read {source}, because an erasure has no tag: leave the source out");
        if (source.Plugin != plugin)
            throw new ConfigurationException($"{subject} must read the journal of the entities: give it Source.All.In(\"{plugin}\")");
        _events = host.Events;
        _ownership = new StreamOwnership(_entity, host.Classes);
    }

    /// <inheritdoc cref="FindForeignIds"/>
    public ValueTask<IReadOnlySet<string>> FindForeignAsync(JournalGroups journal, IEnumerable<string> persistenceIds) =>
        _ownership.FindForeignAsync(journal, persistenceIds);

    /// <inheritdoc cref="DecodeEvent"/>
    public IReadOnlyList<EventEnvelope> Decode(StoredEvent stored, ReadOnlyMemory<byte> content, Offset offset)
    {
        var reader = new ByteReader(content);
        var (ticks, writer, _) = PayloadCodec.ReadEventHeader(ref reader);
        var header = new ProjectedEvent(_entity.IdIn(stored.Id)!, new EntityErased())
        {
            Number = stored.Number,
            Time = new DateTimeOffset(ticks, TimeSpan.Zero),
            Context = CallerContext.Parse(PayloadCodec.SplitWriter(writer).Context),
        };
        var changes = ErasureMark.Is(content)
            ? [header]
            : _events.Decode(stored, content, offset).Select(envelope => header with { Event = envelope.Event });
        return [.. changes.Select(change => new EventEnvelope(offset, stored.Id, stored.Number, change, ticks, tags: []))];
    }
}
