using Actors.Wire;

namespace Actors.Persistence;

/// <summary>One slice of one projection, as the journal knows it.</summary>
/// <param name="Generation">Grows with each rebuild, and when a deleted projection returns.</param>
internal readonly record struct Subscriber(string Projection, long Generation, IdSlice Slice)
{
    public static Subscriber Read(ref ByteReader reader) => new(reader.Text(), reader.Int64(), new IdSlice(reader.Byte(), reader.Byte()));

    public void Write(ByteWriter writer)
    {
        writer.Text(Projection);
        writer.Int64(Generation);
        writer.Byte((byte)Slice.Index);
        writer.Byte((byte)Slice.Count);
    }
}

/// <summary>What one group of the journal owes a <see cref="Persistence.Subscriber"/>. Times are in milliseconds.</summary>
/// <param name="id">The number in the keys of its <see cref="KeptEvents"/>.</param>
/// <param name="tag">Empty for all events.</param>
internal sealed class Subscription(long id, Subscriber subscriber, string tag)
{
    /// <summary>The least number of bytes that <see cref="Write"/> writes.</summary>
    public const int MinBytes = 82;

    /// <summary>In place of <see cref="RenewedAt"/>: the lapse begins with the next event that must be kept.</summary>
    public const long AtRest = long.MaxValue;

    public static readonly TimeSpan RenewalInterval = TimeSpan.FromMinutes(1);

    /// <summary>After this time without a renewal, the projection no longer counts as running.</summary>
    public static readonly TimeSpan Lapse = TimeSpan.FromMinutes(10);

    /// <summary>Until then, a projection that returns learns that it has missed events.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromDays(30);

    public long Id => id;

    public Subscriber Subscriber => subscriber;

    /// <summary>The time from which <see cref="Lapse"/> counts, or <see cref="AtRest"/>.</summary>
    public long RenewedAt { get; set; }

    public long KeepsFor { get; set; }

    /// <summary>The slice has committed its events up to this place.</summary>
    public long Committed { get; set; }

    /// <summary>The highest place of a deleted event of the slice that is not kept. A read that begins before it misses events.</summary>
    public long LastGone { get; set; }

    /// <summary>The number of its <see cref="KeptEvents"/>: copies and ranges.</summary>
    public long Count { get; set; }

    /// <summary>No kept event has a lower place. So a scan need not pass the rows that were removed.</summary>
    public long FirstPlace { get; set; }

    /// <summary>As <see cref="FirstPlace"/>, for the times of the deletions.</summary>
    public long FirstTime { get; set; }

    /// <summary>The bytes of the events in each <see cref="KeptRange"/> that it holds.</summary>
    public long RangeBytes { get; set; }

    /// <summary>No event in these ranges has a higher place. It is 0 without a range.</summary>
    public long LastInRange { get; set; }

    public static Subscription Read(ref ByteReader reader) => new(reader.Int64(), Subscriber.Read(ref reader), reader.Text())
    {
        RenewedAt = reader.Int64(),
        KeepsFor = reader.Int64(),
        Committed = reader.Int64(),
        LastGone = reader.Int64(),
        Count = reader.Int64(),
        FirstPlace = reader.Int64(),
        FirstTime = reader.Int64(),
    };

    public void Write(ByteWriter writer)
    {
        writer.Int64(id);
        subscriber.Write(writer);
        writer.Text(tag);
        foreach (var number in (ReadOnlySpan<long>)[RenewedAt, KeepsFor, Committed, LastGone, Count, FirstPlace, FirstTime])
            writer.Int64(number);
    }

    public bool Covers(ReadOnlySpan<byte> persistenceId, IReadOnlyList<string> tags) =>
        subscriber.Slice.Contains(persistenceId) && (tag.Length == 0 || tags.Contains(tag));

    public bool Needs(long place, long now)
    {
        var isRunning = RenewedAt == AtRest || now - RenewedAt <= Lapse.TotalMilliseconds;
        return isRunning && KeepsFor > 0 && place > Committed;
    }

    /// <summary>Lets its events expire, and then itself.</summary>
    public void End()
    {
        KeepsFor = 0;
        RenewedAt = -(long)Memory.TotalMilliseconds;
    }

    public bool IsObsolete(long now) => Count == 0 && RenewedAt != AtRest && now - RenewedAt >= Memory.TotalMilliseconds;
}
