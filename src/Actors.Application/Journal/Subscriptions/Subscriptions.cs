using System.Buffers.Binary;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>The subscriptions of a group, during one command. They share a row, so that a deletion needs one read to find them.</summary>
/// <remarks>Their clock is log time plus an offset. After a restore, it continues where it stood in the backup.</remarks>
internal sealed class Subscriptions
{
    /// <summary>In place of <see cref="Subscription.Committed"/>, from a slice that has not read its offset yet.</summary>
    public const long UnknownPlace = -1;

    /// <summary>How long a purge waits for the projections.</summary>
    public static readonly TimeSpan PurgeGrace = TimeSpan.FromMinutes(1);

    private const int MaxRemovals = 1_000;
    private const int MaxCopiedBytes = 1 << 20;

    private readonly ApplyContext _context;
    private readonly IStateSpace _state;
    private readonly List<Subscription> _all;
    private readonly long _offset;
    private readonly long _now;
    private int _copiedBytes;

    /// <param name="isRestored">True when the row has just come from a backup.</param>
    public Subscriptions(ApplyContext context, bool isRestored = false)
    {
        _context = context;
        _state = context.State;
        var (all, savedAt, offset) = Read(_state);
        var logTime = context.Timestamp.ToUnixTimeMilliseconds();
        _all = all;
        _offset = isRestored ? savedAt - logTime : offset;
        _now = logTime + _offset;
    }

    /// <summary>True when this command has copied enough, and should leave the rest of a deletion to the next one.</summary>
    public bool HasCopiedEnough => _copiedBytes >= MaxCopiedBytes;

    /// <summary>True when a deletion makes no copies. A restore may bring ranges into a new group before that has the level.</summary>
    public bool KeepInPlace => _state.Level >= JournalMachine.SixthLevel || HasRanges;

    private bool HasRanges => _all.Exists(each => each.RangeBytes > 0);

    public static List<Subscription> In(IStateReader state) => Read(state).All;

    public static bool IsAtRest(Subscriber subscriber, IStateReader state) =>
        In(state).Exists(each => each.Subscriber == subscriber && each.RenewedAt == Subscription.AtRest);

    /// <summary>Begins or renews a subscription. Returns true when there may be more events to remove.</summary>
    public bool Subscribe(ref ByteReader reader)
    {
        var (subscriber, tag, keepsFor, committed) = (Subscriber.Read(ref reader), reader.Text(), reader.Int64(), reader.Int64());
        var own = _all.Find(each => each.Subscriber == subscriber);
        if (own is null)
        {
            // A rebuild must not get the events that an unfinished erasure has left.
            if (new Erasures(_context).TryContinue())
                return true;
            own = new Subscription(1 + _all.Select(each => each.Id).DefaultIfEmpty().Max(), subscriber, tag);
            _all.Add(own);
        }

        foreach (var other in _all)
        {
            if (other.Subscriber.Projection == subscriber.Projection && other.Subscriber.Generation < subscriber.Generation)
                other.End();
        }

        var mayRest = _state.Level >= JournalMachine.SixthLevel && reader.Remaining > 0 && reader.Bool();
        own.RenewedAt = mayRest ? Subscription.AtRest : _now;
        own.KeepsFor = keepsFor;
        if (committed != UnknownPlace)
            own.Committed = committed;
        var removed = KeptEvents.RemoveCommitted(_state, own, MaxRemovals);
        Save();
        return removed >= MaxRemovals;
    }

    /// <summary>Returns the subscriptions that need a deleted event. The others that cover it note that it is gone.</summary>
    public List<Subscription> OnDeleted(ReadOnlySpan<byte> id, in DeletedEvent deleted)
    {
        List<Subscription> holders = [];
        foreach (var subscription in _all)
        {
            if (!subscription.Covers(id, deleted.Record.Tags) || SkipMarks.IsSkipped(deleted.Row))
                continue;
            if (subscription.Needs(deleted.Place, _now))
                holders.Add(subscription);
            else
                subscription.LastGone = Math.Max(subscription.LastGone, deleted.Place);
        }

        foreach (var holder in holders.Where(each => each.RenewedAt == Subscription.AtRest))
            holder.RenewedAt = _now;
        return holders;
    }

