using Actors.Edge.Settings;

namespace Actors.Edge.Peers;

/// <summary>This node's knowledge of one edge.</summary>
internal sealed class WatchedEdge(EdgeAddress address, DateTimeOffset now)
{
    private volatile CancellationTokenSource? _lost;

    public EdgeAddress Address => address;
    public string Name => address.Name;

    /// <summary>The edge has answered the last question.</summary>
    public bool IsLive => _lost is not null;

    /// <summary>Cancelled when the edge falls silent. A request may wait long for a slow origin, so its own time does not tell.</summary>
    public CancellationToken Lost => _lost?.Token ?? new CancellationToken(canceled: true);

    public EdgeReport? Report { get; private set; }
    public DateTimeOffset HeardAt { get; private set; } = now;
    public TimeSpan RoundTrip { get; set; }

    /// <summary>How far the edge's clock is ahead of this node's clock.</summary>
    public TimeSpan ClockAhead { get; set; }

    public void Heard(EdgeReport report, DateTimeOffset at)
    {
        // Answers may overtake each other. After a silence, the edge may have lost its disk.
        (Report, HeardAt) = (IsLive && Report!.ConfirmedAt > report.ConfirmedAt && Report.Revision > report.Revision ? Report : report, at);
        if (_lost is null)
            Interlocked.CompareExchange(ref _lost, new CancellationTokenSource(), null);
    }

    public void FellSilent() => Interlocked.Exchange(ref _lost, null)?.Cancel();
}

/// <summary>Asks the edges for their reports, and so learns which are alive and how far away.</summary>
internal sealed class EdgeWatch(NetworkSettings network, IEdgeLinks links, NetworkTime time)
{
    public IReadOnlyList<WatchedEdge> All { get; } = [.. network.Edges.Select(edge => new WatchedEdge(edge, time.GetUtcNow()))];

    public IEnumerable<WatchedEdge> Live => All.Where(edge => edge.IsLive);

    public ProbeRounds Rounds => LazyInitializer.EnsureInitialized(ref field, () => new ProbeRounds(network, All));

    /// <summary>In milliseconds, to the nearest edges that answer, and to the nearest one of each region.</summary>
    public Dictionary<string, double> RoundTrips()
    {
        var others = Live.Where(edge => edge.Name != network.Node).OrderBy(edge => edge.RoundTrip).ToList();
        return All.Intersect(others.Take(ProbeRounds.Size).Concat(others.DistinctBy(edge => edge.Address.Region)))
            .ToDictionary(edge => edge.Name, edge => Math.Round(edge.RoundTrip.TotalMilliseconds, 1));
    }

    /// <summary>Asks an edge that <see cref="Rounds"/> has chosen.</summary>
    public async Task ProbeInTurnAsync(WatchedEdge edge)
    {
        try
        {
            await ProbeAsync(edge);
        }
        finally
        {
            Rounds.End(edge);
        }
    }

    public async Task ProbeAsync(WatchedEdge edge)
    {
        var began = time.GetTimestamp();
        if (await links.ReportAsync(edge.Address, 0, network.PeerTimeout) is not { } report)
        {
            edge.FellSilent();
            return;
        }

        // A single late answer says little about the path, and an early one says much.
        var took = time.GetElapsedTime(began);
        edge.RoundTrip = edge.IsLive && took > edge.RoundTrip ? (0.8 * edge.RoundTrip) + (0.2 * took) : took;
        edge.ClockAhead = report.Clock + (took / 2) - time.OwnClock;
        edge.Heard(report, time.GetUtcNow());
        time.Follow([.. Live.Select(other => other.ClockAhead)]);
    }

    /// <summary>Asks for a report, which the edge holds back until it has a revision.</summary>
    public async Task<EdgeReport?> AskAsync(WatchedEdge edge, long revision)
    {
        var report = await links.ReportAsync(edge.Address, revision, 2 * network.PeerTimeout);
        if (report is not null && edge.IsLive)
            edge.Heard(report, time.GetUtcNow());
        return report;
    }
}
