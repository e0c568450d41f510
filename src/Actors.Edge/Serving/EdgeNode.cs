using Actors.Edge.Fetching;
using Actors.Edge.Following;
using Actors.Edge.Peers;
using Actors.HttpCache;
using Actors.HttpCache.Fetching;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Telemetry;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Yarp.ReverseProxy.Forwarder;

namespace Actors.Edge.Serving;

/// <summary>One edge without its sockets. It answers viewers and other edges from its cache.</summary>
internal sealed class EdgeNode
{
    private readonly NetworkNode _node;
    private readonly ViewerGate _gate;
    private readonly Origins _origins;
    private readonly Owners _owners;
    private readonly HttpCacheStatistics _statistics;
    private readonly RequestDelegate _answer;
    private readonly RequestDelegate _answerViewer;
    private int _load;

    /// <param name="services">Has the services of the HTTP cache.</param>
    /// <param name="random">Any thread may use it.</param>
    public EdgeNode(NetworkNode node, IEdgeDisk disk, IServiceProvider services, Random random)
    {
        var (options, cache, recorder) = (Service<HttpCacheOptions>(), Service<CachingHandler>(), Service<Recorder>());
        (_node, _gate, _statistics) = (node, new ViewerGate(node), Service<HttpCacheStatistics>());
        Follower = new Follower(node, disk, Service<Fetches>(), Service<ResponseStore>());
        options.Edge = new EdgeRules(Follower);
        _origins = new Origins(node, Follower, random);
        _owners = new Owners(node, _origins);
        var upstream = recorder.OfOrigin(new Upstream(node, Follower, _origins, random).Forward(Service<IHttpForwarder>(), options));
        _answer = context => Visit.Of(context).Route.Behavior.Cache.IsCached ? cache.InvokeAsync(context, upstream) : upstream(context);
        _answerViewer = recorder.OfClients(_answer);

        T Service<T>() where T : notnull => services.GetRequiredService<T>();
    }

    public Follower Follower { get; }

    public void Start()
    {
        _node.Repeat(Follower.AskControlAsync);
        _node.Repeat(Follower.AskNeighbourAsync);
        _node.Repeat(Follower.ReloadAsync, pauses: 5);
        _node.Repeat(_origins.RenewPortionsAsync);
    }

    public async Task ServeViewerAsync(HttpContext context)
    {
        InternalHeaders.HideFrom(context.Response);
        var isByProxy = _node.Settings.TrustedProxies.Unwrap(context.Request);

        // The lease is read first: it vouches only for settings and copies that are read after it.
        var (trustedFrom, sites, request) = (Follower.TrustedFrom, Follower.Sites, context.Request);
        if (HeaderList.Split(request.Headers["CDN-Loop"]).Contains(_node.Settings.LoopMark))
        {
            await new OwnAnswer(508, "The origin of this distribution leads back to the edges.").WriteAsync(context);
        }
        else if (!request.Path.HasValue || sites.AtHost(request.Host.Host.ToLowerInvariant())?.RouteOf(UrlText.Of(request)) is not { } route)
        {
            await new OwnAnswer(421, "No distribution has the host name that the request asks for.").WriteAsync(context);
        }
        else
        {
            var viewer = _gate.ViewerOf(request, route.Site, isByProxy);
            await (_gate.Admit(request, route, sites, hasLease: trustedFrom is null)?.WriteAsync(context)
                ?? AnswerAsync(context, route, viewer, Role.Edge, trustedFrom, _answerViewer));
            route.Log.Answered(IsHit(context.Response), isError: context.Response.StatusCode >= 500);
        }
    }

    /// <summary>Answers another edge, which has admitted the viewer already.</summary>
    public async Task ServePeerAsync(HttpContext context)
    {
        var asked = PeerRequest.Take(context.Request);
        var isInStep = asked is not null && await Follower.ReachAsync(asked.Fence);
        var trustedFrom = Follower.TrustedFrom;
        if (isInStep && Follower.Sites.Find(asked!.Distribution) is { } site && site.Edition.Revision == asked.Edition)
            await AnswerAsync(context, site.RouteOf(UrlText.Of(context.Request)), asked.ViewerAt(site), asked.Role, trustedFrom, _answer);
        else
            await new OwnAnswer(421, "This edge does not have the revision of the asking edge.", (PeerRequest.Failure, PeerRequest.FailureOf("http_request_denied"))).WriteAsync(context);
    }

    /// <param name="revision">The edge waits a while for this revision.</param>
    public async Task<EdgeReport> ReportAsync(long revision)
    {
        await Follower.ReachAsync(revision);
        var (confirmed, sites) = (Follower.Confirmed, Follower.Sites);
        var paths = sites.Log.Summaries;
        return new EdgeReport(
            _node.Settings.Node, sites.State.History, confirmed.Revision, confirmed.At, Follower.HasControl, Follower.HasLease, _node.Time.OwnClock, _load,
            new Traffic(paths.Sum(path => path.Requests), paths.Sum(path => path.Hits), _statistics.BytesSent, _node.Links.OriginBytes),
            _node.Edges.RoundTrips(),
            _origins.Latencies(), sites.Refusals, sites.Trials, sites.State.Changes.LastOrDefault(change => change.Key is { PublicKey: null })?.Revision ?? 0)
        {
            Bound = _node.Settings.Bound,
            Rumours = _node.Edges.Rounds.Rumours(),
            Misleading = sites.Misleading,
        };
    }

    /// <summary>This edge or another one has answered without a request of its own to the origin.</summary>
    private static bool IsHit(HttpResponse response) =>
        response.Headers["Cache-Status"].Any(status => status!.Contains("actors; hit", StringComparison.Ordinal) || status.Contains("; collapsed", StringComparison.Ordinal));

    private async Task AnswerAsync(HttpContext context, Route route, Viewer viewer, Role role, long? trustedFrom, RequestDelegate answer)
    {
        var (request, target) = (context.Request, UrlText.Of(context.Request));
        new Visit(route, target, new(() => _owners.HopsFor(route, target, role)), route.Site.Settings.Asks ? trustedFrom : null, request.Headers.Range.Count > 0)
        {
            Viewer = viewer,
        }.AttachTo(context);

        // The cache makes its key of these.
        request.Headers[VaryKey.Site] = viewer.Site;
        var (scheme, host) = (request.Scheme, request.Host);
        (request.Scheme, request.Host) = (Uri.UriSchemeHttp, new HostString(route.KeyPrefix[Site.KeyScheme.Length..]));
        Interlocked.Increment(ref _load);
        try
        {
            await answer(context);
        }
        finally
        {
            Interlocked.Decrement(ref _load);
            (request.Scheme, request.Host) = (scheme, host);
        }
    }
}
