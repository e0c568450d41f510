using System.Diagnostics.Metrics;
using System.Net.Security;
using System.Security.Authentication;
using Actors.Edge.Certificates;
using Actors.Edge.Control;
using Actors.Edge.Fetching;
using Actors.Edge.Serving;
using Actors.Edge.Settings;
using Actors.Hosting;
using Actors.HttpCache;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Telemetry;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Hosting;

/// <summary>The server of an edge, with listeners for viewers and a listener for the other nodes. The node's HTTP API is another server.</summary>
internal sealed class EdgeListeners : IHostLifetime
{
    private static readonly object FromPeer = new();

    private readonly NetworkNode _node;
    private readonly HostedDiskNode _replication;

    /// <exception cref="ConfigurationException">An address is in use.</exception>
    public EdgeListeners(NetworkNode node, HostedDiskNode replication, ILoggerFactory loggers)
    {
        (_node, _replication) = (node, replication);
        var (settings, folder) = (node.Settings, Path.Combine(replication.Settings.DataDirectory, "edge"));
        var cache = settings.Local.CreateCache();
        cache.DiskPath = settings.DiskBytes > 0 ? Path.Combine(folder, "cache") : null;
        cache.DiskBytes = Math.Max(settings.DiskBytes, HttpCacheOptions.MinDiskBytes);
        cache.OriginTimeout = TimeSpan.FromMinutes(2);        // for all attempts together; each behavior has a time for one attempt
        cache.TimeProvider = node.Time;
        if (cache.DiskPath is null && Directory.Exists(Path.Combine(folder, "cache")))
            Directory.Delete(Path.Combine(folder, "cache"), recursive: true);       // these copies would miss the invalidations until the disk is used again
        var builder = CacheServer.CreateBuilder(cache, Listen);
        builder.Services.AddSingleton(loggers).AddSingleton<IHostLifetime>(this);
        Server = builder.Build();
        var store = Server.Services.GetRequiredService<ResponseStore>();
        var disk = new EdgeFolder(folder, settings.Certificates, node.Log) { MakeRoom = store.GiveWay };
        Edge = new EdgeNode(node, disk, Server.Services, Random.Shared);
        CertificateMetrics.Observe(
            Server.Services.GetRequiredService<IMeterFactory>(), TimeProvider.System,
            () => Edge.Follower.Sites.Ordered, () => Edge.Follower.Sites.CertificateFiles());
        Edge.Traffic.Observe(Server.Services.GetRequiredService<IMeterFactory>());
        var viewers = Server.Services.GetRequiredService<AccessLog>().Around(Edge.ServeViewerAsync);
        Server.Use(next => context =>
        {
            ViewerSpan.RemoveUrl(context);
            ViewerSpan.RemoveClient(context);
            return next(context);
        });
        Server.Run(context => context.Features.Get<IConnectionItemsFeature>()!.Items.ContainsKey(FromPeer) ? ServePeerAsync(context)
            : HealthProbe.IsProbe(context.Request) ? Edge.ServeViewerAsync(context)
            : viewers(context));
    }

    public WebApplication Server { get; }

    public EdgeNode Edge { get; }

    public ViewerConnections Viewers { get; } = new();

    // The node's own host handles signals.
    Task IHostLifetime.WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostLifetime.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private void Listen(KestrelServerOptions server)
    {
        var self = _node.Settings.Self!;
        _node.Settings.Local.Limit(server.Limits);
        At("viewers", self.Viewers, listen => listen.UseHttpCacheHits());
        if (self.Tls is { } secured)
            At("tls", secured, listen => listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = hello => new(ForViewer(hello.ClientHelloInfo.ServerName)) }).UseHttpCacheHits());
        At("peers", self.Peers, listen =>
        {
            if (_replication.Settings.Tls is { } identity)
                listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = hello => new(ForPeer(identity, hello.Connection)) });
            listen.Use((ConnectionContext connection, ConnectionDelegate next) =>
            {
                connection.Items[FromPeer] = null;
                return next(connection);
            });
        });

        void At(string key, NodeAddress address, Action<ListenOptions> configure)
        {
            var (setting, hosts) = key == "peers" ? ("peers-listen", self.Hosts.PeersListen) : ("listen", self.Hosts.Listen);
            foreach (var own in EdgeHosts.At(hosts, address))
            {
                var place = hosts.Count == 0 ? "there" : $"at {own} (from {setting})";
                if (!own.CanListen(out var error))
                    throw new ConfigurationException($"{self.Setting}.{key} = {address}: cannot listen {place}: {error}");
                server.Listen(own.EndPoint, listen =>
                {
                    if (key != "peers")
                    {
                        listen.Use(Viewers.TrackAsync);
                        listen.UseProxyProtocol(_node.Settings.Local);
                    }

                    configure(listen);
                });
            }
        }
    }

    private SslServerAuthenticationOptions ForViewer(string host) => new()
    {
        ServerCertificateContext = Edge.Follower.Sites.CertificateAt(host.ToLowerInvariant(), TimeProvider.System.GetUtcNow())
            ?? throw new AuthenticationException("no distribution has a certificate for this host name"),
    };

    private static SslServerAuthenticationOptions ForPeer(NodeIdentity identity, ConnectionContext connection)
    {
        var closed = connection.ConnectionClosed;
        var peer = new PeerConnection(() => closed.IsCancellationRequested, connection.Abort);
        return identity.ToConnectionTls().ServerOptions("an edge", peer);
    }

    /// <summary>A web page can send neither the header nor this host to a listener on loopback. An edge sends the header to no origin.</summary>
    private async Task ServePeerAsync(HttpContext context)
    {
        var (request, header) = (context.Request, context.Request.Headers[PeerRequest.Header]);
        if (_replication.Settings.Faults is { IsCut: true })
            context.Abort();
        else if (header.Count == 0 || request.Host.Host != _node.Settings.Self!.Peers.Host)
            await new OwnAnswer(403, "This port is for the nodes of the delivery network.").WriteAsync(context);
        else if (header != HttpLinks.Question)
            await Edge.ServePeerAsync(context);
        else if (await AnswerAsync(request) is { } json)
            await Results.Bytes(json, "application/json").ExecuteAsync(context);
        else
            await new OwnAnswer(404, "This edge does not know the question.").WriteAsync(context);
    }

    private async Task<byte[]?> AnswerAsync(HttpRequest question) => question.Path.ToString().Split('/') switch
    {
        [_, "report", var text] when long.TryParse(text, out var revision) => Json.Write(await Edge.ReportAsync(revision)),
        [_, "news", var text] when long.TryParse(text, out var after) =>
            await Edge.Follower.NewsForAsync(after, question.Query[HttpLinks.Asker]) is { } news ? Json.Write(news) : null,
        [_, "log"] => Json.Write(Edge.Follower.Sites.Log.Summaries),
        _ => null,
    };
}
