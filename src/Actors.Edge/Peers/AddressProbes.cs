using Actors.Hosting;

namespace Actors.Edge.Peers;

/// <summary>The latest probes of one published address.</summary>
internal sealed record AddressProbes(NodeAddress Address)
{
    private const int Kept = 4;

    /// <summary>So one lost probe takes no edge out, and one answer brings none back.</summary>
    private const int FailuresOfOutage = 3;

    private TimeSpan?[] Times { get; init; } = [];
    private bool WasReached { get; init; }

    public bool IsUnreachable => WasReached && Times.Count(time => time is null) >= FailuresOfOutage;

    /// <summary>Viewers may reach the address nevertheless, because many networks do not route to their own public addresses.</summary>
    public bool IsUntested => !WasReached && Times.Length == Kept;

    /// <summary>Null until there are enough probes.</summary>
    public TimeSpan? Fastest => Times.Length == Kept ? Times.Min() : null;

    /// <summary>Once another port of the host has answered, there is a route. So failures count, also without an earlier answer.</summary>
    public AddressProbes Beside(AddressProbes other) =>
        other.WasReached && other.Address.Host == Address.Host ? this with { WasReached = true } : this;

    /// <param name="time">Null for a failure.</param>
    public AddressProbes With(TimeSpan? time) => this with
    {
        Times = [.. WasReached || time is null ? Times.TakeLast(Kept - 1) : [], time],
        WasReached = WasReached || time is not null,
    };
}
