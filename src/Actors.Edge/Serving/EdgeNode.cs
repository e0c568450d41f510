using Actors.Edge.Certificates;
using Actors.Edge.Fetching;
using Actors.Edge.Following;
using Actors.Edge.Peers;
using Actors.Edge.Signing;
using Actors.HttpCache;
using Actors.HttpCache.Fetching;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Edge.Serving;

/// <summary>One edge of a network, without its sockets. It answers viewers and other edges from its cache.</summary>
internal sealed class EdgeNode : IEdge
{
    private readonly NetworkNode _node;
    private readonly EdgeNames _names;
    private readonly Upstream _upstream;
    private readonly SiteServer _server;
    private readonly HttpCacheStatistics _statistics;
    private readonly Fetches _fetches;
    private readonly ResponseStore _store;

    /// <param name="services">Has the services of the HTTP cache.</param>
    /// <param name="random">Any thread may use it.</param>
    public EdgeNode(NetworkNode node, IEdgeDisk disk, IServiceProvider services, Random random)
    {
        (_node, _names, _statistics) = (node, new EdgeNames(node), Service<HttpCacheStatistics>());
        _fetches = Service<Fetches>();
        _store = Service<ResponseStore>();
        Follower = new Follower(node, disk, _fetches, _store);
        Service<HttpCacheOptions>().Edge = new EdgeRules(Follower);
        _upstream = new Upstream(node, Follower, Service<Forwarder>(), random);
        _server = new SiteServer(this, node.Settings.Local, services);
        Traffic = new TrafficMeter(node, Follower);

        T Service<T>() where T : notnull => services.GetRequiredService<T>();
    }

    public Follower Follower { get; }
    public TrafficMeter Traffic { get; }
    public string LoopMark => field ??= _node.Settings.LoopMark;
    public bool IsReady => Follower.HasLease || Follower.Sites.State.Revision > 0;
    public int? TlsPort => _node.Settings.Self!.Tls?.Port;
    public IEnumerable<int> PlainPorts => _names.PlainPorts;

    /// <param name="drain">See <see cref="Hosting.ViewerConnections.Drain"/>.</param>
    public void Start(Func<bool> drain)
    {
        _node.Repeat(new Retirement(_node, Follower, () => drain() && _server.Load == 0).StepAsync);
        if (_node.Settings.IsOpen)
            _node.Repeat(Follower.WatchControlAsync);
        _node.Repeat(Follower.AskControlAsync);
        _node.Repeat(Follower.AskNeighbourAsync);
        _node.Repeat(Follower.ReloadAsync, pauses: 5);
        if (_node.Settings.LocationsFile is not null)
            _node.Repeat(_names.RenewLocationsAsync, pauses: 5);
        _node.Repeat(_upstream.RenewPortionsAsync);
        _node.Repeat(_upstream.RepeatNoticesAsync);
        _node.Repeat(Traffic.ReportAsync, pauses: 10);
    }

    public Task ServeViewerAsync(HttpContext context)
    {
        if (!Follower.IsFollowing)
            return new OwnAnswer(503, "This edge has no settings: it is joining or has left.", ("Retry-After", "1")).WriteAsync(context);
        if (context.Request.Path.Value == SiteServer.HealthPath && _node.Roster.IsLeaving)
            return new OwnAnswer(503, "This edge is leaving.").WriteAsync(context);
        return Follower.Sites.Ordered.AnswerChallenge(context) ?? _server.ServeAsync(context);
    }

    public Arrival? Arrive(HttpRequest request, bool isByProxy)
    {
        // The lease is read first: it vouches only for settings and copies that are read after it.
        var (trustedFrom, sites) = (Follower.TrustedFrom, Follower.Sites);
        return sites.AtHost(request.Host.Host.ToLowerInvariant()) is { } site
            ? new Arrival(site, _names.ViewerOf(request, site, isByProxy), sites.Key, trustedFrom)
            : null;
    }

    public IEnumerable<string> SignedServers(HttpRequest request, Site site) => _names.SignedServers(request, site);

    public string? NearerUrl(HttpRequest request, Site site, Signature? signature) => _names.NearerUrl(request, site, signature);

    public Visit Visit(HttpRequest request, Arrival arrival, Route route, string target) =>
        _upstream.Visit(request, arrival, route, target, Role.Edge);

