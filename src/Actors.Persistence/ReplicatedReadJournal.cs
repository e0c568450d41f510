using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Util;

namespace Actors.Persistence;

/// <summary>Queries of the replicated journal. Get it with <c>PersistenceQuery.Get(system).ReadJournalFor&lt;ReplicatedReadJournal&gt;(ReplicatedReadJournal.Identifier)</c>.</summary>
/// <remarks>
/// A query without <c>Current</c> in its name continues with new events. Events by tag and all events come in the order of their commit. Their offset is a <see cref="Sequence"/>, after which a later query
/// continues. With several groups, only the events of one id are in order, and the offset is a <see cref="GroupOffsets"/>.
/// </remarks>
public sealed class ReplicatedReadJournal
    : IPersistenceIdsQuery, ICurrentPersistenceIdsQuery, IEventsByPersistenceIdQuery, ICurrentEventsByPersistenceIdQuery, IEventsByTagQuery, ICurrentEventsByTagQuery, IAllEventsQuery, ICurrentAllEventsQuery
{
    /// <summary>The path of its settings.</summary>
    public const string Identifier = "akka.persistence.query.journal.replicated";

    private readonly JournalGroups _groups;
    private readonly IReadOnlyList<JournalNews> _news;
    private readonly PayloadCodec _codec;
    private readonly EventAdapters _adapters;

    internal ReplicatedReadJournal(ExtendedActorSystem system, Config config)
    {
        var plugin = config.GetString("write-plugin");
        var settings = system.Settings.Config.GetConfig(plugin);
        (_groups, _news) = (PersistenceGroups.Of(system).JournalFor(settings), PersistenceGroups.Of(system).News);
        _codec = new PayloadCodec(system, settings.GetString("serializer"));
        _adapters = Akka.Persistence.Persistence.Instance.Apply(system).AdaptersFor(plugin);
    }

    /// <inheritdoc/>
    public Source<string, NotUsed> PersistenceIds() => Ids(isLive: true);

    /// <inheritdoc/>
    public Source<string, NotUsed> CurrentPersistenceIds() => Ids(isLive: false);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> EventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) => Events(persistenceId, fromSequenceNr, toSequenceNr, isLive: true);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) => Events(persistenceId, fromSequenceNr, toSequenceNr, isLive: false);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> EventsByTag(string tag, Offset offset) => All(NotEmpty(tag), offset, isLive: true);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset offset) => All(NotEmpty(tag), offset, isLive: false);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> AllEvents(Offset offset) => All("", offset, isLive: true);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentAllEvents(Offset offset) => All("", offset, isLive: false);

    private Source<string, NotUsed> Ids(bool isLive) => OfAllGroups(group => Pages<string>(group, 0, isLive, async (journal, after, to) =>
    {
        var (ids, last) = await journal.ReadIdsAsync(after).ConfigureAwait(false);
        to = isLive ? to : Math.Min(to, last);
        return ([.. ids.Take((int)Math.Min(ids.Count, to - after))], after + ids.Count, to);
    }));

    private Source<EventEnvelope, NotUsed> Events(string id, long from, long to, bool isLive) => Pages<EventEnvelope>(_groups.IndexOf(id), from - 1, isLive, async (journal, after, end) =>
    {
        if (end == long.MaxValue)
            end = isLive ? to : Math.Min(to, await journal.HighestAsync(id).ConfigureAwait(false));
        var (events, next) = await journal.ReadAsync(id, after + 1, end).ConfigureAwait(false);
        return (await EnvelopesAsync(journal, events).ConfigureAwait(false), next - 1, end);
    });

    private Source<EventEnvelope, NotUsed> All(string tag, Offset offset, bool isLive)
    {
        var start = offset switch
        {
            null or NoOffset or Sequence { Value: 0 } => new GroupOffsets(new long[_groups.Count]),
            Sequence sequence when _groups.Count == 1 => new GroupOffsets([Math.Max(sequence.Value, 0)]),
            GroupOffsets offsets when offsets.Positions.Count == _groups.Count => offsets,
            _ => throw new ArgumentException($"an offset of this journal is NoOffset or {(_groups.Count == 1 ? "a Sequence" : $"GroupOffsets with {_groups.Count} positions")}, not {offset}", nameof(offset)),
        };
        var all = OfAllGroups(group => Pages<EventEnvelope>(group, start.Positions[group], isLive, async (journal, after, to) =>
        {
            var (events, last, seen) = await journal.ReadAllAsync(tag, after, to).ConfigureAwait(false);
            return (await EnvelopesAsync(journal, events).ConfigureAwait(false), seen, isLive ? to : Math.Min(to, last));
        }));
        return _groups.Count == 1 ? all : WithGroupOffsets(all, start);
    }

    /// <summary>Replaces the place of each event in its group by the places that the stream has reached in all groups.</summary>
    private Source<EventEnvelope, NotUsed> WithGroupOffsets(Source<EventEnvelope, NotUsed> events, GroupOffsets start) => events.StatefulSelectMany<EventEnvelope, EventEnvelope, NotUsed>(() =>
    {
        var reached = start.Positions.ToArray();
        return item =>
        {
            reached[_groups.IndexOf(item.PersistenceId)] = ((Sequence)item.Offset).Value;
            return [new EventEnvelope(new GroupOffsets(reached), item.PersistenceId, item.SequenceNr, item.Event, item.Timestamp, item.Tags)];
        };
    });

    private Source<T, NotUsed> OfAllGroups<T>(Func<int, Source<T, NotUsed>> ofGroup)
        => _groups.Count == 1 ? ofGroup(0) : Source.From(Enumerable.Range(0, _groups.Count)).MergeMany(_groups.Count, group => ofGroup(group));

    /// <summary>Streams items page by page.</summary>
    /// <param name="group">The index of the group.</param>
    /// <param name="start">The place after which the first page begins.</param>
    /// <param name="isLive">True to wait for more items at the end.</param>
    /// <param name="read">Reads a page after a place up to another one. Returns the items, the place up to which everything was read, and the place at which the stream ends.</param>
    private Source<T, NotUsed> Pages<T>(int group, long start, bool isLive, Func<JournalClient, long, long, Task<(IReadOnlyList<T> Items, long Seen, long End)>> read)
        => Source.UnfoldAsync<(long Seen, long End), IReadOnlyList<T>>((start, long.MaxValue), async state =>
        {
            var (seen, end) = state;
            while (seen < end)
            {
                var news = isLive ? _news[group].Next : Task.CompletedTask;
                var before = seen;
                (var items, seen, end) = await read(await _groups.ReaderAsync(group).ConfigureAwait(false), seen, end).ConfigureAwait(false);
                if (items.Count > 0)
                    return ((seen, end), items);
                if (isLive && seen < end && seen == before)       // a page that is empty because of a gap is not the last one
                    await news.ConfigureAwait(false);
            }

            return Option<((long, long), IReadOnlyList<T>)>.None;
        }).SelectMany(items => items).Buffer(1, OverflowStrategy.Backpressure);     // reads ahead, so that the end is known with the last item

    private async Task<IReadOnlyList<EventEnvelope>> EnvelopesAsync(JournalClient journal, IReadOnlyList<StoredEvent> events)
    {
        var envelopes = new List<EventEnvelope>(events.Count);
        foreach (var stored in events)
        {
            var persistent = _codec.Decode(stored, await journal.BytesOfAsync(stored.Event.Content).ConfigureAwait(false));
            var adapted = _adapters.Get(persistent.Payload.GetType()).FromJournal(persistent.Payload, persistent.Manifest).Events;
            envelopes.AddRange(adapted.Select(item => new EventEnvelope(new Sequence(stored.Place), stored.Id, stored.Number, item, persistent.Timestamp, [.. stored.Event.Tags])));
        }

        return envelopes;
    }

    private static string NotEmpty(string tag) => string.IsNullOrEmpty(tag) ? throw new ArgumentException("a tag has at least one character", nameof(tag)) : tag;
}

/// <summary>Akka.Persistence.Query creates it, to get the <see cref="ReplicatedReadJournal"/>.</summary>
public sealed class ReplicatedReadJournalProvider(ExtendedActorSystem system, Config config) : IReadJournalProvider
{
    /// <inheritdoc/>
    public IReadJournal GetReadJournal() => new ReplicatedReadJournal(system, config);
}
