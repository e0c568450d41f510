using Actors.Edge.Settings;
using Actors.HttpCache;
using Actors.HttpCache.Telemetry;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Edge.Serving;

/// <summary>The way of a viewer's request, in a single edge and in an edge of a network.</summary>
/// <param name="services">Has the services of the HTTP cache.</param>
internal sealed class SiteServer(IEdge edge, LocalSettings settings, IServiceProvider services)
{
    public const string HealthPath = "/.well-known/actors/health";

    private readonly CachingHandler _cache = services.GetRequiredService<CachingHandler>();
    private readonly Recorder _recorder = services.GetRequiredService<Recorder>();
    private readonly HttpCacheStatistics _statistics = services.GetRequiredService<HttpCacheStatistics>();
    private readonly TimeProvider _time = services.GetRequiredService<HttpCacheOptions>().TimeProvider;
    private int _load;

    /// <summary>The requests that are being answered.</summary>
    public int Load => _load;

    /// <summary>Adds the access log to a way of answering viewers.</summary>
    public RequestDelegate Logged(RequestDelegate serve) => services.GetRequiredService<AccessLog>().Around(serve);

    /// <param name="otherHosts">Answers for a host that no distribution has. Null for 421.</param>
    public Task ServeAsync(HttpContext context, RequestDelegate? otherHosts = null)
    {
        var request = context.Request;
        var overrides = MethodOverride.Of(request);     // unwrapping removes these headers
        var isByProxy = settings.TrustedProxies.Unwrap(request);
        if (request.Path.Value == HealthPath)
            return (edge.IsReady ? new OwnAnswer(200, "ok") : new OwnAnswer(503, "This edge has no settings yet.")).WriteAsync(context);
        if (request.Headers.TryGetValue("CDN-Loop", out var marks) && HeaderList.Split(marks).Contains(edge.LoopMark))
        {
            ViewerSpan.RemoveUrl(context);
            return new OwnAnswer(508, "The origin of this distribution leads back to the edges.").WriteAsync(context);
        }

        if ((request.Path.HasValue || request.PathBase.HasValue) && edge.Arrive(request, isByProxy) is { } arrival)
            return ServeAsync(context, new ViewerGate(edge, request, arrival, overrides, _time));
        return otherHosts?.Invoke(context)
            ?? new OwnAnswer(421, "No distribution has the host name that the request asks for.").WriteAsync(context);
    }

    public async Task AnswerAsync(HttpContext context, Visit visit)
    {
        if (visit.Route.Behavior.IsSticky)
            SetStickyCookie(context.Response, visit);
        if (visit.Bypasses)
            ReportBypass(context.Response);
        Interlocked.Increment(ref _load);
        try
        {
            await (visit.Route.Behavior.Cache.IsCached && !visit.Bypasses ? _cache.InvokeAsync(context, visit) : visit.PassAsync(context));
        }
        finally
        {
            Interlocked.Decrement(ref _load);
        }
    }

    private static void ReportBypass(HttpResponse response) => response.OnStarting(() =>
    {
        response.Headers.Append("Cache-Status", new CacheStatus("bypass").ToString());
        return Task.CompletedTask;
    });

    /// <summary>A file with a lifetime sets no cookie. It may arrive after a session has begun, and other caches may keep it.</summary>
    private void SetStickyCookie(HttpResponse response, Visit visit) => response.OnStarting(() =>
    {
        var now = _time.GetUtcNow();
        if (visit.NewStickyOrigin is { } position && !Freshness.Of(response.StatusCode, response.Headers, now, now).OriginAllowsReuse)
            visit.Route.Behavior.StickyCookie!.Set(response, position, visit.Viewer.Scheme == Uri.UriSchemeHttps);
        return Task.CompletedTask;
    });

    /// <summary>This edge or another one has answered without a request of its own to the origin.</summary>
    private static bool IsHit(HttpResponse response) => response.Headers["Cache-Status"].ToString() is var status
        && (status.Contains("actors; hit", StringComparison.Ordinal) || status.Contains("; collapsed", StringComparison.Ordinal));

    private async Task ServeAsync(HttpContext context, ViewerGate gate)
    {
        ViewerSpan.RemoveUrl(context);
        // The first callback runs last, after the cache has added its status.
        var response = context.Response;
        response.OnStarting(() =>
        {
            gate.Route.Finish(response.StatusCode, response.Headers);
            return Task.CompletedTask;
        });
        var (refusal, route) = (gate.Admit(), gate.Route);
        if (refusal is { Status: >= 400 })
            _statistics.Refused(refusal.Status);
        await (refusal?.WriteAsync(context) ?? _recorder.OfClients(_ => PageAnswers.SendAsync(context, gate, SendAsync), route)(context));
        route.Log.Answered(IsHit(response), isError: response.StatusCode >= 500);

        Task SendAsync() => AnswerAsync(context, gate.Visit());
    }
}