    /// <summary>Answers another edge, which has admitted the viewer already.</summary>
    public async Task ServePeerAsync(HttpContext context)
    {
        var asked = PeerRequest.Take(context.Request);
        if (asked is { Role: Role.Deputy } && HttpMethods.IsDelete(context.Request.Method))
        {
            await RemoveSecondCopyAsync(context, asked);
            return;
        }

        var isInStep = asked is not null && await Follower.ReachAsync(asked.Fence);
        var trustedFrom = Follower.TrustedFrom;
        if (isInStep && Follower.Sites.Find(asked!.Distribution) is { } site && site.Edition.Revision == asked.Edition)
        {
            var (arrival, target) = (new Arrival(site, asked.ViewerAt(site), Follower.Sites.Key, trustedFrom), UrlText.Of(context.Request));
            if (asked.WantsMark)
                context.Response.Headers[PeerRequest.Header] = LegacyAnswers.Mark;
            if (asked.IsByProxy)
                HarmlessHeaders.MarkAsByProxy(context.Request.Headers);
            var visit = _upstream.Visit(context.Request, arrival, site.RouteOf(target), target, asked.Role);
            await (asked.Role switch
            {
                Role.Relay => RelayAsync(context, visit),
                Role.Deputy => TakeSecondCopyAsync(context.Request, visit),
                _ => _server.AnswerAsync(context, visit),
            });
            return;
        }

        await new OwnAnswer(421, "This edge does not have the revision of the asking edge.",
            (PeerRequest.Failure, PeerRequest.FailureOf("http_request_denied"))).WriteAsync(context);
    }

    /// <param name="revision">The edge waits a while for this revision.</param>
    public async Task<EdgeReport> ReportAsync(long revision)
    {
        await Follower.ReachAsync(revision);
        var (confirmed, sites) = (Follower.Confirmed, Follower.Sites);
        var paths = sites.Log.Summaries;
        return new EdgeReport(
            _node.Settings.Node, sites.State.History, confirmed.Revision, confirmed.At, Follower.HasControl, Follower.HasLease,
            _node.Time.OwnClock, _server.Load,
            new Traffic(paths.Sum(path => path.Requests), paths.Sum(path => path.Hits), _statistics.BytesSent, _node.Links.OriginBytes),
            _node.Edges.RoundTrips(), _upstream.Origins.Latencies(), sites.Refusals, sites.Trials,
            sites.State.Changes.LastOrDefault(change => change.Key is { PublicKey: null })?.Revision ?? 0)
        {
            IsJoining = !Follower.IsFollowing,
            ControlRefusal = Follower.ControlRefusal,
            Bound = _node.Settings.Bound,
            Rumours = _node.Edges.Rounds.Rumours(),
            Misleading = sites.Misleading,
            Warnings = [.. sites.ReportedWarnings, .. Traffic.Warnings],
            Certificates = CertificateReport.Of(sites, _node),
            Domain = _node.Settings.Domain,
            Weight = _node.Settings.Self!.Weight,
            DeadPaths = _upstream.Origins.Unreachable(),
            HungPaths = _upstream.Origins.Hung(),
        };
    }

    private Task RelayAsync(HttpContext context, Visit visit)
    {
        (visit.Bypasses, visit.MethodOverrides) = (true, MethodOverride.Of(context.Request));
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
            size.MaxRequestBodySize = null;     // the asking edge limits the upload
        return _server.AnswerAsync(context, visit);
    }

    /// <summary>Reads the whole object and sends it nowhere, because the cache gives up a large fetch that nobody reads.</summary>
    private async Task TakeSecondCopyAsync(HttpRequest offer, Visit visit)
    {
        // Another version goes first, because the fetch may fail.
        var held = _store.Find(visit.Key, offer.Headers) ?? await _store.LoadAsync(visit.Key, offer.Headers);
        var offered = offer.Headers.IfRange.ToString();
        var isSameVersion = offered.Length > 0 && held?.Headers["ETag"].ToString() == offered;
        if (held is not null && !isSameVersion)
            await RemoveAsync(visit.Key);
        var reader = new DefaultHttpContext { Request = { Method = HttpMethods.Get } };
        foreach (var (name, lines) in offer.Headers)
            reader.Request.Headers[name] = lines;
        await _server.AnswerAsync(reader, visit);
    }

    /// <summary>A removal does no harm at any revision, and a repeated notice may be older than the settings.</summary>
    private async Task RemoveSecondCopyAsync(HttpContext context, PeerRequest asked)
    {
        context.Response.Headers[PeerRequest.Header] = LegacyAnswers.Mark;
        if (Follower.Sites.Find(asked.Distribution) is not { } site)
            return;
        var target = UrlText.Of(context.Request);
        await RemoveAsync(Serving.Visit.KeyOf(site.RouteOf(target), target, asked.ViewerAt(site)));
    }

    private async Task RemoveAsync(CacheKey key)
    {
        if (_fetches.Invalidate(key))
            await _store.SyncAsync();
    }
}
