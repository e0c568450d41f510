using System.Text.Json.Serialization;
using Actors.Edge.Certificates;

namespace Actors.Edge.Control;

/// <summary>The numbers are in the log, so they never change.</summary>
internal enum ControlOperation
{
    Create = 1,
    Set = 2,
    Promote = 3,
    StopRollOut = 4,
    Delete = 5,
    Invalidate = 6,
    AddKey = 7,
    WithdrawKey = 8,
    Draw = 9,

    // From level 2 on.
    SetCertificate = 10,
    AddAccount = 11,

    // From level 3 on.
    BeginEmpty = 12,

    // From level 4 on.
    AddTraffic = 13,

    // Queries.
    News = 20,
    Find = 21,
    Staged = 22,
    Budgets = 23,
    Level = 24,
    Traffic = 25,
}

/// <summary>A command or a query for <see cref="ControlMachine"/>. Each operation uses some of the members.</summary>
/// <param name="Name">
/// A distribution's id or host name, a key's id, an origin or an edge. For a new distribution: its name in the configuration, if any.
/// </param>
internal sealed record ControlRequest(ControlOperation Operation, string Name = "")
{
    /// <summary>The revision that a command expects, or after which news begin.</summary>
    public long Revision { get; init; }

    /// <summary>The news continue the whole state.</summary>
    public bool IsWhole { get; init; }

    public Edition? Edition { get; init; }
    public IReadOnlyList<string> FirstEdges { get; init; } = [];
    public IReadOnlyList<string> Targets { get; init; } = [];
    public string? Reason { get; init; }
    public SigningKey? Key { get; init; }
    public Draw? Draw { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HostCertificate? Certificate { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SealedKey? AccountKey { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TrafficBatch? Traffic { get; init; }
}
