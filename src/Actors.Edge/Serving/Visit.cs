using Actors.Edge.Fetching;
using Actors.Edge.Settings;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.Edge.Serving;

/// <summary>An admitted request for one object. It gives the cache its key, and asks the origins after a miss.</summary>
internal class Visit(Forwarder forwarder, Origins origins, Route route, string target, Viewer viewer)
    : ServerFetcher(forwarder, KeyOf(route, target, viewer))
{
    public Route Route { get; } = route;
    public Viewer Viewer { get; } = viewer;

    /// <summary>The path and query, as they are in the key.</summary>
    public string Target { get; } = target;

    /// <summary>Changes the path for the origin. The key keeps the viewer's path.</summary>
    public UrlRule? Rewrite => Route.Site.Settings.Rewrites is { IsEmpty: false } rules ? rules.Find(Viewer.Name, Key.Path) : null;

    public string OriginPath => Rewrite?.Apply(Key.Path) ?? Key.Path.ToString();

    public string OriginTarget => Rewrite is { } rule ? rule.Apply(Key.Path) + Target[Key.Path.Length..] : Target;

    /// <summary>The request neither gets a copy nor leaves one, although its behavior has a cache.</summary>
    public bool Bypasses { get; set; }

    public MethodOverride[] MethodOverrides { get; set; } = [];

    /// <summary>The value for the viewer's <see cref="StickyCookie"/>. Null while it needs no new one.</summary>
    public int? NewStickyOrigin { get; set; }

    public override string Server => Route.Behavior.Origins[0];

    public override Task<HttpResponseMessage> SendAsync(OutgoingRequest request, CancellationToken cancellation) =>
        origins.SendAsync(request, this, cancellation);

    public override string Explain(Exception? error, IHttpResponseFeature answer)
    {
        answer.Headers[PeerRequest.Failure] = PeerRequest.FailureOf("destination_unavailable");
        answer.Headers.CacheControl = "no-store";
        switch (error?.GetBaseException())
        {
            case OriginTimeoutException late:
                (answer.StatusCode, answer.Headers[PeerRequest.Failure]) =
                    (StatusCodes.Status504GatewayTimeout, OriginTimeoutException.Mark);
                return late.Message;
            case BudgetSpentException spent:
                answer.StatusCode = StatusCodes.Status503ServiceUnavailable;
                answer.Headers.RetryAfter = $"{Math.Ceiling(spent.RetryAfter.TotalSeconds)}";
                return spent.Message;
            case var _ when TrustedFrom != long.MinValue:
                answer.StatusCode = StatusCodes.Status504GatewayTimeout;
                return "This edge is cut off, and the origin does not answer.";
            default:
                return base.Explain(error, answer);
        }
    }

    public override void ReportPersonal(string header) => Route.Log.PersonalHeader = header;

    public override void Report(string method, Exception? error) => origins.Warn(
        $"{method} {Viewer.Site}{Key.Path}",
        error is null ? "no answer in time" : Blame.Describe(error, isWrite: !Invalidation.IsSafe(method)));

    public static CacheKey KeyOf(Route route, string target, Viewer viewer) =>
        new(route.KeyPrefix is { } prefix ? string.Concat(prefix, target, CacheKey.HostMark, viewer.Host) : viewer.Site + target);
}
