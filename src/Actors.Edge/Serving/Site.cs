using System.Net.Security;
using Actors.Edge.Control;
using Actors.Edge.Peers;
using Actors.Edge.Settings;
using Actors.HttpCache;
using Actors.HttpCache.Storage;

namespace Actors.Edge.Serving;

/// <summary>One revision of a distribution, as an edge has loaded it.</summary>
internal sealed class Site
{
    public const string KeyScheme = "http://";

    public static readonly PurgeTarget Everything = new(PurgeKind.Prefix, KeyScheme);

    private readonly Trial _before;

    public Site(string id, Edition edition, NetworkSettings network, RequestLog log)
    {
        (Id, Edition, Host, KeyPrefix) = (id, edition, $"{id}.{network.Domain}", KeyPrefixOf(id, edition));
        Settings = Distribution.Read(edition.Json, network);
        Routes = [.. Settings.Behaviors.Select(behavior => new Route(this, behavior, log.Of(id, behavior.Cache.Path)))];
        _before = Trial;
    }

    public string Id { get; }
    public string Host { get; }
    public Edition Edition { get; }
    public Distribution Settings { get; }
    public Route[] Routes { get; }

    /// <summary>The copies for all host names, ports and schemes are variants of one key, so an invalidation covers them all.</summary>
    public string KeyPrefix { get; }

    public SslStreamCertificateContext? Certificate { get; set; }

    /// <summary>The requests since this revision was loaded.</summary>
    public Trial Trial => new(Routes.Sum(route => route.Log.Requests) - _before.Requests, Routes.Sum(route => route.Log.Errors) - _before.Errors);

    public static string KeyPrefixOf(string id, Edition edition) => $"{KeyScheme}{id}.r{edition.ContentSince}";

    /// <param name="target">A path, with or without a query.</param>
    public Route RouteOf(ReadOnlySpan<char> target)
    {
        var path = target.IndexOf('?') is >= 0 and var query ? target[..query] : target;
        foreach (var route in Routes.AsSpan(..^1))
        {
            if (route.Fits(path))
                return route;
        }

        return Routes[^1];
    }
}

/// <summary>The paths of a site that have the same behavior.</summary>
internal sealed record Route(Site Site, Behavior Behavior, PathLog Log) : IHitRoute
{
    /// <summary>The text around the stars of the pattern. Empty for a pattern with a question mark.</summary>
    private readonly string[] _texts = Behavior.Cache.Path.Contains('?', StringComparison.Ordinal) ? [] : Behavior.Cache.Path.Split('*');

    public string KeyPrefix => Site.KeyPrefix;

    public void CountHit() => Log.Answered(isHit: true, isError: false);

    /// <summary>Most patterns have one star. They need no search.</summary>
    public bool Fits(ReadOnlySpan<char> path) => _texts is [var first, var last] ? path.StartsWith(first) && path[first.Length..].EndsWith(last) : Behavior.Cache.Matches(path);
}
