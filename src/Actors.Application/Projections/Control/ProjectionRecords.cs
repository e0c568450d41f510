using System.Text.Json.Serialization;

namespace Actors.Hosting.Projections;

/// <summary>A request to the <see cref="ProjectionControl"/>. All names in this file are in logs, so they stay.</summary>
/// <remarks>Members that JSON may leave out have values only from <see cref="Replication.GroupLevel.ProjectionRecovery"/> on.</remarks>
[JsonDerivedType(typeof(Beat), "beat"), JsonDerivedType(typeof(Leave), "leave"), JsonDerivedType(typeof(Note), "note")]
[JsonDerivedType(typeof(Order), "order"), JsonDerivedType(typeof(Look), "look"), JsonDerivedType(typeof(ListNames), "names")]
[JsonDerivedType(typeof(Delete), "delete"), JsonDerivedType(typeof(Skip), "skip")]
[JsonDerivedType(typeof(RebuildWithoutMessages), "replay"), JsonDerivedType(typeof(LookWithHistory), "history")]
[JsonDerivedType(typeof(FollowMove), "moved")]
internal abstract record ControlRequest(string Name)
{
    /// <summary>A node can run the projection. The reply has its turns.</summary>
    public sealed record Beat(string Name, string Node, ProjectionShape Shape, SliceReport[] Reports) : ControlRequest(Name)
    {
        /// <summary>The offset at which the projection begins if it is new. Null for the beginning of the journal.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public string? Start { get; init; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsStateMachine { get; init; }

        /// <summary>True when the node has just sent a <see cref="Poll"/>, and beats only when one tells it to.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool Polls { get; init; }
    }

    public sealed record Leave(string Name, string Node) : ControlRequest(Name);

    /// <summary>Something has happened in a turn. It is refused when the turn is over.</summary>
    public sealed record Note(string Name, Turn Turn, SliceNews News, string Error = "") : ControlRequest(Name)
    {
        /// <summary>With <see cref="SliceNews.Stopped"/>, if the slice shall try the event again.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public Retry? Retry { get; init; }

        /// <summary>With <see cref="SliceNews.Projected"/>.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public ProjectedRange[]? Projected { get; init; }
    }

    public sealed record Order(string Name, ProjectionOrder What) : ControlRequest(Name);

    public sealed record RebuildWithoutMessages(string Name) : ControlRequest(Name);

    /// <summary>A rebuild without messages in the target of a move. A projection that is no state machine only continues.</summary>
    /// <param name="CopiedUpTo">For each group, the last place of the events that the projection has got from the source.</param>
    public sealed record FollowMove(string Name, ProjectionShape Shape, long[] CopiedUpTo) : ControlRequest(Name);

    public sealed record Skip(string Name, EventId Event) : ControlRequest(Name);

    /// <summary>Forgets the projection, and the offsets that this group has of it.</summary>
    public sealed record Delete(string Name) : ControlRequest(Name);

    public sealed record Look(string Name) : ControlRequest(Name);

    public sealed record LookWithHistory(string Name) : ControlRequest(Name);

    public sealed record ListNames() : ControlRequest("");
}

internal sealed record ControlReply(Turn[]? Turns = null, ProjectionRecord? Record = null, string[]? Names = null)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ProjectionHistory? History { get; init; }

    /// <summary>For a beat: true when the group has the level for a <see cref="Poll"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AnswersPolls { get; init; }
}

/// <summary>The next attempt at an event at which a slice has stopped.</summary>
/// <param name="Pause">In a note, the first pause. It doubles while the same event fails.</param>
internal sealed record Retry(EventId Event, TimeSpan Pause)
{
    public static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(10);
}

internal enum SliceNews
{
    None = 0,
    Opened = 1,
    Cleared = 2,
    Skipped = 3,
    Stopped = 4,

    /// <summary>It has passed the event at which it had stopped.</summary>
    Recovered = 5,

    /// <summary>Events were deleted, and removed before it had read them.</summary>
    Missed = 6,

    /// <summary>It keeps failing on its node, and no event is to blame.</summary>
    Stuck = 7,

