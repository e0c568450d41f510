using System.Text;
using Actors.Persistence.EntityStore;
using Actors.Persistence.Import;
using Actors.Persistence.IndexStore;
using Actors.Persistence.Projections;
using Actors.Persistence.TransactionStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>Reads and writes the journal of a group. It repeats what was not applied, until its time is up.</summary>
/// <param name="group">The group's client.</param>
/// <param name="time">The clock.</param>
/// <param name="patience">How long a request may take. A group without a primary is back in that time, or the request fails.</param>
internal sealed partial class JournalClient(IReplicatedGroup group, TimeProvider time, TimeSpan patience)
{
    public const int MaxIdBytes = JournalLimits.MaxIdBytes;

    public IReplicatedGroup Group => group;

    public TimeProvider Time => time;

    public TimeSpan Patience => patience;

    /// <summary>Given for a client that fills the target of a move: see <see cref="JournalRequest.Copy"/>.</summary>
    public long? MoveRun { get; init; }

    public bool SyncsSlowly => Batches.SyncsSlowly;

    public EntityJournal Entities => field ?? LazyInitializer.EnsureInitialized(ref field, () => new EntityJournal(this));

    public IndexJournal Indexes => field ?? LazyInitializer.EnsureInitialized(ref field, () => new IndexJournal(this));

    public TransactionJournal Transactions => field ?? LazyInitializer.EnsureInitialized(ref field, () => new TransactionJournal(this));

    public WaiterSigns Waiters => field ?? LazyInitializer.EnsureInitialized(ref field, () => new WaiterSigns(this));

    private WriteBatches Batches => field ?? LazyInitializer.EnsureInitialized(ref field, NewBatches);

    public static OperationFailedException DeletedDuringRecovery(string id, long number) => new(
        Outcome.Failed,
        $"event {number} of '{id}' was deleted before the recovery could read it: start the actor again, from its newest snapshot");

    /// <summary>A client of the same group with another time limit.</summary>
    public JournalClient Within(TimeSpan limit) => new(group, time, limit);

    /// <summary>Stores events of one id, all or none.</summary>
    /// <param name="id">The persistence id.</param>
    /// <param name="first">The number of the first event.</param>
    /// <param name="events">The content of each event, and its tags.</param>
    /// <exception cref="OperationFailedException">Nothing was stored, or with the outcome Unknown, perhaps all.</exception>
    public async Task WriteAsync(string id, long first, IReadOnlyList<(ReadOnlyMemory<byte> Content, IReadOnlyList<string> Tags)> events)
    {
        var command = Begin(JournalRequest.Write, id);
        command.Int64(first);
        await AddEventsAsync(command, events).ConfigureAwait(false);
        var reply = new ByteReader(await Batches.SubmitAsync(id, command).ConfigureAwait(false));
        if (!reply.Bool())
        {
            throw new OperationFailedException(
                Outcome.Failed, $"event {first} of '{id}' was not stored, because the journal has events up to {reply.Int64()}: another actor with this persistence id writes too, or did so a moment ago");
        }
    }

    /// <summary>Writes the number and the records of events. Large ones are stored in parts first.</summary>
    public async ValueTask AddEventsAsync(
        ByteWriter command, IReadOnlyList<(ReadOnlyMemory<byte> Content, IReadOnlyList<string> Tags)> events)
    {
        command.Int32(events.Count);
        foreach (var (content, tags) in events)
        {
            var start = command.Length + sizeof(int);
            command.Int32(0);
            new EventRecord(await StoreAsync(content).ConfigureAwait(false), tags).Write(command);
            command.SetInt32(start - sizeof(int), command.Length - start);
        }
    }

    /// <summary>Raises the highest number of an id to <paramref name="to"/>, without events.</summary>
    public Task SkipAsync(string id, long to) => SubmitAsync(SkipCommand(id, to));

    /// <summary>Stores the number of the journal's groups, unless it has one. Returns the stored number.</summary>
    /// <param name="groups">The number.</param>
    /// <param name="isSeparate">True to give each plugin id its own data. A group at the first level ignores it.</param>
    public async Task<(int Groups, ImportPhase Import)> FoundAsync(int groups, bool isSeparate = false)
    {
        var command = Begin(JournalRequest.Found);
        command.Byte((byte)groups);
        if (isSeparate)
            command.Bool(true);
        var answer = new ByteReader(await SubmitAsync(command).ConfigureAwait(false));
        return (answer.Byte(), answer.Remaining > 0 ? (ImportPhase)answer.Byte() : ImportPhase.None);
    }

    public async Task<JournalLayout> LayoutAsync() => (await ReadLayoutAsync().ConfigureAwait(false)).Layout;