    /// <summary>Copies an event for the subscriptions that need it. If there is none, it removes the event's parts.</summary>
    public void KeepCopies(ReadOnlyMemory<byte> id, in DeletedEvent deleted)
    {
        var holders = OnDeleted(id.Span, deleted);
        foreach (var holder in holders)
            KeptEvents.AddCopy(_state, holder, id.Span, deleted, _now);
        _copiedBytes += holders.Count * deleted.Row.Length;
        if (holders.Count > 0)
            KeptEvents.HoldParts(_state, deleted.Record.Content, holders.Count);
        else
            Uploads.Remove(_state, deleted.Record.Content);
    }

    /// <summary>Makes one <see cref="KeptRange"/> of these events.</summary>
    /// <param name="lastNeeded">For each holder, the place of the last event that it needs.</param>
    public void KeepRange(ReadOnlyMemory<byte> id, List<DeletedEvent> events, Dictionary<Subscription, long> lastNeeded)
    {
        var holders = _all.FindAll(lastNeeded.ContainsKey);
        var bytes = events.Sum(each => each.Bytes);
        new KeptRange(id, events[0].Number, events[^1].Number, bytes, [.. holders.Select(holder => holder.Id)]).Add(_state);
        foreach (var holder in holders)
        {
            KeptEvents.AddRange(_state, holder, lastNeeded[holder], _now);
            holder.RangeBytes += bytes;
            holder.LastInRange = Math.Max(holder.LastInRange, events[^1].Place);
        }
    }

    /// <summary>Removes some of the events that are kept for a projection. Returns true when there may be more.</summary>
    public bool Drop(string projection) =>
        RemoveUpTo(each => each.Subscriber.Projection == projection ? _now : long.MinValue) >= MaxRemovals;

    /// <summary>Removes some events whose time is up. Returns the milliseconds until the next one is due.</summary>
    public long Expire()
    {
        RemoveExpired(purgedUpTo: long.MinValue);
        var dues = _all.Where(each => each.Count > 0).Select(each => each.FirstTime + each.KeepsFor - _now);
        return Math.Max(0, dues.DefaultIfEmpty(long.MaxValue).Min());
    }

    /// <summary>One step of a purge. The cursor is the time of its first step. Null when no event from before that is left.</summary>
    public PurgeStep? Purge(ReadOnlySpan<byte> cursor)
    {
        if (_all.TrueForAll(each => each.Count == 0))
            return null;
        var start = cursor.Length == sizeof(long) ? Math.Min(_now, BinaryPrimitives.ReadInt64LittleEndian(cursor)) : _now;
        var isGraceOver = _now - start >= PurgeGrace.TotalMilliseconds;
        var removed = RemoveExpired(purgedUpTo: isGraceOver ? start : long.MinValue);
        var isDone = !_all.Exists(each => each.Count > 0 && each.FirstTime <= start);
        return isDone ? null : new PurgeStep(null, EventLists.RowOf(start)) { Waits = removed == 0 };
    }

    public void Save()
    {
        if (_all.Count == 0)
            return;
        var remaining = _all.FindAll(each => !each.IsObsolete(_now));
        if (remaining.Count == 0)
        {
            _state.Delete(JournalKeys.Subscriptions);
            return;
        }

        var row = new ByteWriter();
        row.Int32(remaining.Count);
        remaining.ForEach(each => each.Write(row));
        row.Int64(_now);
        row.Int64(_offset);
        foreach (var each in HasRanges ? remaining : [])        // earlier versions must store the same bytes
        {
            row.Int64(each.RangeBytes);
            row.Int64(each.LastInRange);
        }

        _state.Put(JournalKeys.Subscriptions, row.ToArray());
    }

    private static (List<Subscription> All, long SavedAt, long Offset) Read(IStateReader state)
    {
        if (state.Get(JournalKeys.Subscriptions) is not { } row)
            return ([], 0, 0);
        var reader = new ByteReader(row);
        List<Subscription> all = [.. ByteReader.Array(ref reader, Subscription.MinBytes, Subscription.Read)];
        var (savedAt, offset) = (reader.Int64(), reader.Int64());
        foreach (var each in reader.Remaining > 0 ? all : [])
        {
            each.RangeBytes = reader.Int64();
            each.LastInRange = reader.Int64();
        }

        return (all, savedAt, offset);
    }

    private long RemoveExpired(long purgedUpTo) => RemoveUpTo(each => Math.Max(_now - each.KeepsFor, purgedUpTo));

    private long RemoveUpTo(Func<Subscription, long> timeOf)
    {
        var removed = 0L;
        foreach (var each in _all)
            removed += KeptEvents.RemoveUpTo(_state, each, timeOf(each), MaxRemovals - removed);
        Save();
        return removed;
    }
}
