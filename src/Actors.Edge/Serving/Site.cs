using System.Buffers;
using System.Net.Security;
using Actors.Edge.Control;
using Actors.Edge.Peers;
using Actors.Edge.Settings;
using Actors.Edge.Signing;
using Actors.HttpCache;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Serving;

/// <summary>One revision of a distribution, as an edge has loaded it.</summary>
internal sealed class Site
{
    public const string KeyScheme = "http://";

    public static readonly PurgeTarget Everything = new(PurgeKind.Prefix, KeyScheme);

    private readonly Trial _before;

    public Site(string id, Edition edition, NetworkSettings network, RequestLog log)
        : this(Distribution.Read(edition.Json, network), id, log)
    {
        Settings.RequireBuckets(network.Local, NetworkSettings.Path);
        (Edition, Host, KeyPrefix) = (edition, $"{id}.{network.Domain}", KeyPrefixOf(id, edition));
    }

    /// <summary>The distribution of a single edge, which has no id, host name and edition from a control group.</summary>
    public Site(Distribution settings)
        : this(settings, "", new RequestLog())
    {
    }

    private Site(Distribution settings, string id, RequestLog log)
    {
        (Id, Settings, HasPrivatePaths) = (id, settings, settings.Behaviors.Any(behavior => behavior.SignedBy is not null));
        Routes = [.. Settings.Behaviors.Select(behavior => new Route(this, behavior, log.Of(id, behavior.Cache.Path)))];
        _before = Trial;
        string[] sticky = [.. settings.Behaviors.Select(behavior => behavior.StickyCookie?.Name).OfType<string>().Distinct()];
        StickyCookies = sticky.Length > 0 ? sticky : null;
    }

    public string Id { get; }
    public string Host { get; } = "";
    public Edition Edition { get => field ?? throw new InvalidOperationException("A single edge has no editions."); }
    public Distribution Settings { get; }
    public Route[] Routes { get; }
    public bool HasPrivatePaths { get; }

    /// <summary>Their names, or null. A browser sends them for all paths.</summary>
    public string[]? StickyCookies { get; }

    /// <summary>The copies for all host names, ports and schemes are variants of one key, so an invalidation covers them all.</summary>
    /// <remarks>Null in a single edge.</remarks>
    public string? KeyPrefix { get; }

    public SslStreamCertificateContext? Certificate { get; set; }

    /// <summary>The requests since this revision was loaded.</summary>
    public Trial Trial => new(Routes.Sum(route => route.Log.Requests) - _before.Requests, Routes.Sum(route => route.Log.Errors) - _before.Errors);

    public static string KeyPrefixOf(string id, Edition edition) => $"{KeyScheme}{id}.r{edition.ContentSince}";

    public HttpCacheBehavior BehaviorFor(ReadOnlySpan<char> path) =>
        Behavior.IsManifest(path) ? RouteOf(path).Behavior.ManifestCache : RouteOf(path).Behavior.Cache;

    /// <inheritdoc cref="IEdgeRules.RouteOf"/>
    public Route? HitRouteOf(ReadOnlySpan<char> target, bool isHttps) =>
        RouteOf(target) is { Behavior: { SignedBy: null, Redirects: false, Cache.IsCached: true } behavior } route
        && (isHttps || !behavior.IsHttpsOnly) && (behavior.Pages.Index is null || !PathOf(target).EndsWith('/'))
            ? route
            : null;

    /// <param name="target">A path, with or without a query.</param>
    public Route RouteOf(ReadOnlySpan<char> target)
    {
        var path = PathOf(target);
        foreach (var route in Routes.AsSpan(..^1))
        {
            if (route.Fits(path))
                return route;
        }

        return Routes[^1];
    }

    private static ReadOnlySpan<char> PathOf(ReadOnlySpan<char> target) =>
        target.IndexOf('?') is >= 0 and var query ? target[..query] : target;
}

/// <summary>The paths of a site that have the same behavior.</summary>
internal sealed record Route(Site Site, Behavior Behavior, PathLog Log) : IHitRoute
{
    /// <summary>The text around the stars of the pattern. Empty for a pattern with a question mark.</summary>
    private readonly string[] _texts = Behavior.Cache.Path.AsSpan().ContainsAny('?', '\\') ? [] : Behavior.Cache.Path.Split('*');

    public string? KeyPrefix => Site.KeyPrefix;

    public bool Replaces(int status) => status >= 400 && Behavior.Pages.MayReplace(status);

    /// <summary>Changes the headers of a response for a viewer.</summary>
    public void Finish(int status, IHeaderDictionary response)
    {
        InternalHeaders.Remove(response);
        Behavior.ResponseHeaders.Apply(status, response);
    }

    /// <summary>A single edge without private paths leaves the cookies of a signature to its origin.</summary>
    public CookieFilter CookiesFor(string method) => CookieFilter.For(method, Behavior.Cookies, Behavior.Cache.IsCached) with
    {
        OwnPrefix = KeyPrefix is not null || Site.HasPrivatePaths ? Signature.CookiePrefix : null,
        Hidden = Site.StickyCookies,
    };

    public void WriteHeaders(int status, ReadOnlySpan<byte> lines, IBufferWriter<byte> output) =>
        Behavior.ResponseHeaders.Apply(status, lines, output);

    public void CountHit() => Log.Answered(isHit: true, isError: false);

    /// <summary>Most patterns have one star. They need no search.</summary>
    public bool Fits(ReadOnlySpan<char> path) => _texts is [var first, var last] ? path.StartsWith(first) && path[first.Length..].EndsWith(last) : Behavior.Cache.Matches(path);
}
