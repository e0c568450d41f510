using System.Net;
using Actors.HttpCache.Fetching;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Forwarder;

namespace Actors.HttpCache.Forwarding;

/// <summary>One request that passes the cache. YARP streams both ways, also for WebSocket and gRPC.</summary>
internal sealed class Passage(IHttpForwarder yarp, ServerFetcher fetcher, HttpCacheOptions options, CompressionScope compresses)
    : HttpTransformer
{
    private BodyEncoder? _encoder;

    public async Task RunAsync(HttpContext context)
    {
        var error = await ForwardAsync(context);
        var (cause, response) = (context.Features.Get<IForwarderErrorFeature>()?.Exception, context.Response);
        if (error is ForwarderError.RequestBodyClient && !response.HasStarted && RefusalIn(cause) is { } refusal)
        {
            response.StatusCode = refusal.StatusCode;
        }
        else if (error is ForwarderError.RequestBodyClient && IsEndedByOrigin(context, cause))
        {
            error = ForwarderError.Request;
            response.StatusCode = StatusCodes.Status502BadGateway;
        }

        if (error is ForwarderError.Request or ForwarderError.RequestTimedOut or ForwarderError.ResponseHeaders
            or ForwarderError.ResponseBodyDestination)
            fetcher.Report(context.Request.Method, cause);
        if (error != ForwarderError.None && response is { HasStarted: false, StatusCode: >= 500 }
            && !context.RequestAborted.IsCancellationRequested)
            await response.WriteAsync(fetcher.Explain(cause, context.Features.GetRequiredFeature<IHttpResponseFeature>()) + "\n");
    }

    public override async ValueTask TransformRequestAsync(
        HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
    {
        // The handler repeats a request without content when its connection closes, although the origin may have acted on it.
        var (request, headers) = (httpContext.Request, proxyRequest.Headers);
        if (!Invalidation.IsSafe(request.Method) && proxyRequest.Content is null && !HttpMethods.IsConnect(request.Method))
            request.ContentLength = 0;
        await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
        var rewriting = headers.NonValidated.Select(header => header.Key).Where(EndToEnd.IsRewriting);
        foreach (var name in rewriting.Concat(HeaderList.Split(request.Headers.Connection)).ToArray())
            headers.Remove(name);
    }

    public override async ValueTask<bool> TransformResponseAsync(
        HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
    {
        var received = proxyResponse is null ? null : ReceivedHeaders.Of(proxyResponse);
        var isForClient = await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
        if (received is null || proxyResponse!.StatusCode is HttpStatusCode.SwitchingProtocols)
            return isForClient;
        foreach (var name in HeaderList.Split(received.Connection))
            httpContext.Response.Headers.Remove(name);

        VariantTags.RestoreConfirmed(httpContext.Request.Headers, httpContext.Response.StatusCode, httpContext.Response.Headers);
        Compress(httpContext);

        // The body may begin much later. Clients that wait for a fetch learn at once whether the response is for them.
        if (received.ContentLength is null || httpContext.Features.Get<FetchResponse>() is not null)
            await httpContext.Response.Body.FlushAsync(cancellationToken);
        return isForClient;
    }

    private async Task<ForwarderError> ForwardAsync(HttpContext context)
    {
        using var sender = new HttpMessageInvoker(new Sender(fetcher));
        var body = context.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
        try
        {
            var error = await yarp.SendAsync(context, fetcher.Server + "/", sender, ConfigFor(context.Request), this);
            if (_encoder is not null && error is ForwarderError.None)
                await _encoder.EndAsync(CancellationToken.None);
            return error;
        }
        finally
        {
            _encoder?.Dispose();
            context.Features.Set(body);
        }
    }

    /// <summary>Each piece leaves as soon as it has come, because the origin may stream.</summary>
    private void Compress(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        if (compresses is CompressionScope.None || HttpMethods.IsHead(request.Method) || HttpMethods.IsConnect(request.Method))
            return;
        if (request.Headers.Range.Count > 0)
            return;     // its client may have some of the origin's bytes already
        var isPersonal = !HttpMethods.IsGet(request.Method) || !options.Harmless.AreAllOf(request.Headers);
        var length = response.ContentLength;
        if (Compression.ForPassing(compresses, request.Headers, isPersonal, response.StatusCode, response.Headers) is not { } coding)
            return;
        var client = response.Body;
        var encoder = new BodyEncoder(coding, isStored: false, length, client.WriteAsync);
        _encoder = encoder;
        response.Body = new BodyStream(WriteAsync, client.FlushAsync);

        async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
        {
            await encoder.WriteAsync(bytes, cancellation);
            await encoder.FlushAsync(cancellation);
        }
    }

    /// <summary>A failed HTTP/2 connection cancels the reading of the client's body, and YARP then blames the client.</summary>
    private static bool IsEndedByOrigin(HttpContext context, Exception? cause) =>
        context.Response is { HasStarted: false, StatusCode: StatusCodes.Status400BadRequest }
        && !context.RequestAborted.IsCancellationRequested
        && cause?.InnerException is OperationCanceledException;

    /// <summary>Why the server has refused the client's body, for example as too large.</summary>
    private static BadHttpRequestException? RefusalIn(Exception? error) =>
        error is null ? null : error as BadHttpRequestException ?? RefusalIn(error.InnerException);

    private ForwarderRequestConfig ConfigFor(HttpRequest request)
    {
        var usual = new ForwarderRequestConfig { ActivityTimeout = options.OriginTimeout };

        // Only HTTP/2 has what gRPC needs. Without TLS, there is nothing to negotiate it.
        if (HttpMethods.IsPost(request.Method) && MediaTypes.IsGrpc(request.ContentType))
            return usual with { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact };

        // The fetcher may choose another server, and all servers take a WebSocket over HTTP/1.1.
        return HttpMethods.IsConnect(request.Method) || request.Headers.Upgrade.Count > 0
            ? usual with { Version = HttpVersion.Version11 }
            : usual;
    }

    private sealed class Sender(ServerFetcher fetcher) : HttpMessageHandler
    {
        private HttpResponseMessage? _response;

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var outgoing = new OutgoingRequest(request.Method, new HeaderDictionary())
            {
                Content = request.Content,
                Version = request.Version,
                VersionPolicy = request.VersionPolicy,
            };
            foreach (var (name, lines) in request.Headers.NonValidated)
                outgoing.Headers[name] = lines.ToArray();
            VariantTags.RestoreConditions(outgoing.Headers);
            _response = await fetcher.SendAsync(outgoing, cancellationToken);
            return _response;
        }

        /// <summary>YARP disposes only the stream of a response.</summary>
        protected override void Dispose(bool disposing)
        {
            if (disposing)
                _response?.Dispose();
            base.Dispose(disposing);
        }
    }
}
