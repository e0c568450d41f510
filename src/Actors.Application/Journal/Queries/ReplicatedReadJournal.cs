using System.Runtime.CompilerServices;
using Actors.Hosting;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;

namespace Actors.Persistence;

/// <summary>
/// Queries of the replicated journal. Get it with
/// <c>PersistenceQuery.Get(system).ReadJournalFor&lt;ReplicatedReadJournal&gt;(ReplicatedReadJournal.Identifier)</c>.
/// </summary>
/// <remarks>
/// A query without <c>Current</c> in its name continues with new events. Events by tag and all events come in the order of their commit.
/// Their offset is a <see cref="Sequence"/>, after which a later query continues. With several groups, only the events of one id are in
/// order, and the offset is a <see cref="GroupOffsets"/>. A query may also begin with <see cref="Offset.FromEnd"/>.
/// Persistence ids come in the order in which they were first stored. An offset beyond the journal's end fails the query. So does an
/// unreadable event, with a <c>SerializationException</c> that names the offset from which a query passes over it.
/// </remarks>
public sealed class ReplicatedReadJournal
    : IPersistenceIdsQuery, ICurrentPersistenceIdsQuery, IEventsByPersistenceIdQuery, ICurrentEventsByPersistenceIdQuery,
    IEventsByTagQuery, ICurrentEventsByTagQuery, IAllEventsQuery, ICurrentAllEventsQuery
{
    /// <summary>The path of its settings.</summary>
    public const string Identifier = "akka.persistence.query.journal.replicated";

    private readonly PersistenceGroups _node;
    private readonly PluginData _data;
    private readonly EventDecoder _decoder;
    private readonly OpenQueries _open;

    internal ReplicatedReadJournal(PersistenceGroups journals, JournalCodecs codecs, Config config)
    {
        var plugin = config.GetString("write-plugin");
        _node = journals;
        _data = _node.DataOf(plugin);
        _decoder = codecs.DecoderOf(plugin);
        _open = new OpenQueries(_node.Jobs);
    }

    /// <summary>Reads a page between two places. Returns its items, the last place of all, and the place that it reached.</summary>
    private delegate Task<(IReadOnlyList<T> Items, long Last, long Seen)> ReadPage<T>(JournalClient journal, long after, long to);

    /// <inheritdoc/>
    public Source<string, NotUsed> PersistenceIds() => Ids(isLive: true);

    /// <inheritdoc/>
    public Source<string, NotUsed> CurrentPersistenceIds() => Ids(isLive: false);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> EventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr)
        => Events(persistenceId, fromSequenceNr, toSequenceNr, isLive: true);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr)
        => Events(persistenceId, fromSequenceNr, toSequenceNr, isLive: false);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> EventsByTag(string tag, Offset offset) => All(NotEmpty(tag), offset, isLive: true);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset offset) => All(NotEmpty(tag), offset, isLive: false);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> AllEvents(Offset offset) => All("", offset, isLive: true);

    /// <inheritdoc/>
    public Source<EventEnvelope, NotUsed> CurrentAllEvents(Offset offset) => All("", offset, isLive: false);

    private Source<string, NotUsed> Ids(bool isLive) => Stream(isLive, (groups, stop) => OfAllGroups(groups, group =>
        PagesAsync<string>(groups, group, 0, long.MaxValue, isLive ? Topics.NewIds : null, async (journal, after, to) =>
        {
            var (ids, last) = await journal.ReadIdsAsync(after).ConfigureAwait(false);
            return ([.. ids.Take((int)Math.Min(ids.Count, to - after))], last, after + ids.Count);
        }, stop)));

    private Source<EventEnvelope, NotUsed> Events(string id, long from, long to, bool isLive)
        => Stream(isLive, (groups, stop) => EventsAsync(groups, id, from, to, isLive, stop));

    private Source<EventEnvelope, NotUsed> All(string tag, Offset offset, bool isLive)
    {
        if (offset is not FromEnd && _data.Known is { } known)
            _ = PositionsOf(offset, known);     // the call refuses a wrong offset, if it can
        return Stream(isLive, (groups, stop) => AllAsync(groups, tag, offset, isLive, stop));
    }

    private static long[] PositionsOf(Offset offset, JournalGroups groups) => offset switch
    {
        null or NoOffset or Sequence { Value: 0 } => new long[groups.Count],
        Sequence sequence when groups.Count == 1 => [Math.Max(sequence.Value, 0)],
        GroupOffsets offsets when offsets.Positions.Count == groups.Count => [.. offsets.Positions],
        _ => throw new ArgumentException(
            "an offset of this journal is NoOffset, FromEnd or "
            + $"{(groups.Count == 1 ? "a Sequence" : $"GroupOffsets with {groups.Count} positions")}, not {offset}",
            nameof(offset)),
    };

    private Source<T, NotUsed> Stream<T>(bool isLive, Func<JournalGroups, CancellationToken, IAsyncEnumerable<T>> read)
    {
        return Source.FromGraph(new QuerySource<T>(ItemsAsync, _open));

        async IAsyncEnumerable<T> ItemsAsync([EnumeratorCancellation] CancellationToken stop)
        {
            var groups = await _data.FindAsync().ConfigureAwait(false);
            if (groups is null && !isLive)
                yield break;
            groups ??= await _data.Settled.WaitAsync(stop).ConfigureAwait(false);
            await foreach (var item in read(groups, stop).ConfigureAwait(false))
                yield return item;
        }
    }

    private async IAsyncEnumerable<EventEnvelope> EventsAsync(
        JournalGroups groups, string id, long from, long to, bool isLive, [EnumeratorCancellation] CancellationToken stop)
    {
        var journal = await groups.ReaderAsync(id).ConfigureAwait(false);
        if (!isLive)
            to = Math.Min(to, await journal.HighestAsync(id).ConfigureAwait(false));
        var events = PagesAsync<StoredEvent>(groups, groups.IndexOf(id), from - 1, to, isLive ? Topics.OfId(id) : null, ReadAsync, stop);
        await foreach (var stored in events.ConfigureAwait(false))
        {
            foreach (var envelope in await EnvelopesAsync(journal, stored, new Sequence(stored.Place)).ConfigureAwait(false))
                yield return envelope;
        }

        async Task<(IReadOnlyList<StoredEvent>, long, long)> ReadAsync(JournalClient reader, long after, long end)
        {
            var (page, next) = await reader.ReadAsync(id, after + 1, end).ConfigureAwait(false);
            return (page, end, next - 1);
        }
    }

    private async IAsyncEnumerable<EventEnvelope> AllAsync(
        JournalGroups groups, string tag, Offset offset, bool isLive, [EnumeratorCancellation] CancellationToken stop)
    {
        var (start, last) = offset is FromEnd fromEnd
            ? await LastEvents.FindAsync(groups, tag, fromEnd.Count).ConfigureAwait(false)
            : (PositionsOf(offset, groups), null);
        var events = OfAllGroups(groups, group => PagesAsync<StoredEvent>(
            groups,
            group,
            start[group],
            isLive || last is null ? long.MaxValue : last[group],
            isLive ? Topics.OfTag(tag) : null,
            new OffsetCheck(tag, start[group]).ReadAllAsync,
            stop));
        long[] reached = [.. start];
        await foreach (var stored in events.ConfigureAwait(false))
        {
            var group = groups.IndexOf(stored.Id);
            reached[group] = stored.Place;
            Offset next = groups.Count == 1 ? new Sequence(stored.Place) : new GroupOffsets(reached);
            var journal = await groups.ReaderAsync(group).ConfigureAwait(false);
            foreach (var envelope in await EnvelopesAsync(journal, stored, next).ConfigureAwait(false))
                yield return envelope;
        }
    }

    /// <summary>Merges the items of all groups as they come. The groups take turns.</summary>
    private static IAsyncEnumerable<T> OfAllGroups<T>(JournalGroups groups, Func<int, IAsyncEnumerable<T>> ofGroup)
    {
        return groups.Count == 1 ? ofGroup(0) : MergedAsync();

        async IAsyncEnumerable<T> MergedAsync()
        {
            var open = Enumerable.Range(0, groups.Count).Select(group => Next(ofGroup(group).GetAsyncEnumerator())).ToList();
            while (open.Count > 0)
            {
                await Task.WhenAny(open.Select(one => one.HasItem)).ConfigureAwait(false);
                var first = open.Find(one => one.HasItem.IsCompleted);
                open.Remove(first);
                if (!await first.HasItem.ConfigureAwait(false))
                    continue;
                yield return first.Items.Current;
                open.Add(Next(first.Items));
            }
        }

        static (IAsyncEnumerator<T> Items, Task<bool> HasItem) Next(IAsyncEnumerator<T> items) => (items, items.MoveNextAsync().AsTask());
    }

    /// <summary>Reads the items of one group page by page.</summary>
    /// <param name="groups">The groups of the journal.</param>
    /// <param name="group">The index of the group.</param>
    /// <param name="after">The place after which the first page begins.</param>
    /// <param name="to">The place at which the items end.</param>
    /// <param name="topic">What a live query waits for; null to end at the place that is the last one now.</param>
    /// <param name="read">Reads a page.</param>
    /// <param name="stop">Cancelled at the end of the stream.</param>
    private async IAsyncEnumerable<T> PagesAsync<T>(
        JournalGroups groups, int group, long after, long to, int? topic, ReadPage<T> read, [EnumeratorCancellation] CancellationToken stop)
    {
        var journal = await groups.ReaderAsync(group).ConfigureAwait(false);
        var listener = topic is { } live ? _node.NewsOf(journal.Group).Listen(live, stop) : null;
        while (after < to)
        {
            var news = listener?.NextAsync();
            stop.ThrowIfCancellationRequested();
            var (items, last, seen) = await read(await groups.ReaderAsync(group).ConfigureAwait(false), after, to).ConfigureAwait(false);
            foreach (var item in items)
                yield return item;
            if (news is null)
                to = Math.Min(to, last);
            if (seen > after)       // a page that is empty because of a gap is not the last one
                after = seen;
            else if (news is null)
                yield break;
            else
                await news.ConfigureAwait(false);
        }
    }

    /// <summary>Reads the content of an event, when it is about to be delivered. Returns nothing if it was deleted meanwhile.</summary>
    private async ValueTask<IReadOnlyList<EventEnvelope>> EnvelopesAsync(JournalClient journal, StoredEvent stored, Offset offset)
    {
        if (await journal.FindBytesAsync(stored.Event.Content).ConfigureAwait(false) is not { } content)
            return [];
        try
        {
            return _decoder.Decode(stored, content, offset);
        }
        catch (Exception e)
        {
            throw PayloadCodec.Unreadable($"event {stored.Number} of '{stored.Id}' at offset {offset}", e);
        }
    }

    private static string NotEmpty(string tag)
        => string.IsNullOrEmpty(tag) ? throw new ArgumentException("a tag has at least one character", nameof(tag)) : tag;
}

/// <summary>Akka.Persistence.Query creates it, to get the <see cref="ReplicatedReadJournal"/>.</summary>
public sealed class ReplicatedReadJournalProvider(ExtendedActorSystem system, Config config) : IReadJournalProvider
{
    /// <inheritdoc/>
    public IReadJournal GetReadJournal()
    {
        var parts = HostParts.Of(system);
        return new ReplicatedReadJournal(parts.Journals, parts.Codecs, config);
    }
}