    /// <summary>Commits a command that changes nothing.</summary>
    /// <exception cref="OperationFailedException">The group has not committed it within <paramref name="limit"/>.</exception>
    public Task ProbeAsync(TimeSpan limit) => Within(limit).SkipAsync("", 0);

    public async Task<long> HighestAsync(string id) => new ByteReader(await QueryAsync(Begin(JournalRequest.ReadHighest, id)).ConfigureAwait(false)).Int64();

    /// <summary>Reads the first events of an id from <paramref name="from"/> to <paramref name="to"/>, and the number at which the next page begins.</summary>
    public async Task<EventPage> ReadAsync(string id, long from, long to, bool withSkipped = false)
    {
        var query = Begin(JournalRequest.ReadEvents, id);
        query.Int64(from);
        query.Int64(to);
        query.Bool(withSkipped);
        var page = new ByteReader(await QueryAsync(query).ConfigureAwait(false));
        return ReadPage(id, ref page);
    }

    /// <summary>Reads the highest number of an id together with the first page of <see cref="ReplayAsync"/>.</summary>
    public async Task<(long Highest, IAsyncEnumerable<StoredEvent> Events)> RecoverAsync(string id, long from, long to, long max)
    {
        var query = Begin(JournalRequest.ReadHighest, id);
        query.Int64(from);
        query.Int64(max > 0 ? to : 0);
        var answer = new ByteReader(await QueryAsync(query).ConfigureAwait(false));
        var highest = answer.Int64();
        var page = ReadPage(id, ref answer);
        return (highest, ReplayAsync(id, from, Math.Min(to, highest), max, page));
    }

    /// <summary>Reads the events for a recovery, at most <paramref name="max"/>.</summary>
    /// <exception cref="OperationFailedException">Events were deleted during the recovery, so the actor would get a wrong state.</exception>
    public async IAsyncEnumerable<StoredEvent> ReplayAsync(string id, long from, long to, long max, EventPage? firstPage = null)
    {
        for (var (next, left) = (from, max); left > 0 && next <= to; firstPage = null)
        {
            var (events, after) = firstPage ?? await ReadAsync(id, next, to).ConfigureAwait(false);
            var hasGap = (events is [var first, ..] ? first.Number : after) > next;
            if (hasGap && (left < max || await MissesSnapshotAsync().ConfigureAwait(false)) && await IsDeletedAsync(id, next).ConfigureAwait(false))
                throw DeletedDuringRecovery(id, next);
            foreach (var stored in events.Take((int)Math.Min(left, events.Count)))
                yield return stored;
            if (after <= next)
                yield break;
            (next, left) = (after, left - events.Count);
        }

        // A whole recovery continues after a snapshot, and a newer snapshot exists.
        async Task<bool> MissesSnapshotAsync() =>
            from > 1 && max == long.MaxValue && await LoadSnapshotAsync(id, new SnapshotRange(from, to, DateTime.MinValue, DateTime.MaxValue)).ConfigureAwait(false) is not null;
    }

    /// <summary>Reads a page of all events, or of those with a tag, after a place. Returns the last place of all events too, and the place after which the next page begins.</summary>
    public async Task<(IReadOnlyList<StoredEvent> Events, long Last, long Seen)> ReadAllAsync(
        string tag, long after, long to, IdSlice slice = default, bool withErasures = false)
    {
        var query = Begin(JournalRequest.ReadAll, tag);
        query.Int64(after);
        query.Int64(to);
        if (!slice.IsAll || withErasures)
            query.Raw([(byte)slice.Index, (byte)slice.Count]);
        if (withErasures)
            query.Bool(true);
        var page = new ByteReader(await QueryAsync(query).ConfigureAwait(false));
        var (last, seen, events) = (page.Int64(), page.Int64(), new List<StoredEvent>());
        while (page.Remaining > 0)
            events.Add(ReadEvent(page.Text(), ref page));
        return (events, last, seen);
    }

    /// <summary>Reads a page of the persistence ids after a place, and the last place.</summary>
    public async Task<(IReadOnlyList<string> Ids, long Last)> ReadIdsAsync(long after)
    {
        var query = Begin(JournalRequest.ReadIds);
        query.Int64(after);
        var page = new ByteReader(await QueryAsync(query).ConfigureAwait(false));
        var (last, ids) = (page.Int64(), new List<string>());
        while (page.Remaining > 0)
            ids.Add(page.Text());
        return (ids, last);
    }

    public async Task DeleteAsync(string id, long to)
    {
        Batches.Flush(id);
        var command = Begin(JournalRequest.DeleteEvents, id);
        command.Int64(to);
        while (new ByteReader(await SubmitAsync(command).ConfigureAwait(false)).Bool())
        {
            // One command removes a limited number of events.
        }
    }

