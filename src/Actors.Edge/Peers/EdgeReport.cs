using Actors.Edge.Certificates;

namespace Actors.Edge.Peers;

/// <summary>The requests of viewers under one revision of a distribution, and those among them with a status of 500 or above.</summary>
internal readonly record struct Trial(long Requests, long Errors);

/// <summary>The work of an edge since its start.</summary>
/// <param name="Hits">Requests of viewers that caused no request to an origin.</param>
internal readonly record struct Traffic(long Requests, long Hits, long BytesToViewers, long BytesFromOrigins);

/// <summary>See <see cref="Settings.Distribution.WarningsAt"/>.</summary>
internal sealed record SiteWarning(string Distribution, string Line);

/// <summary>The state of one edge. See <see cref="EdgeWatch"/>.</summary>
/// <param name="History">See <see cref="Control.News.History"/>.</param>
/// <param name="Revision">The latest change that the edge has confirmed.</param>
/// <param name="Clock">The edge's wall clock, without a correction.</param>
/// <param name="Load">The requests that the edge works on now.</param>
/// <param name="RoundTrips">See <see cref="EdgeWatch.RoundTrips"/>.</param>
/// <param name="OriginLatencies">Of the origins that the edge has asked lately, in milliseconds.</param>
/// <param name="Refusals">Why the edge cannot load the latest settings, by distribution.</param>
/// <param name="Trials">For the distributions with staged settings.</param>
/// <param name="LastWithdrawal">The revision at which the latest key was withdrawn.</param>
internal sealed record EdgeReport(
    string Name, long History, long Revision, DateTimeOffset ConfirmedAt, bool HasControl, bool HasLease, DateTimeOffset Clock, int Load, Traffic Traffic,
    IReadOnlyDictionary<string, double> RoundTrips, IReadOnlyDictionary<string, double> OriginLatencies,
    IReadOnlyDictionary<string, string> Refusals, IReadOnlyDictionary<string, Trial> Trials, long LastWithdrawal)
{
    /// <summary>The edge's own <see cref="Settings.NetworkSettings.Bound"/>.</summary>
    public TimeSpan? Bound { get; init; }

    /// <summary>The edge's own <see cref="Settings.NetworkSettings.Domain"/>.</summary>
    public string? Domain { get; init; }

    /// <inheritdoc cref="Settings.EdgeAddress.Weight"/>
    public int Weight { get; init; } = Settings.EdgeAddress.UsualWeight;

    /// <summary>The origins that give the edge no answer.</summary>
    public IReadOnlyList<string> DeadPaths { get; init; } = [];

    /// <summary>The origins at which the edge's reads of cached paths time out.</summary>
    public IReadOnlyList<string> HungPaths { get; init; } = [];

    /// <summary>The edge has no settings, so it serves nothing.</summary>
    public bool IsJoining { get; init; }

    /// <inheritdoc cref="Following.Follower.ControlRefusal"/>
    public string? ControlRefusal { get; init; }

    /// <summary>Some edges that have lately returned (true) or fallen silent (false).</summary>
    public IReadOnlyDictionary<string, bool> Rumours { get; init; } = new Dictionary<string, bool>();

    public CertificateReport? Certificates { get; init; }

    /// <summary>The first misleading setting of some distributions, by id. See <see cref="Settings.Spellings"/>.</summary>
    public IReadOnlyDictionary<string, string> Misleading { get; init; } = new Dictionary<string, string>();

    /// <summary>Some of the warnings. The edge's log has all.</summary>
    public IReadOnlyList<SiteWarning> Warnings { get; init; } = [];
}
