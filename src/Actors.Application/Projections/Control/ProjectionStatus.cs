namespace Actors.Hosting.Projections;

/// <summary>What a slice of a projection does.</summary>
public enum ProjectionState
{
    /// <summary>No node has opened it yet, or its node is gone.</summary>
    Waiting = 0,

    /// <summary>It handles events, or waits for the next one.</summary>
    Running = 1,

    /// <summary>An event has failed, or the journal or the target is away. It tries again.</summary>
    Retrying = 2,

    /// <summary>It has stopped at an event or offset. It waits for an operator, unless <see cref="SliceStatus.WillRetry"/>.</summary>
    Stopped = 3,

    /// <summary>An operator has paused the projection.</summary>
    Paused = 4,

    /// <summary>The read model is being emptied for a rebuild.</summary>
    Clearing = 5,
}

/// <summary>A projection, as its nodes reported it within the last second.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Source">The events that it reads.</param>
/// <param name="Slices">The parts into which its persistence ids are divided.</param>
public sealed record ProjectionStatus(string Name, string Source, IReadOnlyList<SliceStatus> Slices);

/// <summary>One slice of a projection.</summary>
/// <param name="State">What it does.</param>
/// <param name="Node">The node that runs it; empty when none does.</param>
/// <param name="Offset">The offset of its last event, with a number for each group of the journal; empty before the first one.</param>
/// <param name="Lag">The age of the oldest event that waits for it; zero when none does, and with <see cref="IsLagUnknown"/>.</param>
/// <param name="Skipped">The number of events that it has skipped since the last rebuild.</param>
/// <param name="Error">Why it does not run, or else why it skipped the last of those events, and if it has missed any.</param>
public sealed record SliceStatus(ProjectionState State, string Node, string Offset, TimeSpan Lag, long Skipped, string Error)
{
    /// <summary>True for a stopped slice that tries its event again by itself.</summary>
    public bool WillRetry { get; init; }

    /// <summary>True when events were deleted and removed before it had read them. It stays so until a rebuild.</summary>
    public bool HasMissedEvents { get; init; }

    /// <summary>True when events may wait that it has not seen, because it has no node or has not read the journal lately.</summary>
    public bool IsLagUnknown { get; init; }
}
