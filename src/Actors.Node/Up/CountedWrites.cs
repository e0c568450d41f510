namespace Actors.Node.Up;

/// <summary>Checks the answers to increments of one counter that nobody else changes. An answer is the number of all increments so far, so one that is missing or was applied twice shows at once.</summary>
internal sealed class CountedWrites
{
    private long? _value;
    private long _open;

    public long Acknowledged { get; private set; }

    /// <summary>Acknowledged increments that were missing in a later answer.</summary>
    public long Lost { get; private set; }

    /// <summary>Increments that were applied more than once.</summary>
    public long Repeated { get; private set; }

    /// <summary>An increment by one was answered with <paramref name="value"/>.</summary>
    public void Acknowledge(long value)
    {
        var more = _value is { } before ? value - before - 1 : 0;
        var late = Math.Clamp(more, 0, _open);      // increments without an answer that were applied nevertheless
        Acknowledged++;
        Lost += Math.Max(0, -more);
        Repeated += Math.Max(0, more - late);
        _open -= late;
        _value = value;
    }

    /// <summary>No answer came. The increment may be applied, now or later, or never.</summary>
    public void LeaveOpen() => _open++;
}
