using System.Security.Claims;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;

namespace Actors.HttpCache.Fetching;

/// <summary>A copy of a client's request that outlives the client, so that others can wait for the same response.</summary>
/// <remarks>The server reuses its request objects once a client is gone. Everything is copied before the fetch begins.</remarks>
internal sealed class FetchContext
{
    private static readonly HashSet<string> ForThisClientOnly = new(StringComparer.OrdinalIgnoreCase)
    {
        "If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since", "If-Range", "Range", "Content-Length", "Expect",
    };

    private readonly FeatureCollection _features = new();
    private readonly Endpoint? _endpoint;
    private readonly RouteValueDictionary _routeValues;
    private readonly ClaimsPrincipal _user;
    private readonly KeyValuePair<object, object?>[] _items;

    /// <param name="stored">The stored response that fits the request but is stale, if there is one.</param>
    /// <param name="known">The stored responses of which the origin may confirm one.</param>
    /// <param name="part">What to get in place of the whole object.</param>
    public FetchContext(HttpContext client, StoredResponse? stored, StoredResponse[] known, Part? part, FetchResponse response, CancellationTokenSource abort)
    {
        (Stored, Known, Part) = (stored, known, part);
        _endpoint = client.GetEndpoint();
        _routeValues = new RouteValueDictionary(client.Request.RouteValues);
        _user = client.User;
        _items = [.. client.Items];
        RequestHeaders = EndToEnd.Copy(client.Request.Headers, except: name => ForThisClientOnly.Contains(name) || EndToEnd.IsRewriting(name));
        if (RequestHeaders.TryGetValue("Accept-Encoding", out var codings))
            RequestHeaders["Accept-Encoding"] = AcceptedCodings.Of(codings);
        Validators.Ask(RequestHeaders, stored, known);
        part?.Ask(RequestHeaders);

        _features.Set<IHttpRequestFeature>(new HttpRequestFeature
        {
            Method = HttpMethods.Get,
            Protocol = client.Request.Protocol,
            Scheme = client.Request.Scheme,
            PathBase = client.Request.PathBase.Value ?? "",
            Path = client.Request.Path.Value ?? "",
            QueryString = client.Request.QueryString.Value ?? "",
            RawTarget = client.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "",
            Headers = RequestHeaders,
        });
        _features.Set<IHttpConnectionFeature>(new HttpConnectionFeature
        {
            ConnectionId = client.Connection.Id,
            LocalIpAddress = client.Connection.LocalIpAddress,
            LocalPort = client.Connection.LocalPort,
            RemoteIpAddress = client.Connection.RemoteIpAddress,
            RemotePort = client.Connection.RemotePort,
        });
        _features.Set<IHttpResponseFeature>(response);
        _features.Set(response);
        _features.Set(response.CreateBody());
        _features.Set<IHttpRequestLifetimeFeature>(new Lifetime(abort));
        _features.Set<IHttpRequestBodyDetectionFeature>(new NoBody());
    }

    public required DateTimeOffset Began { get; init; }
    public StoredResponse? Stored { get; }
    public StoredResponse[] Known { get; }
    public Part? Part { get; }

    /// <summary>As the origin sees them.</summary>
    public HeaderDictionary RequestHeaders { get; }

    public HttpContext Create(IHttpContextFactory factory)
    {
        var context = factory.Create(_features);
        context.SetEndpoint(_endpoint);
        context.Request.RouteValues = _routeValues;
        context.User = _user;
        foreach (var (key, value) in _items)
            context.Items[key] = value;
        return context;
    }

    private sealed class Lifetime(CancellationTokenSource abort) : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get; set; } = abort.Token;
        public void Abort() => abort.Cancel();
    }

    private sealed class NoBody : IHttpRequestBodyDetectionFeature
    {
        public bool CanHaveBody => false;
    }
}
