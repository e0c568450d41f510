using System.Diagnostics;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.HttpCache.Telemetry;

/// <summary>Watches a cache from both sides: the answers to its clients, and those of its origins.</summary>
internal sealed class Recorder(HttpCacheStatistics statistics, HttpCacheOptions options)
{
    /// <summary>Lets a fetch, which may outlive the request that started it, belong to the same trace.</summary>
    private static readonly object Parent = new();

    /// <summary>Counts the answers to clients.</summary>
    /// <param name="route">Counts the bytes too.</param>
    public RequestDelegate OfClients(RequestDelegate cache, IHitRoute? route = null) => async context =>
    {
        Count(context, bytes =>
        {
            statistics.Sent(bytes);
            route?.CountSent(bytes);
        });
        var activity = Activity.Current;
        if (activity is not null)
            context.Items[Parent] = activity.Context;
        await cache(context);
        var result = ResultOf(context.Response.Headers["Cache-Status"].ToString());
        statistics.Answered(result);
        activity?.SetTag("http_cache.result", result.ToString().ToLowerInvariant());
        options.Events.OnAnswered?.Invoke(context, result);
    };

    /// <summary>Times the responses of an origin.</summary>
    public RequestDelegate OfOrigin(RequestDelegate origin) => async context =>
    {
        Count(context, statistics.Received);
        var trace = context.Items.TryGetValue(Parent, out var parent) ? (ActivityContext)parent! : default;
        using var call = Begin(context.Request.Method, CacheKey.Of(context.Request).Url, trace);
        context.Response.OnStarting(() =>
        {
            call.Answered(context.Response.StatusCode);
            return Task.CompletedTask;
        });
        try
        {
            await origin(context);
        }
        catch (Exception e)
        {
            call.Failed(e);
            throw;
        }
    };

    public OriginCall Begin(string method, string url, ActivityContext trace) => new(method, url, trace, statistics, options.Events);

    public static void Count(HttpContext context, Action<long> count) =>
        context.Features.Set<IHttpResponseBodyFeature>(new CountedBody(context.Features.GetRequiredFeature<IHttpResponseBodyFeature>(), count));

    /// <summary>The last cache that reports is this one.</summary>
    public static HttpCacheResult ResultOf(string status)
    {
        var own = status.AsSpan(Math.Max(status.LastIndexOf("actors; ", StringComparison.Ordinal), 0)); // a key has no spaces
        return own.Contains("; hit", StringComparison.Ordinal) ? HttpCacheResult.Hit
            : own.Contains("; collapsed", StringComparison.Ordinal) ? HttpCacheResult.Collapsed
            : own.Contains("; fwd=stale", StringComparison.Ordinal) ? HttpCacheResult.Stale
            : own.Contains("-miss; ", StringComparison.Ordinal) ? HttpCacheResult.Miss
            : HttpCacheResult.Bypass;
    }
}
