using System.Text;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Actors.Typed;
using Actors.Wire;

namespace Actors.Persistence.EntityStore;

/// <summary>The second byte of a command or query of the <see cref="ErasureLedger"/>. The numbers are in logs, so they stay.</summary>
internal enum ErasureStep : byte
{
    Search = 1,
    NoteListed = 2,
    ReleaseReceipts = 3,
    Complete = 4,
    ReadOpen = 16,
    ReadUnlisted = 17,
    ReadOfEntity = 18,
    HasAnswersToEntities = 19,
}

/// <summary>An erasure whose data may still be in a file.</summary>
/// <param name="Id">The persistence id.</param>
/// <param name="Time">In milliseconds since 1970.</param>
/// <param name="Place">That of its mark among all events.</param>
/// <param name="HasEvents">True while its events are not all removed, as when they are kept for a projection.</param>
internal sealed record OpenErasure(string Id, long Time, long Mark, long Place, bool HasEvents)
{
    /// <summary>The <see cref="Time"/>, or the later one at which an effect from before the erasure may have published its data.</summary>
    public long LastCopyAt { get; init; } = Time;

    public static OpenErasure Read(ref ByteReader reader) =>
        new(reader.Text(), reader.Int64(), reader.Int64(), reader.Int64(), reader.Bool()) { LastCopyAt = reader.Int64() };

    public void Write(ByteWriter writer)
    {
        writer.Text(Id);
        writer.Int64(Time);
        writer.Int64(Mark);
        writer.Int64(Place);
        writer.Bool(HasEvents);
        writer.Int64(LastCopyAt);
    }
}

/// <summary>The rows that say which erasures of a group are not complete. From the tenth level on.</summary>
internal static class ErasureLedger
{
    /// <summary>In place of a time: there is work, but no erasure is open.</summary>
    public const long NoneOpen = long.MaxValue;

    private static readonly byte[] TimesKey = EntitySpace.Key(EntityRow.ErasureTimes);
    private static readonly byte[] LateEffectKey = EntitySpace.Key(EntityRow.LateEffect);
    private static readonly byte[] SearchKey = EntitySpace.SharedKey(EntityRow.ErasureSearch);
    private static readonly byte[] SearchEnd = [.. JournalKeys.Id([]), byte.MaxValue];      // UTF-8 never has this byte
    private static readonly int KindBytes = EntitySpace.SharedKey(EntityRow.OpenErasure).Length;

    public static void Add(EntitySpace space, long mark, long time)
    {
        var state = space.Journal.State;
        var row = new EventRows(state, space.Id.ToArray()).Get(mark);
        var place = row.IsEmpty ? 0 : new ByteReader(row).Int64();
        space.Put(TimesKey, Pair(time, 0));
        state.Put(OpenKey(time, space.Id), Pair(mark, place));
        state.Put(UnlistedKey(space.Id), Pair(mark, space.Index));
    }

    /// <summary>Call it before a step of the entity's first effect.</summary>
    public static void NoteEffect(EntitySpace space, Func<EffectOffer?> first)
    {
        var mark = space.Level >= JournalMachine.TenthLevel ? Erasures.LastIn(space) : 0;
        if (mark > 0 && first() is { } effect && PayloadStamp.Split(effect.Value).Stamp.Erasure < mark)
            space.Put(LateEffectKey, Cells.BytesOf(space.WallTime));
    }

    /// <summary>The time of the oldest open erasure, or <see cref="NoneOpen"/>. Null when there is nothing to do.</summary>
    public static long? OldestIn(IStateReader state)
    {
        if (state.Level < JournalMachine.TenthLevel || !new Receipts(state).HasSeenErasure)
            return null;
        if (All(state, EntityRow.OpenErasure).FirstOrDefault().Key is { } oldest)
            return TimeIn(oldest);
        return NeedsSearch(state) || All(state, EntityRow.UnlistedErasure).Any() ? NoneOpen : null;
    }

    public static void Apply(ref ByteReader reader, ApplyContext context, ByteWriter answer)
    {
        var step = (ErasureStep)reader.Byte();
        var now = reader.Int64();
        switch (step)
        {
            case ErasureStep.Search:
                answer.Bool(Search(context, now));
                break;
            case ErasureStep.NoteListed:
                Array.ForEach(ListedErasure.ReadAll(ref reader), erasure => NoteListed(context.State, erasure));
                break;
            case ErasureStep.ReleaseReceipts:
                answer.Raw(new Receipts(context.State).Release(context, now, reader.Int64(), reader.Int64(), reader.Block().ToArray()));
                break;
            case ErasureStep.Complete:
                while (reader.Remaining > 0)
                    Complete(context, OpenErasure.Read(ref reader), now);
                break;
            default:
                throw new CommandRejectedException($"{step:D} is not a step of an erasure");
        }
    }