    public async Task SaveSnapshotAsync(string id, long number, DateTime timestamp, ReadOnlyMemory<byte> content)
    {
        var command = Begin(JournalRequest.SaveSnapshot, id);
        command.Int64(number);
        command.Int64(timestamp.Ticks);
        (await StoreAsync(content).ConfigureAwait(false)).Write(command);
        await SubmitAsync(command).ConfigureAwait(false);
    }

    /// <summary>Reads the newest snapshot in a range; null when there is none.</summary>
    public async Task<StoredSnapshot?> LoadSnapshotAsync(string id, SnapshotRange range)
    {
        for (StoredSnapshot? newest = null; ;)
        {
            var query = WithRange(JournalRequest.ReadSnapshot, id, range);
            query.Bool(true);       // the answer may end with the number at which the search continues
            var page = new ByteReader(await QueryAsync(query).ConfigureAwait(false));
            if (page.Remaining > sizeof(long))
                newest = ReadSnapshot(ref page);
            if (page.Remaining == 0)
                return newest;
            range = range with { MinNumber = page.Int64() };
        }
    }

    public async Task DeleteSnapshotsAsync(string id, SnapshotRange range)
    {
        while (new ByteReader(await SubmitAsync(WithRange(JournalRequest.DeleteSnapshots, id, range)).ConfigureAwait(false)).Bool())
        {
            // One command deletes a limited number of snapshots.
        }
    }

    /// <summary>The bytes of an event or snapshot, also when they are in parts. Null when the parts were deleted meanwhile.</summary>
    public async ValueTask<ReadOnlyMemory<byte>?> FindBytesAsync(Content content)
    {
        if (content.Upload == 0)
            return content.Bytes;
        var whole = new ByteWriter(content.Parts * Uploads.PartBytes);
        for (var part = 0; part < content.Parts; part++)
        {
            if (await FindPartAsync(content, part).ConfigureAwait(false) is not { } bytes)
                return null;
            whole.Raw(bytes.Span);
        }

        return whole.Memory;
    }

    /// <summary>One part of large content. Null when it was deleted meanwhile.</summary>
    public async Task<ReadOnlyMemory<byte>?> FindPartAsync(Content content, int part)
    {
        var query = Begin(JournalRequest.ReadPart);
        query.Int64(content.Upload);
        query.Int32(part);
        try
        {
            return await QueryAsync(query).ConfigureAwait(false);
        }
        catch (OperationFailedException e) when (Uploads.Deleted.Matches(e.Message))
        {
            return null;
        }
    }

    /// <summary>An index that the group has reached. It has applied everything that was answered before the call.</summary>
    public async Task<long> PresentAsync() => (await ReadLayoutAsync().ConfigureAwait(false)).Index;

    /// <summary>True when the group was restored, and gives each new event a higher place than this one.</summary>
    public async Task<bool> GivesPlacesAboveAsync(long place) =>
        await PresentAsync().ConfigureAwait(false) >= Math.Max(place, JournalMachine.RestoredFrom);

    /// <summary>The last place of all events. Null when the replica that answers lags, as it may in a lossy group.</summary>
    public async Task<long?> LastPlaceAsync()
    {
        var (nothing, query) = (SkipCommand("", 0), Begin(JournalRequest.ReadAll, ""));
        query.Int64(0);
        query.Int64(0);
        var committed = await AskAsync(left => group.TrySubmitAsync(nothing.Memory, timeout: left), isRead: true).ConfigureAwait(false);
        var read = await AskAsync(left => group.TryQueryAsync(query.Memory, timeout: left), isRead: true).ConfigureAwait(false);
        return read.Index >= committed.Index ? new ByteReader(read.Payload).Int64() : null;
    }

    public static EventPage ReadPage(string id, ref ByteReader page)
    {
        var (next, events) = (page.Int64(), new List<StoredEvent>());
        while (page.Remaining > 0)
            events.Add(ReadEvent(id, ref page));
        return new EventPage(events, next);
    }

    public static StoredEvent ReadEvent(string id, ref ByteReader reader)
    {
        var number = reader.Int64();
        var stored = new ByteReader(reader.Block());
        return new StoredEvent(id, number, stored.Int64(), EventRecord.Read(ref stored), SkipMarks.Read(ref stored));
    }

    private static StoredSnapshot ReadSnapshot(ref ByteReader reader)
        => new(reader.Int64(), new DateTime(reader.Int64(), DateTimeKind.Utc), Content.Read(ref reader));

    public static ByteWriter Begin(JournalRequest request)
    {
        var writer = new ByteWriter();
        writer.Byte((byte)request);
        return writer;
    }

