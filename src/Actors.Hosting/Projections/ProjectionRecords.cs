using System.Text.Json.Serialization;

namespace Actors.Hosting.Projections;

/// <summary>A request to the <see cref="ProjectionControl"/>. All names in this file are in logs, so they stay.</summary>
[JsonDerivedType(typeof(Beat), "beat"), JsonDerivedType(typeof(Leave), "leave"), JsonDerivedType(typeof(Note), "note")]
[JsonDerivedType(typeof(Order), "order"), JsonDerivedType(typeof(Look), "look"), JsonDerivedType(typeof(ListNames), "names")]
[JsonDerivedType(typeof(Delete), "delete")]
internal abstract record ControlRequest(string Name)
{
    /// <summary>A node can run the projection. The reply has its turns.</summary>
    public sealed record Beat(string Name, string Node, ProjectionShape Shape, SliceReport[] Reports) : ControlRequest(Name);

    public sealed record Leave(string Name, string Node) : ControlRequest(Name);

    /// <summary>Something has happened in a turn. It is refused when the turn is over.</summary>
    public sealed record Note(string Name, Turn Turn, SliceNews News, string Error = "") : ControlRequest(Name);

    public sealed record Order(string Name, ProjectionOrder What) : ControlRequest(Name);

    /// <summary>Forgets the projection, and the offsets that this group has of it.</summary>
    public sealed record Delete(string Name) : ControlRequest(Name);

    public sealed record Look(string Name) : ControlRequest(Name);

    public sealed record ListNames() : ControlRequest("");
}

internal sealed record ControlReply(Turn[]? Turns = null, ProjectionRecord? Record = null, string[]? Names = null);

internal enum SliceNews
{
    None = 0,
    Opened = 1,
    Cleared = 2,
    Skipped = 3,
    Stopped = 4,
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
internal sealed record Turn(int Slice, long Number, ProjectionState Task);

internal sealed record SliceReport(Turn Turn, string Offset, TimeSpan Lag, string Error);

internal sealed record WorkerRecord(string Node, ProjectionShape Shape, DateTimeOffset Seen)
{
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
}

internal sealed class ProjectionRecord
{
    public required ProjectionShape Shape { get; init; }

    public required SliceRecord[] Slices { get; init; }

    /// <summary>The nodes that can run it, in the order in which they came.</summary>
    public required List<WorkerRecord> Workers { get; init; }

    public bool IsPaused { get; set; }

    public bool IsClearing { get; set; }

    public static ProjectionRecord New(ProjectionShape shape, List<WorkerRecord> workers) =>
        new() { Shape = shape, Workers = workers, Slices = [.. Enumerable.Range(0, shape.Slices).Select(_ => new SliceRecord())] };

    public ProjectionState TaskOf(SliceRecord slice) =>
        IsClearing ? ProjectionState.Clearing
        : slice.StoppedBy is not null ? ProjectionState.Stopped
        : IsPaused ? ProjectionState.Paused
        : ProjectionState.Running;
}
