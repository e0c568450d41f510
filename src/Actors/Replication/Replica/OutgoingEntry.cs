namespace Actors.Replication;

/// <summary>One large entry on its way to one follower. Decides which part is sent next.</summary>
/// <remarks>
/// Heartbeats of all groups share the link. So the window grows only while parts wait there for less than a heartbeat interval.
/// A part is lost when it is overdue and the answer to a later message lacks it. Each heartbeat is such a message, so no timer is needed.
/// </remarks>
internal sealed class OutgoingEntry(LogEntry entry, GroupSettings settings, TimeSpan startedAt)
{
    private const int MinWindow = 2;
    private const int InitialWindow = 8;
    private const int MinBytesPerSecond = 100_000;

    private readonly Slot[] _slots = new Slot[EntryPart.CountFor(entry.Bytes)];
    private readonly int _maxWindow = Math.Max(MinWindow, settings.WindowBytes / EntryPart.MaxBytes);
    private int _window = InitialWindow;
    private int _inFlight;
    private int _held;
    private long _answered;
    private TimeSpan? _shortestRoundTrip;

    private enum PartState
    {
        Missing,
        InFlight,
        Held,
    }

    public LogEntry Entry => entry;

    public EntryPart Probe => new(entry.Bytes, 0, default);

    private TimeSpan OverdueAfter => _shortestRoundTrip.GetValueOrDefault() + settings.HeartbeatInterval;

    /// <summary>False when the parts arrive so slowly that the group should not wait for this follower.</summary>
    public bool KeepsPace(TimeSpan now) => _held * EntryPart.MaxBytes >= (now - startedAt).TotalSeconds * MinBytesPerSecond;

    /// <summary>The part for message <paramref name="number"/>. Null when the window is full or no part is missing.</summary>
    public EntryPart? TakeNext(long number, TimeSpan now)
    {
        if (_inFlight >= Math.Min(_window, _maxWindow))
            return null;
        var ordinal = Array.FindIndex(_slots, slot => slot.State is PartState.Missing);
        if (ordinal < 0)
            return null;
        _slots[ordinal] = new Slot(PartState.InFlight, number, now);
        _inFlight++;
        return EntryPart.Of(entry, ordinal);
    }

    /// <summary>True when the follower holds more parts than before.</summary>
    public bool Acknowledge(PartsHeld answer, TimeSpan now)
    {
        var heldBefore = _held;
        _held = 0;
        _inFlight = 0;
        for (var ordinal = 0; ordinal < _slots.Length; ordinal++)
        {
            ref var slot = ref _slots[ordinal];
            if (slot.State is PartState.InFlight && slot.Number == answer.Number)
                AdaptWindow(now - slot.SentAt);
            if (answer.Has(ordinal))
                slot.State = PartState.Held;
            else if (IsLost(slot, answer, now))
                slot.State = PartState.Missing;

            if (slot.State is PartState.Held)
                _held++;
            else if (slot.State is PartState.InFlight)
                _inFlight++;
        }

        _answered = Math.Max(_answered, answer.Number);
        return _held > heldBefore;
    }

    // A follower that restarts loses the parts that it held.
    private bool IsLost(Slot slot, PartsHeld answer, TimeSpan now) => slot.State is PartState.Held
        ? answer.Number > _answered
        : answer.Number >= slot.Number && now - slot.SentAt >= OverdueAfter;

    private void AdaptWindow(TimeSpan roundTrip)
    {
        if (_shortestRoundTrip is null || roundTrip < _shortestRoundTrip)
            _shortestRoundTrip = roundTrip;
        _window = Math.Clamp(roundTrip < OverdueAfter ? _window + 1 : _window - 1, MinWindow, _maxWindow);
    }

    private record struct Slot(PartState State, long Number, TimeSpan SentAt);
}
