using System.IO.Hashing;
using System.Text;
using Actors.Edge.Peers;
using Actors.Edge.Serving;

namespace Actors.Edge.Fetching;

/// <summary>An edge to ask, and its role.</summary>
internal sealed record Hop(WatchedEdge Edge, Role Role);

/// <summary>Finds the way of a miss: to the object's owner in this region, from there to its owner in the shield's region, and from there to the origin.</summary>
internal sealed class Owners(NetworkNode node, Origins origins)
{
    /// <summary>An edge with fewer open requests is never passed over, so that a crowd for one object meets at one owner.</summary>
    private const int HighLoad = 1_000;

    /// <summary>A smaller gain of a detour is chance.</summary>
    private const double LeastGainMs = 50;

    /// <summary>Rendezvous hashing: all edges find the same order, and the loss of an edge moves only its own objects.</summary>
    public static IEnumerable<WatchedEdge> InOrder(IEnumerable<WatchedEdge> edges, string key) => edges.OrderBy(edge => RankOf(edge, key));

    /// <param name="role">The role in which this edge was asked.</param>
    public IReadOnlyList<Hop> HopsFor(Route route, string target, Role role)
    {
        var (key, home) = (route.Site.Id + target, node.Settings.Region);
        List<Hop> hops = role is Role.Edge ? OwnersIn(home, key, Role.Owner) : [];
        if (role is not Role.Shield && (route.Behavior.Shield ?? Detour(route.Behavior.Origins)) is { } shield && shield != home)
            hops.AddRange(OwnersIn(shield, key, Role.Shield));
        return hops;
    }

    private static ulong RankOf(WatchedEdge edge, string key) => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{edge.Name} {key}"));

    /// <summary>The owner and its deputy, as far as they come before this edge. The owner itself needs no sorting.</summary>
    private List<Hop> OwnersIn(string region, string key, Role role)
    {
        var (live, ownRank) = (new List<(ulong Rank, WatchedEdge Edge)>(), ulong.MaxValue);
        foreach (var edge in node.Edges.All)
        {
            var isSelf = edge.Name == node.Settings.Node;
            if (edge.Address.Region != region || !(isSelf ? !edge.Address.IsLeaving : edge.TakesWork))
                continue;
            live.Add((RankOf(edge, key), edge));
            ownRank = isSelf ? live[^1].Rank : ownRank;
        }

        if (live.FindAll(other => other.Rank < ownRank) is not [_, ..] before)
            return [];
        var limit = Math.Max(HighLoad, 1.25 * (live.Average(each => each.Edge.Report?.Load) ?? 0));
        return [.. before.Where(each => each.Edge.Report!.Load <= limit).OrderBy(each => each.Rank).Take(2)
            .Select(each => new Hop(each.Edge, role))];
    }

    /// <summary>A region through which the origin answers at least a fifth sooner than on the direct path, which may be dead.</summary>
    private string? Detour(IReadOnlyList<string> servers)
    {
        var own = origins.AreUnreachable(servers) ? double.MaxValue : origins.LatencyOf(servers);
        if (own is not (> LeastGainMs and var direct))
            return null;
        var ways = from edge in node.Edges.Live
                   where edge.TakesWork && edge.Address.Region != node.Settings.Region
                   let both = edge.RoundTrip.TotalMilliseconds + Fastest(edge.Report!.OriginLatencies)
                   where both <= Math.Min(0.8 * direct, direct - LeastGainMs)
                   orderby both
                   select edge.Address.Region;
        return ways.FirstOrDefault();

        double? Fastest(IReadOnlyDictionary<string, double> latencies) => servers.Min(server => latencies.TryGetValue(server, out var latency) ? latency : (double?)null);
    }
}
