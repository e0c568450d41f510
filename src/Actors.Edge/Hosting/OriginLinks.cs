using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Actors.Edge.Fetching;
using Actors.Edge.Settings;
using Actors.HttpCache;

namespace Actors.Edge.Hosting;

/// <summary>The connections from one edge to its origins.</summary>
/// <param name="encodingOf">How the server has read a header of a viewer's request.</param>
/// <param name="configure">Changes the handler for the connections that one portion pays for.</param>
internal sealed class OriginLinks(
    LocalSettings settings, Func<string, Encoding?> encodingOf, Action<SocketsHttpHandler, Portion?>? configure = null) : IDisposable
{
    private readonly ConcurrentDictionary<(string Host, int Port, Portion? Portion), HttpMessageInvoker> _clients = [];

    public Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, Portion? portion, CancellationToken cancellation)
    {
        var origin = (request.RequestUri!.IdnHost, request.RequestUri.Port, portion);
        return _clients.GetOrAdd(origin, static (key, links) => links.Create(key.Host, key.Portion), this).SendAsync(request, cancellation);
    }

    public void Dispose()
    {
        foreach (var client in _clients.Values)
            client.Dispose();
    }

    /// <summary>The pool looks for idle connections only after each quarter of its timeout, and at most once a second.</summary>
    /// <returns>Zero if no connection may be used twice.</returns>
    private static TimeSpan PoolTimeoutFor(TimeSpan idleTime) => idleTime.TotalSeconds switch
    {
        < 1 => TimeSpan.Zero,
        < 5 and var seconds => TimeSpan.FromSeconds(Math.Max(seconds - 1, 0.001)),
        var seconds => TimeSpan.FromSeconds(0.8 * Math.Min(seconds, 3_600)),
    };

    private HttpMessageInvoker Create(string host, Portion? portion) =>
        Origin.CreateClient(settings.CreateCache(), () => CreatePool(host, portion));

    private SocketsHttpHandler CreatePool(string host, Portion? portion)
    {
        var handler = Origin.CreateHandler(settings.CreateCache(), encodingOf);
        handler.PooledConnectionIdleTimeout = PoolTimeoutFor(settings.OriginIdleTime);
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            certificate is X509Certificate2 given && Check(host, given, chain!, errors);
        configure?.Invoke(handler, portion);
        return handler;
    }

    /// <summary>The certificate may be for the header <c>Host</c>, which the handler has checked, or for the origin's own name.</summary>
    private bool Check(string host, X509Certificate2 certificate, X509Chain sent, SslPolicyErrors errors)
    {
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) && !certificate.MatchesHostname(host))
            throw new HttpRequestException($"its certificate is not for {host}");
        if (!errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
            return true;
        using var own = new X509Chain { ChainPolicy = sent.ChainPolicy.Clone() };
        own.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        own.ChainPolicy.CustomTrustStore.AddRange(settings.Authorities);
        return own.Build(certificate) ? true : throw new HttpRequestException(
            $"its certificate is not trusted ({sent.ChainStatus.FirstOrDefault().Status}): name a private authority in origin-authority");
    }
}
