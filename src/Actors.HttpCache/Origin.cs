using System.Diagnostics;
using System.Net;
using System.Text;
using Actors.HttpCache.Fetching;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Telemetry;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Yarp.ReverseProxy.Forwarder;

namespace Actors.HttpCache;

/// <summary>Another server whose responses are cached. Its address never depends on the request.</summary>
internal sealed class Origin(Forwarder forwarder, Uri address, string host, HttpMessageInvoker client, ILogger log)
{
    private readonly string _address = address.AbsoluteUri.TrimEnd('/');
    private readonly OriginNames _names = new([address.AbsoluteUri], host);

    /// <summary>Marks what this object sends (RFC 8586).</summary>
    private readonly string _mark = $"actors-{Guid.NewGuid():N}";
    private readonly WarningLimit _warnings = new(TimeSpan.FromSeconds(5), TimeProvider.System);

    /// <summary>For the requests to one origin. Dispose each response, because it counts against the limits until then.</summary>
    public static HttpMessageInvoker CreateClient(HttpCacheOptions options, Func<SocketsHttpHandler> createPool) =>
        new(new OriginLimitHandler(options, new ConnectionLoginHandler(createPool)));

    /// <param name="encodingOf">How the server has read a header of a client's request; null for UTF-8.</param>
    public static SocketsHttpHandler CreateHandler(HttpCacheOptions options, Func<string, Encoding?> encodingOf)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.None,
            EnableMultipleHttp2Connections = true,
            ActivityHeadersPropagator = new RedactingPropagator(new ReverseProxyPropagator(DistributedContextPropagator.Current)),
            ConnectTimeout = TimeSpan.FromSeconds(15),
            PlaintextStreamFilter = (connection, _) => new(EarlyAnswerStream.Around(connection)),
            PooledConnectionLifetime = TimeSpan.FromMinutes(1),     // only a new connection looks up the origin's name again

            // Text leaves as the bytes that came in.
            RequestHeaderEncodingSelector = (name, _) => encodingOf(name) ?? Encoding.UTF8,
            ResponseHeaderEncodingSelector = (_, _) => Encoding.Latin1,
        };
        options.ConfigureOrigin?.Invoke(handler);
        return handler;
    }

    /// <summary>The request went through here before: the origin is this server, or leads back to it.</summary>
    public bool HasSent(HttpRequest request) => HeaderList.Split(request.Headers["CDN-Loop"]).Contains(_mark);

    public static Task RefuseLoopAsync(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status508LoopDetected;
        return context.Response.WriteAsync("The origin of this cache leads back to the cache.\n");
    }

    public IFetcher FetcherFor(HttpRequest request, CookieFilter cookies) => new Fetcher(this, forwarder, request, cookies);

    private async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, Viewer viewer, CancellationToken cancellation)
    {
        request.Headers.TryAddWithoutValidation("CDN-Loop", _mark);
        viewer.Introduce(request, host);
        var response = await client.SendAsync(request, cancellation);
        _names.Replace(response, viewer);
        return response;
    }

    private void Report(string method, string target, Exception? error)
    {
        if (!_warnings.TryTake())
            return;
        var reason = error?.GetBaseException().Message ?? "no answer in time";
        log.LogWarning("{Origin} failed to answer {Method} {Url}: {Reason}", address.AbsoluteUri, method, target, reason);
    }

    private sealed class Fetcher(Origin origin, Forwarder forwarder, HttpRequest client, CookieFilter cookies)
        : ServerFetcher(forwarder, CacheKey.Of(client))
    {
        private readonly string _target = UrlText.Of(client);
        private readonly Viewer _viewer = Viewer.Of(client, client.Host);

        public override string Server => origin._address;

        public override async Task<HttpResponseMessage> SendAsync(OutgoingRequest request, CancellationToken cancellation)
        {
            var response = await origin.SendAsync(request.To(Server + _target), _viewer, cancellation);
            cookies.Apply(response);
            return response;
        }

        public override void Report(string method, Exception? error) => origin.Report(method, _target, error);
    }
}
