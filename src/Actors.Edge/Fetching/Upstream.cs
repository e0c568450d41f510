using System.Collections.Concurrent;
using Actors.Edge.Following;
using Actors.Edge.Serving;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Fetching;

/// <summary>The way of a miss in a network. A fetch goes to other edges first, and each other request goes to an origin.</summary>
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
    private readonly Detours _detours;
    private readonly Owners _owners;
    private readonly SecondCopies _copies;
    private readonly ConcurrentDictionary<string, Portion> _portions = [];
    private readonly ConcurrentDictionary<CacheKey, bool> _changed = [];      // by a viewer of this edge, since their last fetch

    public Upstream(NetworkNode node, Follower follower, Forwarder forwarder, Random random)
    {
        (_node, _follower, _forwarder, _random) = (node, follower, forwarder, random);
        Origins = new Origins(SendToOriginAsync, node.Settings.Local, node.Settings.LoopMark, node.Time, random, node.Log)
        {
            PathChecks = new PathChecks(node),
        };
        _neighbours = new Neighbours(node, follower, random);
        _detours = new Detours(node, follower, Origins, _neighbours);
        _owners = new Owners(node, _detours);
        _copies = new SecondCopies(node, _owners, _neighbours);
    }

    public Origins Origins { get; }

    public Task RenewPortionsAsync() => Task.WhenAll(_follower.Sites.Budgeted.Select(origin => PortionOf(origin).RenewAsync()));

    public Task RepeatNoticesAsync() => _copies.RepeatNoticesAsync();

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
        // A login belongs to one connection to the origin, so no other edge gets it.
        var copy = ConnectionLoginHandler.IsLogin(request.Headers.Authorization) ? null
            : request.Fetch is null ? await PartFromEdgesAsync(request, visit, cancellation)
            : await FromEdgesAsync(request, visit, cancellation);
        if (copy is not null)
            return copy;
        var response = await (visit.Role switch
        {
            Role.Deputy => throw new HttpRequestException("the owner has no copy"),
            Role.Relay => Origins.SendAsync(request, visit, cancellation),
            _ => _detours.SendAsync(request, visit, cancellation),
        });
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

    /// <returns>Null if this edge must ask the origin.</returns>
    private async Task<HttpResponseMessage?> FromEdgesAsync(OutgoingRequest request, NetworkVisit visit, CancellationToken cancellation)
    {
        if (visit.Role is not Role.Deputy && _changed.TryRemove(visit.Key, out _))
            request.Headers.CacheControl = "no-cache";        // the owner and the shield then ask the origin
        if (!TrustsEdges(visit))
        {
            _copies.PassBy(visit);
            return null;
        }

        if (visit.Role is Role.Deputy)
            return await _copies.FromAsync(visit.Hops is [var owner, ..] ? owner.Edge : null, request, visit, cancellation);
        if (await _copies.FromDeputyAsync(request, visit, cancellation) is { } second)
            return second;
        if (await _neighbours.FetchAsync(request, visit, visit.Hops, cancellation) is not var (copy, hop))
            return null;
        var isDeputy = visit.Route.Behavior.HasSecondCopy && visit.Hops.Count(each => each.Role is Role.Owner) == 1;
        request.Fetch!.IsKeptElsewhere = hop.Role is Role.Owner && !visit.IsForRange && !isDeputy && _random.Next(KeepOneIn) > 0;
        return Neighbours.Adopt(copy, request, visit, hop.Edge);
    }

    /// <summary>The copy of an owner can answer a <c>HEAD</c> or a range that causes no fetch. Null for any other request.</summary>
    private async Task<HttpResponseMessage?> PartFromEdgesAsync(OutgoingRequest request, NetworkVisit visit, CancellationToken cancellation)
    {
        var isPart = request.Method == HttpMethod.Head || (request.Method == HttpMethod.Get && visit.IsForRange);
        if (!isPart || visit is not { Role: Role.Edge, Bypasses: false, Route.Behavior.Cache.IsCached: true })
            return null;
        var headers = request.Headers;
        var isForOrigin = request.Content is not null || _changed.ContainsKey(visit.Key)
            || headers.CacheControl.Count + headers.IfMatch.Count + headers.IfUnmodifiedSince.Count > 0;
        foreach (var hop in isForOrigin || !TrustsEdges(visit) ? [] : visit.Hops.DistinctBy(hop => hop.Role))
        {
            if (await _neighbours.CopyAsync(request, visit, hop.Edge, cancellation) is { } copy)
                return copy;
        }

        return null;
    }

    private bool TrustsEdges(Visit visit) => _follower.HasLease || !visit.Route.Site.Settings.Asks;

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
        public Role Role => role;

        /// <summary>The viewer wants a part, and will probably want more parts.</summary>
        public bool IsForRange { get; init; }

        /// <summary>The edges to ask, each only if those before it fail. The origin comes last.</summary>
        public IReadOnlyList<Hop> Hops => field ??= upstream._owners.HopsFor(Route, Target, role);

        /// <summary>A deputy trusts no copy of its own, so a failed offer does not make a stale one stand in.</summary>
        public override long TrustedFrom => role switch
        {
            Role.Deputy => long.MaxValue,
            _ when Route.Site.Settings.Asks && arrival.TrustedFrom is { } withoutLease => withoutLease,
            _ => long.MinValue,
        };

        /// <summary>The asking edge treats the answer of a relay as that of the origin.</summary>
        public override bool CompressesPassing => role is not Role.Relay;

        /// <summary>This edge's role for the object: the role before that of the first edge that it asks.</summary>
        public override int Tier => (int)(Hops is [var first, ..] ? first.Role - 1 : Role.Shield);

        public override Task<HttpResponseMessage> SendAsync(OutgoingRequest request, CancellationToken cancellation) =>
            upstream.SendAsync(request, this, cancellation);

        public override void ReportStored(StoredResponse copy) => upstream._copies.Offer(this, copy);

        /// <summary>A write also outdates the object that its <c>Location</c> names.</summary>
        public override Task ReportOutdatedAsync(CacheKey outdated)
        {
            if (role is Role.Deputy)
                return Task.CompletedTask;
            var path = outdated.Url[Route.KeyPrefix!.Length..^outdated.HostPart.Length];
            var visit = outdated == Key ? this : new NetworkVisit(upstream, arrival, Route.Site.RouteOf(path), path, role);
            return upstream._copies.WithdrawAsync(visit);
        }

        public override void Report(string method, Exception? error)
        {
            if (role is not Role.Deputy)
                base.Report(method, error);
        }
    }
}
