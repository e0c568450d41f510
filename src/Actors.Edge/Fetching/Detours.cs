using Actors.Edge.Following;
using Actors.Edge.Peers;
using Actors.Edge.Serving;
using Actors.Edge.Settings;
using Actors.HttpCache.Forwarding;

namespace Actors.Edge.Fetching;

/// <summary>Leads requests through another region while this edge's own path to the origin is slow or dead.</summary>
internal sealed class Detours(NetworkNode node, Follower follower, Origins origins, Neighbours neighbours)
{
    /// <summary>A smaller gain of a detour is chance.</summary>
    private const double LeastGainMs = 50;

    /// <summary>For a fetch: a region through which the origin answers at least a fifth sooner than on the direct path.</summary>
    public string? RegionFor(Behavior behavior)
    {
        var own = origins.FailCachedReads(behavior.Origins) ? double.MaxValue : origins.LatencyOf(behavior.Origins);
        if (!behavior.TakesDetours || own is not (> LeastGainMs and var direct))
            return null;
        var ways = from edge in Abroad()
                   let both = TimeThrough(edge, behavior.Origins)
                   where both <= Math.Min(0.8 * direct, direct - LeastGainMs)
                   orderby both
                   select edge;
        var untried = origins.FailCachedReads(behavior.Servers) ? Around(behavior.Servers, isCachedRead: true) : [];
        return ways.Concat(untried).FirstOrDefault()?.Address.Region;
    }

    /// <summary>Asks the origin, directly or through a relay. A write takes both ways only if none of it has left on the first.</summary>
    public async Task<HttpResponseMessage> SendAsync(OutgoingRequest request, Visit visit, CancellationToken cancellation)
    {
        var servers = visit.Route.Behavior.Servers;
        var wouldFail = Origins.IsCachedRead(request, visit.Route.Behavior)
            ? origins.FailCachedReads(servers)
            : origins.AreUnreachable(servers);
        if (wouldFail && RelayFor(request, visit.Route) is { } relay)
            return await neighbours.RelayAsync(request, visit, relay, cancellation);
        if (request.Headers.Expect.Count > 0 && origins.AreDoubtful(servers))
            request.Headers.Expect = default;       // see Blame.IsUnsent
        try
        {
            return await origins.SendAsync(request, visit, cancellation);
        }
        catch (Exception e) when (Blame.IsUnsent(e, request) || (request.MayRepeat && Blame.IsCut(e)))
        {
            if (Blame.IsBudgetSpent(e) || RelayFor(request, visit.Route) is not { } next)
                throw;
            return await neighbours.RelayAsync(request, visit, next, cancellation);
        }
    }

    /// <summary>Null if the origin has not answered the edge lately.</summary>
    private static double? TimeThrough(WatchedEdge edge, IReadOnlyList<string> servers) => edge.RoundTrip.TotalMilliseconds
        + servers.Min(server => edge.Report!.OriginLatencies.TryGetValue(server, out var latency) ? latency : (double?)null);

    private IEnumerable<WatchedEdge> Abroad() =>
        node.Edges.All.Where(edge => edge.TakesWork && edge.Address.Region != node.Settings.Region);

    /// <summary>The edges of other regions that may reach a server, the best region first. None when the origin is down for all.</summary>
    private IEnumerable<WatchedEdge> Around(IReadOnlyList<string> servers, bool isCachedRead)
    {
        return from region in Abroad().GroupBy(edge => edge.Address.Region)
               let known = region.Min(edge => TimeThrough(edge, servers))
               where known is not null || !region.Any(IsCutOff)
               orderby known is null, known ?? region.Min(edge => edge.RoundTrip.TotalMilliseconds)
               from edge in Owners.InOrder(region, node.Settings.Node)
               where !IsCutOff(edge)
               select edge;

        bool IsCutOff(WatchedEdge edge) => servers.All(server =>
            edge.Report!.DeadPaths.Contains(server) || (isCachedRead && edge.Report.HungPaths.Contains(server)));
    }

    /// <summary>A relay with other settings would refuse. gRPC needs HTTP/2, which edges do not speak with each other.</summary>
    private WatchedEdge? RelayFor(OutgoingRequest request, Route route) => !route.Behavior.TakesDetours || request.NeedsHttp2
        ? null
        : Around(route.Behavior.Servers, Origins.IsCachedRead(request, route.Behavior))
            .FirstOrDefault(edge => follower.Sites.IsAt(edge.Name, route.Site));
}
