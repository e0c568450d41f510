using System.Collections.Concurrent;
using Actors.Edge.Following;
using Actors.Edge.Serving;
using Actors.HttpCache;
using Actors.HttpCache.Fetching;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Yarp.ReverseProxy.Forwarder;

namespace Actors.Edge.Fetching;

/// <summary>Takes the requests that the cache cannot answer. A fetch goes to other edges first, and each other request goes straight to an origin.</summary>
internal sealed class Upstream(NetworkNode node, Follower follower, Origins origins, Random random) : HttpMessageHandler
{
    /// <summary>An edge keeps one in so many of the objects that it gets from their owner. So a region stores a rare object once, and a hot object soon everywhere.</summary>
    private const int KeepOneIn = 10;
    private const int MaxChanged = 10_000;

    private static readonly HttpRequestOptionsKey<HttpContext> Client = new(nameof(Client));

    private readonly Neighbours _neighbours = new(node, follower, random);
    private readonly ConcurrentDictionary<string, bool> _changed = [];      // keys that a viewer has changed through this edge since their last fetch

    /// <summary>The same request for another server.</summary>
    public static HttpRequestMessage Copy(HttpRequestMessage request, string server)
    {
        var url = new Uri(server + request.RequestUri!.PathAndQuery, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        var copy = new HttpRequestMessage(request.Method, url) { Content = request.Content, Version = request.Version, VersionPolicy = request.VersionPolicy };
        foreach (var (name, values) in request.Headers.NonValidated)
            copy.Headers.TryAddWithoutValidation(name, values);
        return copy;
    }

    /// <summary>The origin, as the cache sees it.</summary>
    public RequestDelegate Forward(IHttpForwarder forwarder, HttpCacheOptions options) => new Origin(forwarder, new Uri("http://upstream.invalid"), options, this, NullLogger.Instance)
    {
        Introduce = (context, request) => request.Options.Set(Client, context),
        Explain = Explain,
    }.ForwardAsync;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        request.Options.TryGetValue(Client, out var context);
        var (visit, fetch) = (Visit.Of(context!), context!.Features.Get<FetchResponse>());
        if (fetch is not null && _changed.TryRemove(visit.Key, out _))
            request.Headers.CacheControl = new() { NoCache = true };        // the owner and the shield then ask the origin
        if (fetch is not null && (follower.HasLease || !visit.Route.Site.Settings.Asks) && await _neighbours.FetchAsync(request, visit, cancellationToken) is var (copy, hop))
        {
            fetch.IsKeptElsewhere = hop.Role is Role.Owner && !visit.IsForRange && random.Next(KeepOneIn) > 0;
            context.Response.RegisterForDispose(hop.Edge.Lost.Register(context.Abort));
            return copy;
        }

        var response = await origins.SendAsync(request, visit, isFetch: fetch is not null, cancellationToken);
        if (!Invalidation.IsSafe(request.Method.Method) && visit.Route.Behavior.Cache.IsCached)
        {
            if (_changed.Count >= MaxChanged)
                _changed.Clear();
            _changed[visit.Key] = true;
        }

        return response;
    }

    private static string? Explain(HttpContext context)
    {
        var response = context.Response;
        response.Headers[PeerRequest.Failure] = PeerRequest.FailureOf("destination_unavailable");
        response.Headers.CacheControl = "no-store";
        var error = context.Features.Get<IForwarderErrorFeature>()?.Exception?.GetBaseException();
        if (error is OriginTimeoutException)
        {
            response.StatusCode = StatusCodes.Status504GatewayTimeout;
            response.Headers[PeerRequest.Failure] = OriginTimeoutException.Mark;
            return error.Message;
        }

        if (error is BudgetSpentException spent)
        {
            (response.StatusCode, response.Headers.RetryAfter) = (StatusCodes.Status503ServiceUnavailable, $"{Math.Ceiling(spent.RetryAfter.TotalSeconds)}");
            return spent.Message;
        }

        if (Visit.Of(context).TrustedFrom is null)
            return null;
        response.StatusCode = StatusCodes.Status504GatewayTimeout;
        return "This edge is cut off, and the origin does not answer.";
    }
}
