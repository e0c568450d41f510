using System.Buffers;
using System.Text;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>The events and snapshots of all persistent actors, as a state machine.</summary>
/// <remarks>
/// The log of the group decides between writers: a write names the number of its first event, and only the next free number of its id is accepted. So of two actors with one id, one fails.
/// </remarks>
internal sealed class JournalMachine : IStateMachine
{
    /// <summary>The key of the change that each stored event publishes. It has no content: it wakes the queries that wait for events.</summary>
    public static readonly byte[] News = [];

    /// <summary>The bytes of events in one page. A larger event is a page of its own.</summary>
    private const int PageBytes = 60 << 10;

    /// <summary>The number of keys that one command removes, or one query looks up, at most. So none of them takes long.</summary>
    private const int MaxSteps = 2_000;

    private static readonly SnapshotRange Any = new(0, long.MaxValue, DateTime.MinValue, DateTime.MaxValue);

    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
    {
        var reader = new ByteReader(command.ToArray());
        var answer = new ByteWriter();
        var request = (JournalRequest)reader.Byte();
        if (request is JournalRequest.Assemble)
        {
            reader = new ByteReader(Uploads.Take(context.State, Content.Read(ref reader)));
            request = (JournalRequest)reader.Byte();
        }

        switch (request)
        {
            case JournalRequest.Write: Write(ref reader, context, answer); break;
            case JournalRequest.AddPart: answer.Int64(Uploads.Add(context, reader.Int64(), reader.Int32(), reader.Block().Span)); break;
            case JournalRequest.DeleteEvents: answer.Bool(DeleteEvents(context.State, reader.Block().Span, reader.Int64())); break;
            case JournalRequest.SaveSnapshot: SaveSnapshot(ref reader, context); break;
            case JournalRequest.DeleteSnapshots: answer.Bool(DeleteSnapshots(context.State, reader.Block().Span, ReadRange(ref reader))); break;
            case JournalRequest.Found: answer.Byte(Found(context.State, reader.Byte())); break;
            case JournalRequest.Skip: Skip(context.State, reader.Block().Span, reader.Int64()); break;
            default: throw new CommandRejectedException($"{request} is not a command of this version");
        }

        reply.Write(answer.Written);
    }

    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
    {
        var reader = new ByteReader(query.ToArray());
        var answer = new ByteWriter();
        var request = (JournalRequest)reader.Byte();
        switch (request)
        {
            case JournalRequest.ReadHighest: answer.Int64(IdRecord.Of(state, reader.Block().Span)?.Highest ?? 0); break;
            case JournalRequest.ReadEvents: ReadEvents(ref reader, state, answer); break;
            case JournalRequest.ReadPart: answer.Raw(state.Get(JournalKeys.Part(reader.Int64(), reader.Int32())) ?? throw new CommandRejectedException("it was deleted meanwhile")); break;
            case JournalRequest.ReadSnapshot: ReadSnapshot(ref reader, state, answer); break;
            case JournalRequest.ReadAll: ReadAll(ref reader, state, answer); break;
            case JournalRequest.ReadIds: ReadIds(reader.Int64(), state, answer); break;
            case JournalRequest.ReadGroups: answer.Byte(GroupsOf(state)); break;
            default: throw new CommandRejectedException($"{request} is not a query of this version");
        }

        reply.Write(answer.Written);
    }

    /// <summary>Stores events if they follow the present ones. The answer says whether they did, and the highest number.</summary>
    private static void Write(ref ByteReader reader, ApplyContext context, ByteWriter answer)
    {
        var (state, id, first) = (context.State, reader.Block(), reader.Int64());
        var known = IdRecord.Of(state, id.Span);
        var record = known ?? IdRecord.New;
        // If a snapshot is ahead of the events, the actor continues after the snapshot.
        var follows = first == record.Highest + 1 || (first > record.Highest && state.Get(JournalKeys.Snapshot(id.Span, first - 1)) is not null);
        answer.Bool(follows);
        if (!follows)
        {
            answer.Int64(record.Highest);
            return;
        }

        if (known is null)
            AddId(state, id.Span);
        record = record.ContinuedAt(first);
        var counters = JournalCounters.Of(state);
        var (place, number) = (counters.Events, first);
        for (var left = reader.Int32(); left > 0; left--, number++)
        {
            var bytes = reader.Block();
            var value = new ByteWriter(sizeof(long) + bytes.Length);
            value.Int64(++place);
            value.Raw(bytes.Span);
            state.Put(JournalKeys.Event(id.Span, number), value.ToArray());

            var where = new ByteWriter(16 + id.Length);
            where.Int64(number);
            where.Raw(id.Span);
            state.Put(JournalKeys.Place(place), where.ToArray());

            var fields = new ByteReader(bytes);
            var stored = EventRecord.Read(ref fields);
            Uploads.Keep(state, stored.Content);
            foreach (var tag in stored.Tags)
                state.Put(JournalKeys.Tag(Encoding.UTF8.GetBytes(tag), place), []);
        }

        (record with { Highest = number - 1 }).Save(state, id.Span);
        (counters with { Events = place }).Save(state);
        context.Publish(News, []);
        answer.Int64(number - 1);
    }

