using System.Net.Http.Headers;
using Actors.Edge.Following;
using Actors.Edge.Peers;
using Actors.Edge.Serving;
using Actors.HttpCache;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Telemetry;
using Actors.HttpCache.Values;
using Actors.Regions;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Fetching;

/// <summary>Gets objects from other edges.</summary>
internal sealed class Neighbours(NetworkNode node, Follower follower, Random random)
{
    private const string AnyCopy = "only-if-cached";
    private const string FreshCopy = "only-if-cached, min-fresh=0";

    private readonly Lock _gate = new();
    private readonly Chooser<WatchedEdge> _chooser = new(random);
    private readonly Hedging _hedging = new();

    private TimeSpan Now => node.Time.GetElapsedTime(0);

    /// <summary>Asks one hop after the other. Null if this edge must ask the origin itself.</summary>
    public async Task<(HttpResponseMessage Response, Hop From)?> FetchAsync(
        OutgoingRequest request, Visit visit, IReadOnlyList<Hop> hops, CancellationToken cancellation)
    {
        foreach (var hop in hops)
        {
            if (await AskHedgedAsync(request, visit, hop, cancellation) is not ({ } response, var from))
                continue;
            if (!response.Headers.TryGetValues(PeerRequest.Failure, out var failure))
                return (response, from);
            response.Dispose();
            if (failure.Contains(OriginTimeoutException.Mark))
                throw new OriginTimeoutException();
            if ((int)response.StatusCode >= 500)
                break;      // the origin has failed there, and each further edge would wait for it again
        }

        return null;
    }

    /// <summary>Asks an edge for a fresh copy, which it has already. Null if it has none.</summary>
    public async Task<HttpResponseMessage?> CopyAsync(
        OutgoingRequest request, Visit visit, WatchedEdge edge, CancellationToken cancellation)
    {
        var response = await AskAsync(request, visit, new Hop(edge, Role.Shield), FreshCopy, cancellation);
        var status = response?.Headers.NonValidated.TryGetValues("Cache-Status", out var lines) == true ? lines.ToString() : "";
        if (Recorder.ResultOf(status) is HttpCacheResult.Hit)
            return response;
        response?.Dispose();
        return null;
    }

    /// <summary>Tells an edge to take a second copy, and waits until it has one or has given up.</summary>
    /// <returns>False if the edge may still have an older version.</returns>
    public async Task<bool> OfferAsync(OutgoingRequest request, Visit visit, WatchedEdge deputy, CancellationToken cancellation)
    {
        using var response = await AskAsync(request, visit, new Hop(deputy, Role.Deputy), control: null, cancellation);
        return response is { IsSuccessStatusCode: true };
    }

    /// <summary>Tells an edge to remove its copies of an object. False unless it confirms that.</summary>
    public Task<bool> RemoveCopyAsync(Visit visit, WatchedEdge edge, CancellationToken cancellation) =>
        OfferAsync(new OutgoingRequest(HttpMethod.Delete, new HeaderDictionary()), visit, edge, cancellation);

    /// <summary>Lets an edge ask the origin. Nobody repeats the request, because it may have arrived.</summary>
    public async Task<HttpResponseMessage> RelayAsync(
        OutgoingRequest request, Visit visit, WatchedEdge relay, CancellationToken cancellation)
    {
        request.Headers.Expect = default;       // see Blame.IsUnsent
        foreach (var (header, method) in visit.MethodOverrides)
            request.Headers[header] = method;
        var response = await AskAsync(request, visit, new Hop(relay, Role.Relay), null, cancellation);
        IEnumerable<string>? failure = null;
        if (response is not null && !response.Headers.TryGetValues(PeerRequest.Failure, out failure))
            return Adopt(response, request, visit, relay);
        response?.Dispose();
        cancellation.ThrowIfCancellationRequested();
        throw failure?.Contains(OriginTimeoutException.Mark) == true
            ? new OriginTimeoutException()
            : new HttpRequestException($"the origin answers neither directly nor through {relay.Name}");
    }