    public static void Answer(ref ByteReader reader, IStateReader state, ByteWriter answer)
    {
        var step = (ErasureStep)reader.Byte();
        switch (step)
        {
            case ErasureStep.ReadOpen:
                byte[] after = [.. OpenKey(reader.Int64(), reader.Block().Span), 0];
                foreach (var row in state.Scan(after, EntitySpace.SharedKey(EntityRow.OpenErasure + 1)).Take(ListedErasure.PerCommand))
                    OpenIn(state, row.Key, row.Value).Write(answer);
                break;
            case ErasureStep.ReadUnlisted:
                var unlisted = state.Scan([.. UnlistedKey(reader.Block().Span), 0], EntitySpace.SharedKey(EntityRow.UnlistedErasure + 1));
                ListedErasure.WriteAll(answer, [.. unlisted.Take(ListedErasure.PerCommand).Select(ListedIn)]);
                break;
            case ErasureStep.ReadOfEntity:
                ReadOfEntity(state, reader.Block().Span, answer);
                break;
            case ErasureStep.HasAnswersToEntities:
                var next = new Receipts(state).SearchAnswersToEntities(state, before: reader.Int64(), after: reader.Block().ToArray());
                answer.Bool(next is null);
                answer.Block(next);
                break;
            default:
                throw new CommandRejectedException($"{step:D} {JournalMachine.UnknownQuery}");
        }
    }

    public static bool NeedsSearch(IStateReader state) => !state.Get(SearchKey).AsSpan().SequenceEqual(SearchEnd);

    /// <summary>Adds some erasures of earlier levels, as if they were new. Returns true when there may be more.</summary>
    private static bool Search(ApplyContext context, long now)
    {
        if (!NeedsSearch(context.State))
            return false;
        var from = context.State.Get(SearchKey) ?? JournalKeys.Id([]);
        var keys = context.State.Scan(from, SearchEnd).Select(row => row.Key).Take(JournalMachine.MaxSteps).ToList();
        foreach (var space in keys.Select(key => EntitySpace.Of(context, key.AsSpan(1))))
        {
            if (Erasures.LastIn(space) is > 0 and var mark && space.Get(TimesKey) is null)
                Add(space, mark, now);
        }

        var hasMore = keys.Count == JournalMachine.MaxSteps;
        context.State.Put(SearchKey, hasMore ? keys[^1] : SearchEnd);
        return hasMore;
    }

    // The entity may have been erased again since the rows were read.
    private static void NoteListed(IStateSpace state, ListedErasure erasure)
    {
        var key = UnlistedKey(Encoding.UTF8.GetBytes(erasure.Id));
        if (state.Get(key).AsSpan().SequenceEqual(Pair(erasure.Mark, erasure.Revision)))
            state.Delete(key);
    }

    private static void Complete(ApplyContext context, OpenErasure erasure, long now)
    {
        var space = EntitySpace.Of(context, Encoding.UTF8.GetBytes(erasure.Id));
        var key = OpenKey(erasure.Time, space.Id);
        if (!context.State.Get(key).AsSpan().SequenceEqual(Pair(erasure.Mark, erasure.Place)))
            return;
        context.State.Delete(key);
        if (Erasures.LastIn(space) == erasure.Mark)
            space.Put(TimesKey, Pair(erasure.Time, now));
    }

    private static void ReadOfEntity(IStateReader state, ReadOnlySpan<byte> id, ByteWriter answer)
    {
        if (EntitySpace.Of(state, id).Get(TimesKey) is not { } times)
            return;
        answer.Raw(times);
        answer.Bool(state.Get(UnlistedKey(id)) is null);
        var key = OpenKey(new ByteReader(times).Int64(), id);
        if (state.Get(key) is { } open)
            OpenIn(state, key, open).Write(answer);
    }

    private static OpenErasure OpenIn(IStateReader state, byte[] key, byte[] value)
    {
        var id = key.AsMemory(KindBytes + sizeof(long));
        var reader = new ByteReader(value);
        var hasEvents = Erasures.IsUnfinished(state, id.Span) || KeptRange.HasAny(state, id);
        return new OpenErasure(Encoding.UTF8.GetString(id.Span), TimeIn(key), Mark: reader.Int64(), Place: reader.Int64(), hasEvents)
        {
            LastCopyAt = Math.Max(TimeIn(key), EntitySpace.Of(state, id.Span).CountAt(LateEffectKey)),
        };
    }

    private static ListedErasure ListedIn(KeyValuePair<byte[], byte[]> row)
    {
        var reader = new ByteReader(row.Value);
        return new ListedErasure(Encoding.UTF8.GetString(row.Key.AsSpan(KindBytes)), Mark: reader.Int64(), Revision: reader.Int64());
    }

    private static IEnumerable<KeyValuePair<byte[], byte[]>> All(IStateReader state, EntityRow kind) =>
        state.Scan(EntitySpace.SharedKey(kind), EntitySpace.SharedKey(kind + 1));

    private static byte[] OpenKey(long time, ReadOnlySpan<byte> id) =>
        EntitySpace.SharedKey(EntityRow.OpenErasure, [.. Cells.BytesOf(time), .. id]);

    private static byte[] UnlistedKey(ReadOnlySpan<byte> id) => EntitySpace.SharedKey(EntityRow.UnlistedErasure, id);

    private static long TimeIn(byte[] openKey) => Cells.NumberIn(openKey.AsSpan(KindBytes, sizeof(long)));

    private static byte[] Pair(long first, long second) => [.. EventLists.RowOf(first), .. EventLists.RowOf(second)];
}
