using Actors.Edge.Control;
using Actors.Edge.Fetching;
using Actors.Edge.Hosting;
using Actors.Edge.Settings;
using Actors.HttpCache;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Actors.Edge.Serving;

/// <summary>An edge with one distribution, without a control group and without other edges. Its keys are the viewers' URLs.</summary>
internal sealed class SingleEdge : IEdge, IEdgeRules, IDisposable
{
    private readonly SingleEdgeSettings _settings;
    private readonly Site _site;
    private readonly Forwarder _forwarder;
    private readonly OriginLinks _links;
    private readonly Origins _origins;

    /// <param name="services">Has the services of the HTTP cache.</param>
    public SingleEdge(SingleEdgeSettings settings, IServiceProvider services, ILoggerFactory loggers)
    {
        (_settings, _site, _forwarder) = (settings, new Site(settings.Distribution), services.GetRequiredService<Forwarder>());
        var kestrel = services.GetRequiredService<IOptions<KestrelServerOptions>>().Value;
        _links = new OriginLinks(settings.Local, name => kestrel.RequestHeaderEncodingSelector(name));
        _origins = new Origins(
            (request, _, cancellation) => _links.SendAsync(request, null, cancellation),
            settings.Local, LoopMark, settings.Cache.TimeProvider, Random.Shared, loggers.CreateLogger("Actors.Edge"));
        Server = new SiteServer(this, settings.Local, services);
        settings.Cache.Edge = this;
    }

    public SiteServer Server { get; }
    public string LoopMark { get; } = $"actors-{Guid.NewGuid():N}";
    public bool IsReady => true;
    public int? TlsPort => _settings.TlsPort;
    public IEnumerable<int> PlainPorts => _settings.PlainPort is { } port ? [port] : [];

    /// <summary><c>shop.test.</c> is the same host as <c>shop.test</c>, also for the key and for purges.</summary>
    public Arrival? Arrive(HttpRequest request, bool isByProxy)
    {
        var host = request.Host;
        if (host.Host is [_, .., '.'] name)
            host = new HostString(host.Value!.Remove(name.Length - 1, 1));
        return SingleEdgeSettings.Serves(_site.Settings, host.Host)
            ? new Arrival(_site, Viewer.Of(request, host), (id, group) => _settings.Keys.GetValueOrDefault((id, group)))
            : null;
    }

    public Visit Visit(HttpRequest request, Arrival arrival, Route route, string target) =>
        new(_forwarder, _origins, route, target, arrival.Viewer);

    public HttpCacheBehavior BehaviorFor(CacheKey key) => _site.BehaviorFor(key.Path);

    public string? IndexOf(CacheKey key) => key.Path.EndsWith('/') && _site.RouteOf(key.Path).Behavior.Pages.Index is { } index
        ? key.Url.Insert(key.Url.Split('?')[0].Length, index)
        : null;

    public IEnumerable<PurgeTarget> SourcesOf(PurgeTarget target)
    {
        if (target.Kind is not (PurgeKind.Url or PurgeKind.Prefix) || target.Text.Split('/', 4) is not [var scheme, _, var host, var rest])
            return [];
        return _site.Settings.Rewrites.SourcesOf(target.Kind is PurgeKind.Prefix ? $"/{rest}*" : $"/{rest}")
            .SelectMany(source => InvalidationTarget.Purges($"{scheme}//{host}", source));
    }

    public IHitRoute? RouteOf(ReadOnlySpan<char> host, ReadOnlySpan<char> target, bool isHttps) => _site.HitRouteOf(host, target, isHttps);

    public void Dispose() => _links.Dispose();
}