    private static void Skip(IStateSpace state, ReadOnlySpan<byte> id, long to)
    {
        var known = IdRecord.Of(state, id);
        if (to <= (known?.Highest ?? 0))
            return;
        if (known is null)
            AddId(state, id);
        (known ?? IdRecord.New).ContinuedAt(to + 1).Save(state, id);
    }

    /// <summary>The number of the journal's groups; 0 before it is founded. A journal with data and without the number has one group.</summary>
    private static byte GroupsOf(IStateReader state) => state.Get(JournalKeys.Groups) is [var count] ? count : (byte)Math.Min(1, JournalCounters.Of(state).Ids);

    private static byte Found(IStateSpace state, byte groups)
    {
        if (GroupsOf(state) == 0)
            state.Put(JournalKeys.Groups, [groups]);
        return GroupsOf(state);
    }

    /// <summary>Deletes the events up to a number. Returns true when there are more to remove, so that the client asks again.</summary>
    private static bool DeleteEvents(IStateSpace state, ReadOnlySpan<byte> id, long to)
    {
        if (IdRecord.Of(state, id) is not { } record)
            return false;
        record = record with { Deleted = Math.Max(record.Deleted, Math.Min(to, record.Highest)) };
        for (var step = 0; step < MaxSteps && record.Removed < record.Deleted; step++)
        {
            record = record with { Removed = record.Removed + 1 };
            var key = JournalKeys.Event(id, record.Removed);
            if (state.Get(key) is not { } bytes)
                continue;
            var reader = new ByteReader(bytes);
            var (place, stored) = (reader.Int64(), EventRecord.Read(ref reader));
            state.Delete(key);
            state.Delete(JournalKeys.Place(place));
            foreach (var tag in stored.Tags)
                state.Delete(JournalKeys.Tag(Encoding.UTF8.GetBytes(tag), place));
            Uploads.Remove(state, stored.Content);
        }

        record.Save(state, id);
        return record.Removed < record.Deleted;
    }

    /// <summary>Stores a snapshot, in place of one with the same number.</summary>
    private static void SaveSnapshot(ref ByteReader reader, ApplyContext context)
    {
        var state = context.State;
        var id = reader.Block().Span;
        var number = reader.Int64();
        var (time, content) = (reader.Int64(), Content.Read(ref reader));
        var known = IdRecord.Of(state, id);
        if (known is null)
            AddId(state, id);
        var record = known ?? IdRecord.New;
        var key = JournalKeys.Snapshot(id, number);
        if (state.Get(key) is { } old)
            Uploads.Remove(state, SnapshotOf(key, old).Content);
        Uploads.Keep(state, content);
        var value = new ByteWriter();
        value.Int64(time);
        content.Write(value);
        state.Put(key, value.ToArray());
        (record with { Snapshot = Math.Max(record.Snapshot, number) }).Save(state, id);
        context.Publish(News, []);
    }

    /// <summary>Deletes snapshots. Returns true when there may be more to delete.</summary>
    private static bool DeleteSnapshots(IStateSpace state, ReadOnlySpan<byte> id, SnapshotRange range)
    {
        if (IdRecord.Of(state, id) is not { Snapshot: >= 0 } record)
            return false;
        var found = SnapshotsIn(state, id, range).Take(MaxSteps).ToList();
        foreach (var snapshot in found)
        {
            state.Delete(JournalKeys.Snapshot(id, snapshot.Number));
            Uploads.Remove(state, snapshot.Content);
        }

        if (found.Any(snapshot => snapshot.Number == record.Snapshot))
            (record with { Snapshot = SnapshotsIn(state, id, Any).LastOrDefault()?.Number ?? -1 }).Save(state, id);
        return found.Count == MaxSteps;
    }

    /// <summary>Reads a page of an actor's events. The answer has the number at which the next page begins.</summary>
    private static void ReadEvents(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var id = reader.Block().Span;
        var (from, to) = (reader.Int64(), reader.Int64());
        var record = IdRecord.Of(state, id) ?? IdRecord.New;
        var number = Math.Max(from, record.Deleted + 1);
        to = Math.Min(to, record.Highest);
        var page = new ByteWriter();
        for (var step = 0; step < MaxSteps && number <= to; step++, number++)
        {
            if (state.Get(JournalKeys.Event(id, number)) is not { } stored)
                continue;
            if (IsFull(page, stored.Length))
                break;
            page.Int64(number);
            page.Block(stored);
        }

        answer.Int64(number);
        answer.Raw(page.Written);
    }

