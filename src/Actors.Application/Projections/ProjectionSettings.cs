using Actors.Hosting.Projections;
using Actors.Timing;
using Akka.Configuration;

namespace Actors.Persistence.Projections;

/// <summary>What a projection does with an event that has failed in all attempts.</summary>
public enum OnFailure
{
    /// <summary>Its slice stops before the event, as with <see cref="Retry"/>.</summary>
    /// <remarks>But an <see cref="AtLeastOnceProjection"/> waits for an operator, because each attempt may have effects.</remarks>
    Stop = 0,

    /// <summary>The event is left out, logged and counted. An erasure is never left out: its slice stops.</summary>
    /// <remarks>An unreadable event waits while the program of another member could read it, as during a roll-out.</remarks>
    Skip = 1,

    /// <summary>Its slice stops before the event, and tries it again on each node in turn. The pauses grow to ten minutes.</summary>
    Retry = 2,
}

/// <summary>The first event of a new projection.</summary>
public enum StartFrom
{
    /// <summary>The first event that the journal has.</summary>
    Beginning = 0,

    /// <summary>The first event after the start of the first node with the projection. A rebuild begins there too.</summary>
    Now = 1,
}

/// <summary>The order of events on which a projection relies.</summary>
public enum EventOrder
{
    /// <summary>The events of each group of the journal come in the order of their commits.</summary>
    Commits = 0,

    /// <summary>Only the events of each persistence id are in order. So a new or rebuilt projection reads one id after the other.</summary>
    /// <remarks>That needs no random reads. Meanwhile <c>EventEnvelope.Offset</c> stands still, and the lag is unknown.</remarks>
    PerId = 1,
}

/// <summary>The settings of a projection.</summary>
public sealed record ProjectionSettings
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    /// <summary>The number of parts into which the persistence ids are divided, from 1 (default) to 16. A change needs a rebuild.</summary>
    public int Slices { get; init; } = 1;

    /// <summary>The most events in one commit, from 1 to 100,000. Default 1,000.</summary>
    /// <remarks>Only the scan of <see cref="EventOrder.PerId"/> waits for a batch to fill, for 50 ms at most.</remarks>
    public int BatchSize { get; init; } = 1_000;

    /// <summary>How often a failing event is tried again; 0 or more. Default 5.</summary>
    public int Retries { get; init; } = 5;

    /// <summary>The pause before the first retry; above 0. It doubles each time, up to a minute. Default 1 s.</summary>
    public TimeSpan RetryAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>What follows the last retry. Default <see cref="OnFailure.Stop"/>.</summary>
    public OnFailure OnFailure { get; init; }

    /// <summary>Where a new projection begins. Default <see cref="StartFrom.Beginning"/>.</summary>
    public StartFrom StartFrom { get; init; }

    /// <summary>Default <see cref="EventOrder.Commits"/>, which a state machine with messages or effects must keep.</summary>
    public EventOrder Order { get; init; }

    /// <summary>True lets it continue without events that were deleted before it read them. By default, it stops for an operator.</summary>
    public bool AcceptGaps { get; init; }

    /// <summary>True gives a projection of all events an <see cref="EntityErased"/> for each erasure.</summary>
    /// <remarks>A projection of a class of entities always gets it.</remarks>
    public bool ReadsErasures { get; init; }

    internal Backoff Backoff => new(RetryAfter, LongestPause);

    internal ProjectionSettings Validated(string name)
    {
        Require(Slices is >= 1 and <= ProjectionControl.MaxSlices, $"Slices = {Slices} must be from 1 to {ProjectionControl.MaxSlices}");
        Require(BatchSize is >= 1 and <= 100_000, $"BatchSize = {BatchSize} must be from 1 to 100000");
        Require(Retries >= 0, $"Retries = {Retries} must be 0 or more");
        Require(RetryAfter > TimeSpan.Zero && RetryAfter <= LongestPause, $"RetryAfter = {RetryAfter} must be above 0 and at most 1 min");
        Require(Enum.IsDefined(OnFailure), $"OnFailure = {OnFailure} must be Stop, Skip or Retry");
        Require(Enum.IsDefined(StartFrom), $"StartFrom = {StartFrom} must be Beginning or Now");
        Require(Enum.IsDefined(Order), $"Order = {Order} must be Commits or PerId");
        return this;

        void Require(bool holds, string line)
        {
            if (!holds)
                throw new ConfigurationException($"projection '{name}': {line}");
        }
    }
}
