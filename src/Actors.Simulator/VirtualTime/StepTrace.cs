using System.Globalization;

namespace Actors.Simulator;

/// <param name="Ticks">By the clock of the log.</param>
/// <param name="Text">An index into <see cref="StepTrace.Texts"/>.</param>
/// <param name="Value">The delay of work, or the hash of a frame or an answer.</param>
internal readonly record struct TraceEvent(long Ticks, int Text, ulong Value);

/// <summary>All work that a run has queued and begun, with its frames and answers, in their order.</summary>
internal sealed record StepTrace(IReadOnlyList<string> Texts, IReadOnlyList<TraceEvent> Events)
{
    /// <summary>A sentence that says where two runs first differ; null when they do not.</summary>
    public string? FirstDifferenceFrom(StepTrace other)
    {
        foreach (var (mine, theirs) in Events.Zip(other.Events))
        {
            var text = Texts[mine.Text];
            var otherText = other.Texts[theirs.Text];
            var isSameEvent = text == otherText && mine.Ticks == theirs.Ticks;
            if (!isSameEvent)
                return $"Two runs first differ where {text} at {TimeOf(mine)} in one, and {otherText} at {TimeOf(theirs)} in the other.";
            if (mine.Value != theirs.Value)
                return $"Two runs first differ in the content or the delay, where {text} at {TimeOf(mine)}.";
        }

        return null;
    }

    private static string TimeOf(TraceEvent each) =>
        string.Create(CultureInfo.InvariantCulture, $"{TimeSpan.FromTicks(each.Ticks).TotalSeconds:F3} s");
}
