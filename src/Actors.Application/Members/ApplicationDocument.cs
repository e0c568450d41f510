using System.Globalization;
using System.Text.Json.Serialization;
using Actors.Hosting.Monitoring;

namespace Actors.Hosting.Http;

/// <summary>The answer of <c>GET /v1/application</c>.</summary>
/// <param name="Processes">The nodes and client nodes that have answered.</param>
/// <param name="Members">The members of the Akka cluster. Empty without Actors.Persistence.</param>
/// <param name="Evictions">The latest evictions that any member remembers, oldest first.</param>
internal sealed record ApplicationDocument(
    IReadOnlyList<ProcessEntry> Processes, IReadOnlyList<AkkaMemberEntry> Members, IReadOnlyList<EvictionEntry> Evictions)
{
    public static readonly ApplicationDocument Empty = new([], [], []);

    /// <summary>Left out without an import from SQL.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ImportReport>? Imports { get; init; }
}

/// <summary>See <see cref="ProcessUsage"/>.</summary>
internal sealed record ProcessEntry(string Name, double ProcessorSeconds, double UptimeSeconds, long MemoryBytes);

/// <summary>One member of the Akka cluster.</summary>
/// <param name="Name">The name of the node. For a client node, its host and port.</param>
/// <param name="Status">Akka's status of the member, such as <c>up</c>; <c>outside</c> for a node that has not joined.</param>
/// <param name="Lease">A word of <see cref="LeaseStates"/>.</param>
internal sealed record AkkaMemberEntry(string Name, string Address, string Status, bool Reachable, bool Client, string Lease)
{
    /// <summary>Left out without a lease in the roster.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public double LeaseSeconds { get; init; }

    /// <summary>How long the member may be silent. Left out without a lease in the roster.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public double TimeoutSeconds { get; init; }

    /// <summary>The line of its health check <c>failover</c>. Left out while that is healthy.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Trouble { get; init; }

    /// <summary>Left out when the member does not answer, or has a version that does not tell.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<RegionCount>? Regions { get; init; }
}

/// <summary>See <see cref="Eviction"/>. <c>line</c> says it for a person.</summary>
internal sealed record EvictionEntry(string Member, string Reason, DateTimeOffset At, double Seconds, bool Over, string Line)
{
    public static EvictionEntry Of(Eviction eviction)
    {
        var length = eviction.Seconds.ToString("0.0", CultureInfo.InvariantCulture);
        var wait = eviction.IsOver ? $"Its entities were away for {length} s." : $"Its entities have been away for {length} s so far.";
        var line = $"{VerdictOf(eviction)} {wait}";
        return new EvictionEntry(eviction.Member, eviction.Reason, eviction.At, eviction.Seconds, eviction.IsOver, line);
    }

    public static string VerdictOf(Eviction eviction) => $"{eviction.Member} was evicted{Why(eviction.Reason)}.";

    private static string Why(string reason) => reason switch
    {
        EvictionReasons.Silent => ", because it was silent",
        EvictionReasons.Ended => ", because its process had ended",
        EvictionReasons.BrokenLink => ", because it did not reach all other members",
        EvictionReasons.BlockedPool => ", because its thread pool was blocked",
        EvictionReasons.Downed => ", because an operator or a resolver had downed it",
        _ => "",
    };
}