    /// <summary>Makes the answer of another edge that of the visit.</summary>
    public static HttpResponseMessage Adopt(HttpResponseMessage response, OutgoingRequest request, Visit visit, WatchedEdge from)
    {
        request.Fetch?.EndsWith(from.Lost);
        visit.NewStickyOrigin = visit.Route.Behavior.StickyCookie?.TakeFrom(response);
        return response;
    }

    /// <summary>When the hop is late, another edge is asked for its copy too. That edge never asks the origin.</summary>
    private async Task<(HttpResponseMessage? Response, Hop From)> AskHedgedAsync(
        OutgoingRequest request, Visit visit, Hop hop, CancellationToken cancellation)
    {
        using var loser = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var (began, first) = (Now, AskAsync(request, visit, hop, null, loser.Token));
        var (winner, second) = (first, (Task<HttpResponseMessage?>?)null);
        if (_hedging.Delay is { } delay && request.Headers.CacheControl.Count == 0
            && await Task.WhenAny(first, Task.Delay(delay, node.Time, CancellationToken.None)) != first && HedgeFor(hop) is { } other)
        {
            second = HedgeAsync(request, visit, other, loser.Token);
            if (await Task.WhenAny(first, second) == second && await second is { IsSuccessStatusCode: true })
                (winner, second, hop) = (second, first, other);
        }

        var response = await winner;
        lock (_gate)
            _hedging.Answered(Now - began);
        if (second is not null)
        {
            loser.Cancel();
            (await second)?.Dispose();
        }

        return (response, hop);
    }

    private Hop? HedgeFor(Hop late)
    {
        var others = node.Edges.All.Where(edge => edge.TakesWork && edge != late.Edge && edge.Name != node.Settings.Node).ToList();
        lock (_gate)
            return others.Count > 0 && _hedging.TryHedge() ? new Hop(_chooser.Choose(others, Now), Role.Shield) : null;
    }

    private async Task<HttpResponseMessage?> HedgeAsync(OutgoingRequest request, Visit visit, Hop hop, CancellationToken cancellation)
    {
        var began = Now;
        var response = await AskAsync(request, visit, hop, AnyCopy, cancellation);
        lock (_gate)
        {
            if (response is null)
                _chooser.Failed(hop.Edge, Now - began, Now);
            else
                _chooser.Answered(hop.Edge, Now - began, Now);
        }

        return response;
    }

    /// <param name="control">Replaces the request's <c>Cache-Control</c>.</param>
    /// <returns>Null if the edge does not answer, or offers a copy that may be another user's.</returns>
    private async Task<HttpResponseMessage?> AskAsync(
        OutgoingRequest request, Visit visit, Hop hop, string? control, CancellationToken cancellation)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, hop.Edge.Lost);
        HttpResponseMessage? response = null;
        try
        {
            response = await node.Links.SendAsync(hop.Edge.Address, For, end.Token);
            var isMarked = response.Headers.TryGetValues(PeerRequest.Header, out var marks) && marks.Contains(LegacyAnswers.Mark);
            response.Headers.Remove(PeerRequest.Header);
            var isFailure = response.Headers.Contains(PeerRequest.Failure);
            if (isMarked || isFailure || !LegacyAnswers.MayBeOfOtherUser(response, visit, node.Time.GetUtcNow()))
                return response;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            // The next hop may answer.
        }

        response?.Dispose();
        return null;

        HttpRequestMessage For(string server)
        {
            var (copy, site) = (request.To(server + visit.Target), visit.Route.Site);
            var asked = new PeerRequest(hop.Role, site.Id, site.Edition.Revision, follower.Fence)
            {
                Viewer = visit.Viewer,
                WantsMark = true,
                IsByProxy = HarmlessHeaders.IsByProxy(request.Headers),
            };
            copy.Headers.Add(PeerRequest.Header, asked.ToString());
            if (control is not null)
                copy.Headers.CacheControl = CacheControlHeaderValue.Parse(control);
            return copy;
        }
    }
}
