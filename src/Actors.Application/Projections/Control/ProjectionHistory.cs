namespace Actors.Hosting.Projections;

/// <summary>What a slice must know about single events. It may be long, so beats do not store it. The names are stored.</summary>
/// <param name="Skips">The events that an operator has skipped since the last rebuild. See also <see cref="GapStop"/>.</param>
/// <param name="Projected">How far a state machine had come before its rebuilds.</param>
internal sealed record ProjectionHistory(EventId[] Skips, ProjectedRange[] Projected)
{
    public const int MaxSkips = 100;
    public const int MaxRanges = 4 * ProjectionControl.MaxSlices;

    public static ProjectionHistory None { get; } = new([], []);
}

internal sealed record EventId(string PersistenceId, long SequenceNr);

/// <summary>The events that a slice of a shape has got.</summary>
/// <param name="Places">For each group of the journal, the last place.</param>
internal sealed record ProjectedRange(ProjectionShape Shape, int Slice, long[] Places);