    private static ByteWriter Begin(JournalRequest request, string name)
    {
        if (Encoding.UTF8.GetByteCount(name) is > MaxIdBytes and var length)
            throw new ArgumentException($"a persistence id or tag may have {MaxIdBytes} bytes, '{name[..32]}...' has {length}");
        var writer = Begin(request);
        writer.Text(name);
        return writer;
    }

    private static ByteWriter SkipCommand(string id, long to)
    {
        var command = Begin(JournalRequest.Skip, id);
        command.Int64(to);
        return command;
    }

    private static ByteWriter WithRange(JournalRequest request, string id, SnapshotRange range)
    {
        var writer = Begin(request, id);
        writer.Int64(Math.Max(0, range.MinNumber));       // the key of a negative number would come after all others
        writer.Int64(range.MaxNumber);
        writer.Int64(range.MinTime.Ticks);
        writer.Int64(range.MaxTime.Ticks);
        return writer;
    }

    private WriteBatches NewBatches() => new(SubmitAsync, time);

    private async Task<(JournalLayout Layout, long Index)> ReadLayoutAsync()
    {
        var query = Begin(JournalRequest.ReadGroups).Memory;
        var reply = await AskAsync(left => group.TryQueryAsync(query, timeout: left), isRead: true).ConfigureAwait(false);
        var layout = new ByteReader(reply.Payload);
        var groups = layout.Byte();
        var known = new JournalLayout(groups, layout.Byte(), layout.Bool());
        return (layout.Remaining == 0 ? known : known with { Import = (ImportPhase)layout.Byte() }, reply.Index);
    }

    /// <summary>A page without events ends at the first number that is not deleted.</summary>
    public async Task<bool> IsDeletedAsync(string id, long number) => (await ReadAsync(id, number, 0).ConfigureAwait(false)).Next > number;

    /// <summary>Stores large content in parts. Small content stays as it is.</summary>
    public async ValueTask<Content> StoreAsync(ReadOnlyMemory<byte> content) =>
        content.Length <= Content.MaxInline ? new Content(0, 0, content) : await SendPartsAsync(content).ConfigureAwait(false);

    /// <summary>Stores content in parts, however small it is.</summary>
    public async Task<Content> SendPartsAsync(ReadOnlyMemory<byte> content)
    {
        var (upload, part) = (0L, 0);
        for (; part * Uploads.PartBytes < content.Length; part++)
        {
            var rest = content[(part * Uploads.PartBytes)..];
            var command = Begin(JournalRequest.AddPart);
            command.Int64(upload);
            command.Int32(part);
            command.Block(rest.Span[..Math.Min(rest.Length, Uploads.PartBytes)]);
            upload = new ByteReader(await SubmitAsync(command).ConfigureAwait(false)).Int64();
        }

        return new Content(upload, part, default);
    }

    /// <summary>Submits a command, in parts if it is too large for one entry.</summary>
    public async Task<ReadOnlyMemory<byte>> SubmitAsync(ByteWriter command)
    {
        if (MoveRun is { } run)
        {
            var inner = command;
            command = Begin(JournalRequest.Copy);
            command.Int64(run);
            command.Raw(inner.Written);
        }

        var isOfEntities = ((JournalRequest)command.Written[0]).IsOfEntities();
        if (command.Length > Uploads.PartBytes + 64)
        {
            var parts = await SendPartsAsync(command.Memory).ConfigureAwait(false);
            command = Begin(JournalRequest.Assemble);
            parts.Write(command);
            if (isOfEntities)
                command.Byte((byte)JournalRequest.CommitEntities);     // the leader must see that the entry needs a wall time
        }

        // An entity survives a refusal, and its reads must not wait for room on a disk.
        var reply = await Requests.UntilAnsweredAsync(group, SendAsync, time, patience, isHarmlessTwice: false, awaitsRoom: !isOfEntities)
            .ConfigureAwait(false);
        Batches.SyncsSlowly = reply.SyncsSlowly;
        return reply.Payload;

        // An election with one slow sync looks like a lost quorum. An unknown outcome would stop the persistent actor.
        Task<GroupReply> SendAsync(TimeSpan left) => group.SubmitOwnedAsync(command.Memory, timeout: left, awaitsQuorum: true);
    }

    public async Task<ReadOnlyMemory<byte>> QueryAsync(ByteWriter query) =>
        (await AskAsync(left => group.TryQueryAsync(query.Memory, timeout: left), isRead: true).ConfigureAwait(false)).Payload;

    private Task<GroupReply> AskAsync(Func<TimeSpan, Task<GroupReply>> ask, bool isRead) => Requests.UntilAnsweredAsync(group, ask, time, patience, isRead);
}
