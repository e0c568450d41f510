using System.Diagnostics.Metrics;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using Actors.HttpCache.Fetching;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Hits;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Telemetry;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Actors.HttpCache;

/// <summary>Adds the HTTP cache to an ASP.NET Core application.</summary>
public static class HttpCacheExtensions
{
    /// <summary>Registers one cache for the application.</summary>
    public static IServiceCollection AddHttpCache(this IServiceCollection services, Action<HttpCacheOptions>? configure = null)
    {
        var options = new HttpCacheOptions();
        configure?.Invoke(options);
        return services.AddHttpCache(options);
    }

    /// <summary>Registers one cache with settings that were made before.</summary>
    public static IServiceCollection AddHttpCache(this IServiceCollection services, HttpCacheOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Check();
        services.AddHttpForwarder();

        // An origin may send names in the letters of its country. Kestrel would refuse to pass them on.
        services.Configure<KestrelServerOptions>(server => server.ResponseHeaderEncodingSelector = _ => Encoding.Latin1);
        return services
            .AddSingleton(options)
            .AddSingleton<ResponseStore>()
            .AddSingleton<Fetches>()
            .AddSingleton<Parts>()
            .AddSingleton<Forwarder>()
            .AddSingleton<CachingHandler>()
            .AddSingleton<Recorder>()
            .AddSingleton<AccessLog>()
            .AddSingleton<HitWriter>()
            .AddMetrics()
            .AddSingleton(provider => new HttpCacheStatistics(provider.GetRequiredService<ResponseStore>(), options, provider.GetRequiredService<IMeterFactory>()))
            .AddSingleton(provider => new HttpCachePurge(provider.GetRequiredService<Fetches>(), provider.GetRequiredService<ResponseStore>(), options));
    }

    /// <summary>Caches the responses of everything that comes after this call, as far as their headers allow it.</summary>
    public static IApplicationBuilder UseHttpCache(this IApplicationBuilder app)
    {
        var services = app.ApplicationServices;
        return app.Use(next =>
        {
            var (measured, contexts) = (RecorderOf(services).OfOrigin(next), services.GetRequiredService<IHttpContextFactory>());
            return CacheFor(services, next, (request, cookies) => new EndpointFetcher(CacheKey.Of(request), context =>
            {
                cookies.Watch(context.Response);
                return measured(context);
            }, contexts));
        });
    }

    /// <inheritdoc cref="AllowSharedCacheAttribute"/>
    public static TBuilder AllowSharedCache<TBuilder>(this TBuilder endpoint) where TBuilder : IEndpointConventionBuilder =>
        endpoint.WithMetadata(new AllowSharedCacheAttribute());

    /// <summary>Sends requests below a path to another server and caches its responses. The path is sent on unchanged.</summary>
    /// <param name="prefix">Such as <c>/</c> or <c>/images</c>.</param>
    /// <param name="origin">The other server, such as <c>http://127.0.0.1:9000</c>.</param>
    public static IEndpointConventionBuilder MapCachedOrigin(this IEndpointRouteBuilder endpoints, string prefix, string origin)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        if (!Uri.TryCreate(origin, UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https") || address.Query.Length > 0)
            throw new ArgumentException($"The origin '{origin}' is no URL of a server; http://127.0.0.1:9000 would be one.", nameof(origin));
        var services = endpoints.ServiceProvider;
        var options = services.GetRequiredService<HttpCacheOptions>();
        var kestrel = services.GetRequiredService<IOptions<KestrelServerOptions>>().Value;
        var server = new Origin(
            services.GetRequiredService<Forwarder>(),
            address,
            options.OriginHost,
            Origin.CreateClient(options, () => Origin.CreateHandler(options, name => kestrel.RequestHeaderEncodingSelector(name))),
            services.GetRequiredService<ILoggerFactory>().CreateLogger("Actors.HttpCache"));
        var cache = CacheFor(services, context => server.FetcherFor(context.Request, default).PassAsync(context), server.FetcherFor);
        return endpoints.Map(prefix.TrimEnd('/') + "/{**path}", context =>
        {
            ViewerSpan.RemoveUrl(context);
            return server.HasSent(context.Request) ? Origin.RefuseLoopAsync(context) : cache(context);
        });
    }

    /// <summary>Answers hits of HTTP/1.1 on this port before the server makes a request of them, which is several times as fast.</summary>
    /// <remarks>
    /// These requests reach no middleware, so it is for a port that does nothing but caching. Conditions, ranges, HTTP/2 and all that is not in memory
    /// take the usual way. Call <c>UseHttps</c> before.
    /// </remarks>
    public static ListenOptions UseHttpCacheHits(this ListenOptions listen)
    {
        ArgumentNullException.ThrowIfNull(listen);
        var hits = listen.ApplicationServices.GetRequiredService<HitWriter>();
        var log = listen.ApplicationServices.GetRequiredService<AccessLog>();
        var patience = listen.KestrelServerOptions.Limits.KeepAliveTimeout / 2;
        var proxies = listen.ApplicationServices.GetRequiredService<HttpCacheOptions>().TrustedProxies;
        if (hits.IsAllowed)
        {
            listen.Use((connection, next) =>
            {
                if (proxies.Believes((connection.RemoteEndPoint as IPEndPoint)?.Address))
                    return next(connection);
                var scheme = connection.Features.Get<ITlsConnectionFeature>() is null ? "http://" : "https://";
                connection.Transport = new Duplex(new HitReader(connection, hits, log, scheme, patience), connection.Transport.Output);
                return next(connection);
            });
        }

        return listen;
    }

    private static Recorder RecorderOf(IServiceProvider services) => services.GetService<Recorder>() ?? throw new InvalidOperationException(
        "The HTTP cache is not registered. Call builder.Services.AddHttpCache() before builder.Build().");

    private static RequestDelegate CacheFor(
        IServiceProvider services, RequestDelegate origin, Func<HttpRequest, CookieFilter, IFetcher> fetcherFor)
    {
        var (cache, options) = (services.GetRequiredService<CachingHandler>(), services.GetRequiredService<HttpCacheOptions>());
        var answer = RecorderOf(services).OfClients(context =>
        {
            var behavior = options.Behaviors.Count == 0 ? null : options.BehaviorFor(CacheKey.Of(context.Request));
            var cookies = new CookieFilter(behavior is { ForwardsCookies: false } ? NameFilter.None : null, DropsAnalytics: false);
            cookies.Apply(context.Request);
            behavior?.Apply(context.Request);
            var fetcher = fetcherFor(context.Request, cookies);
            return behavior is { IsCached: false } ? fetcher.PassAsync(context) : cache.InvokeAsync(context, fetcher);
        });

        // A fetch of this cache comes by again where an application caches its endpoints and an endpoint is itself a cached origin.
        return context => context.Features.Get<FetchResponse>() is null ? answer(context) : origin(context);
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
