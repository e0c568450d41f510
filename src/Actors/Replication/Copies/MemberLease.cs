using System.IO.Hashing;
using Actors.Timing;

namespace Actors.Replication;

/// <summary>Tells any thread whether a copy of an item has each acknowledged write. Only one run of a replica changes it.</summary>
/// <param name="renew">Keeps the group from being idle.</param>
internal sealed class MemberLease(IClock clock, Action renew)
{
    public static readonly TimeSpan Duration = TimeSpan.FromMilliseconds(400);

    /// <summary>Items share the slots by their hashes. A collision only makes a good copy outdated.</summary>
    private const int Slots = 1 << 16;

    private static readonly long RenewalTicks = Duration.Ticks / 2;
    private static readonly long PauseTicks = Duration.Ticks / 8;

    private volatile long[]? _changedAt;
    private long _allChangedAt;
    private long _applied;
    private long _endsAt = long.MinValue;
    private long _renewsFrom;

    /// <summary>False while the group allows no copies.</summary>
    public bool IsInUse => _changedAt is not null;

    public static ulong HashOf(ReadOnlySpan<byte> item) => XxHash3.HashToUInt64(item);

    /// <summary>True while no write can be acknowledged without this member.</summary>
    public bool Holds()
    {
        var now = clock.Elapsed.Ticks;
        var endsAt = Volatile.Read(ref _endsAt);
        if (now + RenewalTicks > endsAt && now >= Volatile.Read(ref _renewsFrom))
        {
            Volatile.Write(ref _renewsFrom, now + PauseTicks);
            renew();
        }

        return now < endsAt;
    }

    /// <summary>The index of the last entry in the log that may change the item.</summary>
    public long ChangedAt(ulong hash) =>
        Math.Max(Volatile.Read(ref _allChangedAt), _changedAt is { } slots ? Volatile.Read(ref slots[hash % Slots]) : long.MaxValue);

    /// <summary>True when each linearizable read that begins now sees that entry.</summary>
    public bool IsCommitted(long index) => index <= Volatile.Read(ref _applied);

    public void MarkChanged(ReadOnlySpan<byte> item)
    {
        if (_changedAt is { } slots)
            Volatile.Write(ref slots[HashOf(item) % Slots], Marking);
    }

    public void MarkAllChanged() => Volatile.Write(ref _allChangedAt, Marking);

    /// <summary>The index of the entry whose changes are being marked.</summary>
    public long Marking { private get; set; }

    /// <summary>Begins or ends the marks. Nothing is known of the entries so far.</summary>
    public void Use(bool isUsed)
    {
        if (isUsed == IsInUse)
            return;
        MarkAllChanged();
        _changedAt = isUsed ? new long[Slots] : null;
    }

    /// <param name="endsAt">Null without a lease.</param>
    public void Publish(long applied, TimeSpan? endsAt)
    {
        Volatile.Write(ref _applied, applied);
        Volatile.Write(ref _endsAt, endsAt?.Ticks ?? long.MinValue);
    }
}
