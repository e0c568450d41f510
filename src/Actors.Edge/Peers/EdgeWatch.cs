using Actors.Edge.Settings;
using Actors.Hosting;

namespace Actors.Edge.Peers;

/// <summary>This node's knowledge of one edge.</summary>
/// <param name="domain">Of this node.</param>
internal sealed class WatchedEdge(EdgeAddress address, string domain, DateTimeOffset now)
{
    private volatile CancellationTokenSource? _lost;

    public EdgeAddress Address { get; set; } = address;
    public string Name => Address.Name;

    /// <summary>Viewers and other edges may be sent to the edge.</summary>
    public bool TakesWork => IsLive && !Address.IsLeaving && !Report!.IsJoining && !HasOtherDomain;

    /// <summary>The edge answers the names of this node's network with 421.</summary>
    public bool HasOtherDomain => Report?.Domain is { } other && other != domain;

    /// <summary>What this node has found at the addresses that viewers get. Empty on a node that does not probe.</summary>
    public IReadOnlyList<AddressProbes> Probes { get; set; } = [];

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
internal sealed class EdgeWatch(NetworkSettings network, Roster roster, IEdgeLinks links, NetworkTime time)
{
    private readonly Lock _gate = new();
    private volatile Watched _watched = new([], []);

    /// <summary>The edges of the roster.</summary>
    public IReadOnlyList<WatchedEdge> All =>
        _watched is var watched && watched.Addresses == roster.Network.Edges ? watched.Edges : Follow();

    public IEnumerable<WatchedEdge> Live => All.Where(edge => edge.IsLive);

    public ProbeRounds Rounds { get; } = new(network);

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

    /// <summary>Asks an edge for its health where viewers reach it.</summary>
    public async Task ProbeAddressesAsync(WatchedEdge edge)
    {
        // With the PROXY protocol, viewers reach an edge only through its balancer.
        var address = edge.Address;
        var isHidden = network.Local.RequiresProxyHeader && address.Hosts.Publish is [];
        var published = isHidden ? [] : EdgeHosts.At(address.Hosts.Publish, address.Viewers);
        edge.Probes = [.. (await Task.WhenAll(published.Select(ProbePortsAsync))).SelectMany(ports => ports)];

        async Task<AddressProbes[]> ProbePortsAsync(NodeAddress at)
        {
            var plain = RecordAsync(at, () => links.ProbeAsync(address, at, network.PeerTimeout));
            if (address.Tls is not { } tls)
                return [await plain];

            // A handshake would need a host name with a certificate.
            var secured = address.Hosts.Publish is [] ? tls : at with { Port = tls.Port };
            var probes = await RecordAsync(secured, () => links.CanConnectAsync(secured, network.PeerTimeout));
            return [await plain, probes.Beside(await plain)];
        }

        async Task<AddressProbes> RecordAsync(NodeAddress at, Func<Task<bool>> probe)
        {
            var began = time.GetTimestamp();
            var isHealthy = await probe();
            var before = edge.Probes.FirstOrDefault(probes => probes.Address == at) ?? new AddressProbes(at);
            return before.With(isHealthy ? time.GetElapsedTime(began) : null);
        }
    }

    /// <summary>Asks for a report, which the edge holds back until it has a revision.</summary>
    public async Task<EdgeReport?> AskAsync(WatchedEdge edge, long revision)
    {
        var report = From(edge, await links.ReportAsync(edge.Address, revision, 2 * network.PeerTimeout));
        if (report is not null && edge.IsLive)
            edge.Heard(report, time.GetUtcNow());
        return report;
    }

    /// <summary>Another edge may have got the address of one that is gone.</summary>
    private static EdgeReport? From(WatchedEdge edge, EdgeReport? report) => report?.Name == edge.Name ? report : null;

    private List<WatchedEdge> Follow()
    {
        List<WatchedEdge> edges = [];
        Dictionary<string, WatchedEdge> before;
        lock (_gate)
        {
            (var addresses, before) = (roster.Network.Edges, _watched.Edges.ToDictionary(edge => edge.Name));
            foreach (var address in addresses)
            {
                edges.Add(before.Remove(address.Name, out var known) ? known : new WatchedEdge(address, network.Domain, time.GetUtcNow()));
                edges[^1].Address = address;
            }

            _watched = new Watched(addresses, edges);
        }

        // Nobody asks these any more, so a fetch would not notice when one is turned off.
        foreach (var gone in before.Values)
            gone.FellSilent();
        return edges;
    }

    private async Task ProbeAsync(WatchedEdge edge)
    {
        var began = time.GetTimestamp();
        if (From(edge, await links.ReportAsync(edge.Address, 0, network.PeerTimeout)) is not { } report)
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

    private sealed record Watched(IReadOnlyList<EdgeAddress> Addresses, List<WatchedEdge> Edges);
}