    /// <summary>Reads a page of all events, or of those with a tag, in the order of their places. The answer has the last place of all, and the place after which the next page begins.</summary>
    private static void ReadAll(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var (tag, after, to) = (reader.Block(), reader.Int64(), reader.Int64());
        var last = JournalCounters.Of(state).Events;
        to = Math.Min(to, last);
        var (page, seen) = (new ByteWriter(), Math.Max(after, to));
        foreach (var place in tag.IsEmpty ? Places(state, after, to) : Tagged(state, tag.Span, after, to))
        {
            var where = state.Get(JournalKeys.Place(place))!;
            var fields = new ByteReader(where);
            var number = fields.Int64();
            var id = where.AsSpan(sizeof(long));
            var stored = state.Get(JournalKeys.Event(id, number))!;
            if (IsFull(page, stored.Length + id.Length))
            {
                seen = place - 1;
                break;
            }

            page.Block(id);
            page.Int64(number);
            page.Block(stored);
        }

        answer.Int64(last);
        answer.Int64(seen);
        answer.Raw(page.Written);
    }

    /// <summary>Reads a page of persistence ids, in the order in which they came.</summary>
    private static void ReadIds(long after, IStateReader state, ByteWriter answer)
    {
        var last = JournalCounters.Of(state).Ids;
        answer.Int64(last);
        for (var place = after + 1; place <= last; place++)
        {
            var id = state.Get(JournalKeys.IdPlace(place))!;
            if (answer.Length + id.Length > PageBytes)
                break;
            answer.Block(id);
        }
    }

    /// <summary>Reads the newest of the snapshots in a range; nothing when there is none.</summary>
    private static void ReadSnapshot(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var id = reader.Block().Span;
        if (IdRecord.Of(state, id) is not { Snapshot: >= 0 } record)
            return;
        var range = ReadRange(ref reader);
        // Usually the newest one is wanted. The others need not be read then.
        if ((SnapshotsIn(state, id, range with { MinNumber = Math.Max(range.MinNumber, record.Snapshot) }).LastOrDefault() ?? SnapshotsIn(state, id, range).LastOrDefault()) is not { } snapshot)
            return;
        answer.Int64(snapshot.Number);
        answer.Int64(snapshot.Time.Ticks);
        snapshot.Content.Write(answer);
    }

    private static bool IsFull(ByteWriter page, int next) => page.Length > 0 && page.Length + next > PageBytes;

    /// <summary>The places from <paramref name="after"/> to <paramref name="to"/> that still have an event. Most have one, so single reads are faster than a scan.</summary>
    private static IEnumerable<long> Places(IStateReader state, long after, long to)
    {
        for (var place = after + 1; place <= to; place++)
        {
            if (state.Get(JournalKeys.Place(place)) is null)
            {
                if (state.Scan(JournalKeys.Place(place), JournalKeys.Place(to + 1)).FirstOrDefault().Key is not { } next)
                    yield break;
                place = JournalKeys.NumberOf(next);
            }

            yield return place;
        }
    }

    private static IEnumerable<long> Tagged(IStateReader state, ReadOnlySpan<byte> tag, long after, long to)
        => state.Scan(JournalKeys.Tag(tag, after + 1), JournalKeys.Tag(tag, Math.Max(after, to) + 1)).Select(pair => JournalKeys.NumberOf(pair.Key));

    private static IEnumerable<StoredSnapshot> SnapshotsIn(IStateReader state, ReadOnlySpan<byte> id, SnapshotRange range)
    {
        if (range.MinNumber > range.MaxNumber)
            return [];
        return state.Scan(JournalKeys.Snapshot(id, range.MinNumber), [.. JournalKeys.Snapshot(id, range.MaxNumber), 0])
            .Select(pair => SnapshotOf(pair.Key, pair.Value))
            .Where(snapshot => snapshot.Time >= range.MinTime && snapshot.Time <= range.MaxTime);
    }

    private static StoredSnapshot SnapshotOf(byte[] key, byte[] value)
    {
        var reader = new ByteReader(value);
        return new StoredSnapshot(JournalKeys.NumberOf(key), new DateTime(reader.Int64(), DateTimeKind.Utc), Content.Read(ref reader));
    }

    private static SnapshotRange ReadRange(ref ByteReader reader) => new(reader.Int64(), reader.Int64(), new DateTime(reader.Int64(), DateTimeKind.Utc), new DateTime(reader.Int64(), DateTimeKind.Utc));

    private static void AddId(IStateSpace state, ReadOnlySpan<byte> id)
    {
        var counters = JournalCounters.Of(state);
        counters = counters with { Ids = counters.Ids + 1 };
        counters.Save(state);
        state.Put(JournalKeys.IdPlace(counters.Ids), id.ToArray());
    }
}
