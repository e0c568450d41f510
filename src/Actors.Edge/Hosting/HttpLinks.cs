using System.Net;
using System.Text;
using System.Text.Json;
using Actors.Edge.Control;
using Actors.Edge.Fetching;
using Actors.Edge.Peers;
using Actors.Edge.Serving;
using Actors.Edge.Settings;
using Actors.Hosting;
using Actors.Hosting.Connections;
using Actors.HttpCache;

namespace Actors.Edge.Hosting;

/// <summary>Reaches the edges at their listeners for peers, and the origins.</summary>
internal sealed class HttpLinks : IEdgeLinks, IDisposable
{
    /// <summary>The value of <see cref="PeerRequest.Header"/> in a request that wants no object.</summary>
    public const string Question = "question";

    /// <summary>The part of a query that names the asking edge.</summary>
    public const string Asker = "edge";

    private const int MaxAnswerBytes = 64 << 20;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    private readonly HostedDiskNode _replication;
    private readonly HttpMessageInvoker _peers;
    private readonly OriginLinks _origins;
    private readonly HealthProbe _probe = new();
    private long _originBytes;

    public HttpLinks(HostedDiskNode replication, LocalSettings settings)
    {
        var handler = Origin.CreateHandler(new HttpCacheOptions(), _ => Encoding.Latin1);
        // The handler takes a secured stream as it is. Its own TLS could not send a renewed certificate with the intermediate ones.
        if (replication.Settings.Tls?.ToConnectionTls() is { } tls)
            handler.ConnectCallback = (to, stop) => new(ConnectionTls.OpenAsync(tls, to.DnsEndPoint.Host, to.DnsEndPoint.Port, stop));

        (_replication, _peers, _origins) =
            (replication, new HttpMessageInvoker(handler), new OriginLinks(settings, _ => Encoding.Latin1, Meter));
    }

    public long OriginBytes => Volatile.Read(ref _originBytes);

    public Task<EdgeReport?> ReportAsync(EdgeAddress edge, long revision, TimeSpan timeout) => AskAsync<EdgeReport>(edge, $"/report/{revision}", timeout);

    public Task<News?> NewsAsync(EdgeAddress edge, long after, TimeSpan timeout) =>
        AskAsync<News>(edge, $"/news/{after}?{Asker}={_replication.Settings.Node}", timeout);

    public Task<bool> ProbeAsync(EdgeAddress edge, NodeAddress address, TimeSpan timeout) => _probe.IsHealthyAsync(address, timeout);

    public Task<bool> CanConnectAsync(NodeAddress address, TimeSpan timeout) => HealthProbe.CanConnectAsync(address, timeout);

    public Task<PathSummary[]?> LogAsync(EdgeAddress edge, TimeSpan timeout) => AskAsync<PathSummary[]>(edge, "/log", timeout);

    /// <summary>Trials on one machine cut and delay these requests as they do the other messages between nodes.</summary>
    public async Task<HttpResponseMessage> SendAsync(EdgeAddress edge, Func<string, HttpRequestMessage> request, CancellationToken cancellation)
    {
        var delay = _replication.Settings.DelayTo?.Invoke(new(edge.Name)) ?? TimeSpan.Zero;
        await Task.Delay(delay, cancellation);
        if (_replication.Settings.Faults is { IsCut: true })
            throw new HttpRequestException("this node is cut off");
        var message = request($"{(_replication.Settings.Tls is null ? "http" : "https")}://{edge.Peers}");
        (message.Version, message.VersionPolicy) = (HttpVersion.Version11, HttpVersionPolicy.RequestVersionExact);
        var response = await _peers.SendAsync(message, cancellation);
        await Task.Delay(delay, CancellationToken.None);
        return response;
    }

    public Task<HttpResponseMessage> SendToOriginAsync(HttpRequestMessage request, Portion? portion, CancellationToken cancellation) =>
        _origins.SendAsync(request, portion, cancellation);

    public void Dispose()
    {
        _peers.Dispose();
        _origins.Dispose();
        _probe.Dispose();
    }

    private void Meter(SocketsHttpHandler handler, Portion? portion)
    {
        handler.ConnectTimeout = ConnectTimeout;
        handler.ConnectCallback = (to, cancellation) => MeteredStream.ConnectAsync(to, portion, bytes => Interlocked.Add(ref _originBytes, bytes), cancellation);
    }

    private async Task<T?> AskAsync<T>(EdgeAddress edge, string path, TimeSpan timeout) where T : class
    {
        using var limit = new CancellationTokenSource(timeout);
        try
        {
            using var response = await SendAsync(edge, server => new HttpRequestMessage(HttpMethod.Get, server + path) { Headers = { { PeerRequest.Header, Question } } }, limit.Token);
            await response.EnsureSuccessStatusCode().Content.LoadIntoBufferAsync(MaxAnswerBytes, limit.Token);
            return Json.Read<T>(await response.Content.ReadAsByteArrayAsync(limit.Token));
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or JsonException)
        {
            return null;
        }
    }
}
