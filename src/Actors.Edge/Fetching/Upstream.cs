using System.Collections.Concurrent;
using Actors.Edge.Following;
using Actors.Edge.Serving;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Fetching;

/// <summary>The way of a miss in a network. A fetch goes to other edges first, and each other request goes straight to an origin.</summary>
internal sealed class Upstream
{
    /// <summary>An edge keeps one in so many objects from their owner.</summary>
    /// <remarks>So a region stores a rare object once, and a hot one everywhere.</remarks>
    private const int KeepOneIn = 10;
    private const int MaxChanged = 10_000;

    private readonly NetworkNode _node;
    private readonly Follower _follower;
    private readonly Forwarder _forwarder;
    private readonly Random _random;
    private readonly Neighbours _neighbours;
    private readonly Owners _owners;
    private readonly ConcurrentDictionary<string, Portion> _portions = [];
    private readonly ConcurrentDictionary<CacheKey, bool> _changed = [];      // by a viewer of this edge, since their last fetch

    public Upstream(NetworkNode node, Follower follower, Forwarder forwarder, Random random)
    {
        (_node, _follower, _forwarder, _random) = (node, follower, forwarder, random);
        Origins = new Origins(SendToOriginAsync, node.Settings.Local, node.Settings.LoopMark, node.Time, random, node.Log);
        (_neighbours, _owners) = (new Neighbours(node, follower, random), new Owners(node, Origins));
    }

    public Origins Origins { get; }

    public Task RenewPortionsAsync() => Task.WhenAll(_follower.Sites.Budgeted.Select(origin => PortionOf(origin).RenewAsync()));

    /// <param name="role">The role in which this edge was asked.</param>
    public Visit Visit(HttpRequest request, Arrival arrival, Route route, string target, Role role)
    {
        request.Headers[VaryKey.Site] = arrival.Viewer.Site;
        return new NetworkVisit(this, arrival, route, target, role) { IsForRange = request.Headers.Range.Count > 0 };
    }

    private Task<HttpResponseMessage> SendToOriginAsync(HttpRequestMessage request, string origin, CancellationToken cancellation) =>
        _node.Links.SendToOriginAsync(request, _follower.Budgeted.Contains(origin) ? PortionOf(origin) : null, cancellation);

    private Portion PortionOf(string origin) => _portions.GetOrAdd(origin, static (origin, node) => new Portion(origin, node), _node);

    private async Task<HttpResponseMessage> SendAsync(OutgoingRequest request, NetworkVisit visit, CancellationToken cancellation)
    {
        // An edge of an earlier version would leave its connection to the origin logged in.
        if (request.Fetch is { } fetch && !ConnectionLoginHandler.IsLogin(request.Headers.Authorization))
        {
            if (_changed.TryRemove(visit.Key, out _))
                request.Headers.CacheControl = "no-cache";        // the owner and the shield then ask the origin
            if ((_follower.HasLease || !visit.Route.Site.Settings.Asks)
                && await _neighbours.FetchAsync(request, visit, visit.Hops, cancellation) is var (copy, hop))
            {
                fetch.IsKeptElsewhere = hop.Role is Role.Owner && !visit.IsForRange && _random.Next(KeepOneIn) > 0;
                fetch.EndsWith(hop.Edge.Lost);
                visit.NewStickyOrigin = visit.Route.Behavior.StickyCookie?.TakeFrom(copy);
                return copy;
            }
        }

        var response = await Origins.SendAsync(request, visit, cancellation);
        OriginAnswer.PrepareForEdges(response, visit.Route.Behavior);
        if (request.Fetch is not null && OriginAnswer.VersionOf(response) is { } version)
            visit.Route.Log.Fetched(visit.Target, version, () => ObeysMinTime(request.Headers, response), _node.Time.GetElapsedTime(0));
        if (!Invalidation.IsSafe(request.Method.Method) && visit.Route.Behavior.Cache.IsCached)
        {
            if (_changed.Count >= MaxChanged)
                _changed.Clear();
            _changed[visit.Key] = true;
        }

        return response;
    }

    private bool ObeysMinTime(IHeaderDictionary request, HttpResponseMessage response)
    {
        const int Ok = StatusCodes.Status200OK;
        IHeaderDictionary headers;
        try
        {
            headers = ReceivedHeaders.Of(response);
        }
        catch (HttpRequestException)
        {
            return false;       // the fetch refuses such a response too, and frees its connection
        }

        var now = _node.Time.GetUtcNow();
        var freshness = Freshness.Of(Ok, headers, now, now);
        var isAlwaysAsked = freshness.AlwaysValidate || CacheControl.OfRequest(request).NoCache;
        return !isAlwaysAsked && Storability.Allows(request, Ok, headers, freshness)
            && _node.Settings.Local.Harmless.AreAllOutsideKey(request, headers);
    }

    private sealed class NetworkVisit(Upstream upstream, Arrival arrival, Route route, string target, Role role)
        : Visit(upstream._forwarder, upstream.Origins, route, target, arrival.Viewer)
    {
        /// <summary>The viewer wants a part, and will probably want more parts.</summary>
        public bool IsForRange { get; init; }

        /// <summary>The edges to ask, each only if those before it fail. The origin comes last.</summary>
        public IReadOnlyList<Hop> Hops => field ??= upstream._owners.HopsFor(Route, Target, role);

        public override long TrustedFrom => (Route.Site.Settings.Asks ? arrival.TrustedFrom : null) ?? long.MinValue;

        /// <summary>This edge's role for the object: the role before that of the first edge that it asks.</summary>
        public override int Tier => (int)(Hops is [var first, ..] ? first.Role - 1 : Role.Shield);

        public override Task<HttpResponseMessage> SendAsync(OutgoingRequest request, CancellationToken cancellation) =>
            upstream.SendAsync(request, this, cancellation);
    }
}
