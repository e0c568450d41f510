using System.Buffers;
using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Actors.HttpCache.Fetching;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Yarp.ReverseProxy.Forwarder;

namespace Actors.HttpCache;

/// <summary>Another server whose responses are cached. Its address never depends on the request.</summary>
internal sealed class Origin : HttpTransformer, IDisposable
{
    private static readonly SearchValues<char> Controls =
        SearchValues.Create([.. Enumerable.Range(0, 128).Select(code => (char)code).Where(character => char.IsControl(character) && character != '\t')]);

    /// <summary>Between two messages about failures, however many requests fail.</summary>
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(5);

    private readonly IHttpForwarder _forwarder;
    private readonly ILogger _log;
    private readonly string _address;
    private readonly string _host;
    private readonly OriginNames _names;
    private readonly HttpMessageInvoker _client;
    private readonly ForwarderRequestConfig _config;
    private readonly ForwarderRequestConfig _grpc;

    /// <summary>Marks what this object sends (RFC 8586).</summary>
    private readonly string _mark = $"actors-{Guid.NewGuid():N}";
    private long _nextReport;

    /// <param name="handler">Sends the requests, usually from <see cref="CreateHandler"/>.</param>
    public Origin(IHttpForwarder forwarder, Uri address, HttpCacheOptions options, HttpMessageHandler handler, ILogger log)
    {
        (_forwarder, _address, _client, _log) = (forwarder, address.AbsoluteUri, new HttpMessageInvoker(handler), log);
        (_host, _names) = (options.OriginHost, new OriginNames([_address], options.OriginHost));
        _config = new ForwarderRequestConfig { ActivityTimeout = options.OriginTimeout };

        // Only HTTP/2 has what gRPC needs. Without TLS, there is nothing to negotiate it.
        _grpc = _config with { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact };
    }

    /// <summary>Adds to a request which cache sends it, and for which host. Null for the usual headers.</summary>
    public Action<HttpContext, HttpRequestMessage>? Introduce { get; init; }

    /// <summary>May change the answer to a request that has failed, and returns its text. Null for the usual answer.</summary>
    public Func<HttpContext, string?>? Explain { get; init; }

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
            ActivityHeadersPropagator = new ReverseProxyPropagator(DistributedContextPropagator.Current),
            ConnectTimeout = TimeSpan.FromSeconds(15),
            MaxConnectionsPerServer = options.MaxOriginConnections,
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

    public async Task ForwardAsync(HttpContext context)
    {
        var isGrpc = HttpMethods.IsPost(context.Request.Method)
            && context.Request.ContentType?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) == true;
        var error = await _forwarder.SendAsync(context, _address, _client, isGrpc ? _grpc : _config, this);
        if (error is ForwarderError.RequestBodyClient && !context.Response.HasStarted
            && RefusalIn(context.Features.Get<IForwarderErrorFeature>()?.Exception) is { } refusal)
            context.Response.StatusCode = refusal.StatusCode;
        if (error is ForwarderError.Request or ForwarderError.RequestTimedOut or ForwarderError.ResponseHeaders or ForwarderError.ResponseBodyDestination)
            Report(context);
        if (error != ForwarderError.None && context.Response is { HasStarted: false, StatusCode: >= 500 } && !context.RequestAborted.IsCancellationRequested)
            await context.Response.WriteAsync((Explain?.Invoke(context) ?? "The origin does not answer.") + "\n");
    }

    /// <summary>Why the server has refused the client's body, for example as too large.</summary>
    private static BadHttpRequestException? RefusalIn(Exception? error) =>
        error is null ? null : error as BadHttpRequestException ?? RefusalIn(error.InnerException);

    private void Report(HttpContext context)
    {
        var now = Environment.TickCount64;
        var next = Volatile.Read(ref _nextReport);
        if (now < next || Interlocked.CompareExchange(ref _nextReport, now + (long)ReportInterval.TotalMilliseconds, next) != next)
            return;
        var reason = context.Features.Get<IForwarderErrorFeature>()?.Exception?.GetBaseException().Message ?? "no answer in time";
        _log.LogWarning("{Origin} failed to answer {Method} {Url}: {Reason}", _address, context.Request.Method, UrlText.Of(context.Request), reason);
    }

    public override async ValueTask TransformRequestAsync(
        HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
    {
        // The handler repeats a request without content when its connection closes, although the origin may have acted on it.
        if (!Invalidation.IsSafe(httpContext.Request.Method) && proxyRequest.Content is null && !HttpMethods.IsConnect(httpContext.Request.Method))
            httpContext.Request.ContentLength = 0;
        await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
        proxyRequest.RequestUri = new Uri(
            destinationPrefix.TrimEnd('/') + UrlText.Of(httpContext.Request),
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }); // it is canonical
        var headers = proxyRequest.Headers;
        if (httpContext.Features.Get<FetchResponse>() is null) // a fetch has none of these
        {
            var ofConnection = HeaderList.Split(httpContext.Request.Headers.Connection);
            foreach (var name in headers.NonValidated.Select(header => header.Key).Where(EndToEnd.IsRewriting).Concat(ofConnection).ToArray())
                headers.Remove(name);
        }

        headers.Host = null; // the origin's own
        if (Introduce is not null)
        {
            Introduce(httpContext, proxyRequest);
            return;
        }

        headers.TryAddWithoutValidation("CDN-Loop", _mark);
        Viewer.Of(httpContext.Request, httpContext.Request.Host).Introduce(proxyRequest, _host);
    }

    public override async ValueTask<bool> TransformResponseAsync(HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
    {
        if (proxyResponse is not null)
            Check(proxyResponse);
        if (proxyResponse is not null && Introduce is null)
            _names.Replace(proxyResponse, Viewer.Of(httpContext.Request, httpContext.Request.Host));
        var isForClient = await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
        if (proxyResponse?.StatusCode != HttpStatusCode.SwitchingProtocols)
        {
            foreach (var name in HeaderList.Split(proxyResponse?.Headers.Connection.ToArray() ?? []))
                httpContext.Response.Headers.Remove(name);
        }

        // The body may begin much later. Clients that wait for a fetch learn at once whether the response is for them.
        if (proxyResponse is { StatusCode: not HttpStatusCode.SwitchingProtocols } && (proxyResponse.Content.Headers.ContentLength is null || httpContext.Features.Get<FetchResponse>() is not null))
            await httpContext.Response.Body.FlushAsync(cancellationToken);
        return isForClient;
    }

    /// <summary>Refuses headers that could not be sent to a client, before a fetch stores them.</summary>
    private static void Check(HttpResponseMessage response)
    {
        Check(response.Headers.NonValidated);
        Check(response.Content.Headers.NonValidated);
    }

    private static void Check(HttpHeadersNonValidated headers)
    {
        foreach (var (name, values) in headers)
        {
            foreach (var value in values)
            {
                if (value.AsSpan().ContainsAny(Controls))
                    throw new HttpRequestException($"The origin's header {name} has a control character.");
            }

            if (values.Count > 1 && name.Equals("Content-Length", StringComparison.OrdinalIgnoreCase))
                throw new HttpRequestException("The origin's response has more than one length.");
        }
    }

    public void Dispose() => _client.Dispose();
}
