using System.Net;
using System.Net.Http.Headers;
using Actors.HttpCache.Values;
using Microsoft.Extensions.Primitives;

namespace Actors.HttpCache.Forwarding;

/// <summary>Gives a request with NTLM or Negotiate a connection of its own, because these schemes log the whole connection in.</summary>
/// <param name="createPool">Makes a pool of connections to the origin.</param>
internal sealed class ConnectionLoginHandler(Func<SocketsHttpHandler> createPool) : DelegatingHandler(createPool())
{
    private const string Refusal =
        "The origin's NTLM or Negotiate login needs several steps on one connection, which this cache does not keep. "
        + "Use Kerberos, cookies or tokens.\n";

    private static readonly string[] Schemes = ["NTLM", "Negotiate", "Nego2", "Kerberos"];

    /// <summary>Closes each connection after its request.</summary>
    private readonly Lazy<HttpMessageInvoker> _singleUse = new(() =>
    {
        var pool = createPool();
        pool.PooledConnectionLifetime = TimeSpan.Zero;
        return new HttpMessageInvoker(pool);
    });

    /// <summary>Searches each word, because an origin may read a malformed header more tolerantly than a parser here.</summary>
    public static bool IsLogin(StringValues authorization) =>
        authorization.Count > 0 && authorization.ToString().Split(' ', '\t', ',').Any(BeginsWithScheme);

    public static bool IsLogin(HttpRequestMessage request) => IsLogin(Lines(request.Headers, "Authorization"));

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        IsLogin(request) ? LogInAsync(request, cancellationToken) : base.SendAsync(request, cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing && _singleUse.IsValueCreated)
            _singleUse.Value.Dispose();
        base.Dispose(disposing);
    }

    private static bool BeginsWithScheme(string text) =>
        Array.Exists(Schemes, scheme => text.StartsWith(scheme, StringComparison.OrdinalIgnoreCase));

    private static StringValues Lines(HttpHeaders headers, string name) =>
        headers.NonValidated.TryGetValues(name, out var lines) ? new StringValues([.. lines]) : StringValues.Empty;

    /// <summary>A challenge with a token continues a login. One without a token only offers the scheme.</summary>
    private static bool AsksForNextStep(HttpResponseMessage response) => response.StatusCode is HttpStatusCode.Unauthorized
        && HeaderList.Split(Lines(response.Headers, "WWW-Authenticate"))
            .Any(challenge => BeginsWithScheme(challenge) && challenge.Contains(' ', StringComparison.Ordinal));

    private async Task<HttpResponseMessage> LogInAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        var response = await SendAloneAsync(request, cancellation);
        if (!AsksForNextStep(response))
            return response;
        response.Dispose();

        // Not 502, with which any viewer could make the origin count as failed.
        return new HttpResponseMessage(HttpStatusCode.NotImplemented)
        {
            Content = new StringContent(Refusal),
            Headers = { CacheControl = new() { NoStore = true } },
        };
    }

    private async Task<HttpResponseMessage> SendAloneAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        if (request.VersionPolicy is HttpVersionPolicy.RequestVersionOrLower)
        {
            request.Version = HttpVersion.Version11;
            return await _singleUse.Value.SendAsync(request, cancellation);
        }

        // gRPC needs HTTP/2, where the requests of one pool share even a new connection. A disposed pool lets its responses end.
        using var own = new HttpMessageInvoker(createPool());
        return await own.SendAsync(request, cancellation);
    }
}
