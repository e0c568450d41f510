using Actors.Membership;

namespace Actors.Replication;

/// <summary>The settings of a node's client of a group.</summary>
public sealed record ClientSettings
{
    /// <summary>How long a request is retried before it is answered Unknown or Unavailable. A caller can set another time for each request. Default 10 s; above 0.</summary>
    public TimeSpan RequestTimeout { get; init; } = DefaultTimeout;

    /// <summary>
    /// The number of commands that one client has on their way at a time. Further commands wait in its queue. Default and maximum 1,024, because replies are kept for that many commands of
    /// a session.
    /// </summary>
    public int Window { get; init; } = MaxWindow;

    /// <summary>The number of requests that may wait in the client. Further ones are answered Overloaded. Default 10,000; above 0.</summary>
    public int MaxQueued { get; init; } = 10_000;

    /// <summary>The shortest time after which a request is sent again, even when round trips are shorter. Default 50 ms; above 0.</summary>
    public TimeSpan MinRetransmit { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Limits the growing time after which a request is sent again; null for the usual limit.</summary>
    internal Func<TimeSpan>? MaxRetransmit { get; init; }

    /// <inheritdoc cref="IRoot.WhyLacking"/>
    internal Func<GroupId, string?>? WhyLacking { get; init; }

    /// <summary>The bytes for the calls of all clients of a node; null for no limit.</summary>
    internal RequestBudget.Part? Budget { get; init; }

    /// <summary>Null for a process that compares no contracts.</summary>
    internal ContractGate? Gate { get; init; }

    internal const int MaxWindow = 1024;

    internal static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Checks every value.</summary>
    /// <exception cref="ArgumentException">A value is out of range. The message names the setting and the range.</exception>
    public ClientSettings Validated()
    {
        Require(RequestTimeout > TimeSpan.Zero, "request-timeout must be above 0");
        Require(Window is > 0 and <= MaxWindow, $"window must be from 1 to {MaxWindow}, is {Window}");
        Require(MaxQueued > 0, "max-queued must be above 0");
        Require(MinRetransmit > TimeSpan.Zero, "min-retransmit must be above 0");
        return this;
    }

    private static void Require(bool condition, string rule)
    {
        if (!condition)
            throw new ArgumentException($"client: {rule}");
    }
}