    /// <summary>A rebuild has read the offsets that it is about to remove.</summary>
    Projected = 8,
}

internal enum ProjectionOrder
{
    Pause = 0,
    Resume = 1,
    Rebuild = 2,
}

/// <summary>The settings on which the meaning of the offsets depends.</summary>
internal sealed record ProjectionShape(string Source, int Slices)
{
    public override string ToString() => $"{Source} with Slices = {Slices}";
}

/// <summary>The time in which one node has one task for a slice.</summary>
internal sealed record Turn(int Slice, long Number, ProjectionState Task)
{
    /// <summary>See <see cref="ProjectionRecord.Generation"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Generation { get; init; }

    /// <summary>True when the turn begins with one more attempt at the event at which the slice has stopped.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRetry { get; init; }
}

internal sealed record SliceReport(Turn Turn, string Offset, TimeSpan Lag, string Error)
{
    /// <summary>A member of its own would be lost on replicas of an earlier version, so that their state would differ.</summary>
    public static readonly TimeSpan UnknownLag = TimeSpan.FromTicks(-1);
}

internal sealed record WorkerRecord(string Node, ProjectionShape Shape, DateTimeOffset Seen)
{
    /// <summary>When a slice has last given up on this node.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public DateTimeOffset? FailedAt { get; init; }

    /// <summary>See <see cref="ControlRequest.Beat.Polls"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Polls { get; init; }

    /// <summary>After a restore, log time may also be before the stored times.</summary>
    public bool IsSilentAt(DateTimeOffset now) => (now - Seen).Duration() > ProjectionControl.Silence;
}

internal sealed class SliceRecord
{
    public string Node { get; set; } = "";

    public long Turn { get; set; }

    /// <summary>True when the node has fenced all earlier turns.</summary>
    public bool IsOpen { get; set; }

    public SliceReport? Report { get; set; }

    public string? StoppedBy { get; set; }

    public long Skipped { get; set; }

    public string LastSkipped { get; set; } = "";

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public Retry? LastRetry { get; set; }

    /// <summary>When a stopped slice tries again. Null when it waits for an operator, or is trying.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public DateTimeOffset? RetryAt { get; set; }

    /// <summary>See <see cref="Projections.Turn.IsRetry"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRetry { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasMissedEvents { get; set; }
}

internal sealed class ProjectionRecord
{
    public required ProjectionShape Shape { get; init; }

    public required SliceRecord[] Slices { get; init; }

    /// <summary>The nodes that can run it, in the order in which they came.</summary>
    public required List<WorkerRecord> Workers { get; init; }

    public bool IsPaused { get; set; }

    public bool IsClearing { get; set; }

    /// <summary>Grows with each rebuild. The journal keeps deleted events for one generation. 0 below the level.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Generation { get; set; }

    /// <summary>The <see cref="ControlRequest.Beat.Start"/> of the first beat, or empty. Null before that beat.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Start { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsStateMachine { get; set; }

    /// <summary>True when the last rebuild leaves out the messages and effects of events that were projected before.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool LeavesOutMessages { get; set; }

    /// <summary>True for a handler that keeps what it has done, and begins after the events that a move has copied.</summary>
    [JsonIgnore]
    public bool FollowsMove => LeavesOutMessages && !IsStateMachine;

    /// <summary>While it is clearing: the shape of the offsets in the target.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ProjectionShape? EarlierShape { get; set; }

    public static ProjectionRecord New(ProjectionShape shape, List<WorkerRecord> workers) =>
        new() { Shape = shape, Workers = workers, Slices = [.. Enumerable.Range(0, shape.Slices).Select(_ => new SliceRecord())] };

    /// <summary>True when the <see cref="PollTable"/> knows who lives. Otherwise all nodes beat, and log time decides.</summary>
    public bool AllWorkersPoll() => Workers.Count > 0 && Workers.TrueForAll(worker => worker.Polls);

    public ProjectionState TaskOf(SliceRecord slice) =>
        IsClearing ? ProjectionState.Clearing
        : slice is { StoppedBy: not null, IsRetry: false } ? ProjectionState.Stopped
        : IsPaused ? ProjectionState.Paused
        : ProjectionState.Running;
}
