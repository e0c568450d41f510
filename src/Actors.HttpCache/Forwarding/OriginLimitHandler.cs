using System.Net;
using System.Threading.RateLimiting;
using Actors.HttpCache.Values;

namespace Actors.HttpCache.Forwarding;

/// <summary>Limits the requests to one origin. Streams have their own limit, so that other requests do not wait for their end.</summary>
/// <remarks>A request holds its permit until its response is disposed.</remarks>
internal sealed class OriginLimitHandler(HttpCacheOptions options, HttpMessageHandler inner) : DelegatingHandler(inner)
{
    /// <summary>A body that still arrives this long after its headers counts as a stream.</summary>
    private static readonly TimeSpan LongBody = TimeSpan.FromSeconds(1);

#pragma warning disable CA2213 // They own no resources, and the timer of an open response may still use them.
    private readonly ConcurrencyLimiter _connections = new(new() { PermitLimit = options.MaxOriginConnections, QueueLimit = int.MaxValue });
    private readonly ConcurrencyLimiter _streams = new(new() { PermitLimit = options.MaxOriginStreams });
#pragma warning restore CA2213
    private volatile bool _originSpeaksHttp2;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var permit = new Permit(_streams);
        HttpResponseMessage? response = null;
        try
        {
            if (AsksForStream(request))
                RequireStream(permit);
            else if (!SharesConnection(request))
                permit.Connection = await _connections.AcquireAsync(1, cancellationToken);

            response = await base.SendAsync(request, cancellationToken);
            if (request is { Version.Major: 2, VersionPolicy: HttpVersionPolicy.RequestVersionOrLower })
                _originSpeaksHttp2 = response.Version.Major == 2;
            if (response.Content.Headers.NonValidated.TryGetValues("Content-Type", out var type) && MediaTypes.IsEvents(type.ToString()))
                RequireStream(permit);
            permit.BecomeStreamLater(options.TimeProvider);
            response.Content = new PermittedContent(response.Content, permit);
            return response;
        }
        catch
        {
            response?.Dispose();
            permit.Dispose();
            throw;
        }
    }

    /// <summary>Many origins send the headers of an event stream only with its first event, so the response tells too late.</summary>
    private static bool AsksForStream(HttpRequestMessage request) => request.Headers.NonValidated.Contains("Upgrade")
        || (request.Headers.NonValidated.TryGetValues("Accept", out var accepted) && MediaTypes.IsEvents(accepted.ToString()));

    private bool SharesConnection(HttpRequestMessage request)
    {
        var isHttp2 = request.Version.Major == 2 && (_originSpeaksHttp2 || request.VersionPolicy is HttpVersionPolicy.RequestVersionExact);
        return isHttp2 && !ConnectionLoginHandler.IsLogin(request);
    }

    private void RequireStream(Permit permit)
    {
        if (!permit.TryBecomeStream())
            throw new TooManyStreamsException(options.MaxOriginStreams);
    }

    /// <summary>The place of one request among the connections or among the streams.</summary>
    private sealed class Permit(ConcurrencyLimiter streams) : IDisposable
    {
        private readonly Lock _gate = new();
        private RateLimitLease? _stream;
        private ITimer? _timer;
        private bool _isDisposed;

        public RateLimitLease? Connection { private get; set; }

        public bool TryBecomeStream()
        {
            lock (_gate)
            {
                if (_isDisposed || _stream is not null)
                    return true;
                if (streams.AttemptAcquire() is not { IsAcquired: true } lease)
                    return false;
                _stream = lease;
                _timer?.Dispose();
                Connection?.Dispose();
                return true;
            }
        }

        /// <summary>A body that has begun cannot be refused. While the streams are at their limit, it counts as a connection.</summary>
        public void BecomeStreamLater(TimeProvider time)
        {
            lock (_gate)
            {
                if (_stream is null)
                    _timer = time.CreateTimer(static permit => ((Permit)permit!).TryBecomeStream(), this, LongBody, LongBody);
            }
        }

        public void Dispose()
        {
            lock (_gate)
            {
                _isDisposed = true;
                _timer?.Dispose();
                _stream?.Dispose();
                Connection?.Dispose();
            }
        }
    }

    /// <summary>The same content, which gives a permit back when it is disposed. Its stream stays writable for a WebSocket.</summary>
    private sealed class PermittedContent : HttpContent
    {
        private readonly HttpContent _content;
        private readonly Permit _permit;

        public PermittedContent(HttpContent content, Permit permit)
        {
            (_content, _permit) = (content, permit);
            foreach (var (name, lines) in content.Headers.NonValidated)
                Headers.TryAddWithoutValidation(name, lines);
        }

        protected override Task<Stream> CreateContentReadStreamAsync(CancellationToken cancellationToken) =>
            _content.ReadAsStreamAsync(cancellationToken);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => _content.CopyToAsync(stream);

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                _content.Dispose();
                _permit.Dispose();
            }

            base.Dispose(disposing);
        }
    }
}
