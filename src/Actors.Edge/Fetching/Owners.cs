using System.IO.Hashing;
using System.Text;
using Actors.Edge.Peers;
using Actors.Edge.Serving;

namespace Actors.Edge.Fetching;

/// <summary>An edge to ask, and its role.</summary>
internal sealed record Hop(WatchedEdge Edge, Role Role);

/// <summary>Finds the way of a miss: to the object's owner in this region, from there to its owner in the shield's region, and from there to the origin.</summary>
internal sealed class Owners(NetworkNode node, Detours detours)
{
    /// <summary>An edge with fewer open requests is never passed over, so that a crowd for one object meets at one owner.</summary>
    private const int HighLoad = 1_000;

    /// <summary>Rendezvous hashing: all edges find the same order, and the loss of an edge moves only its own objects.</summary>
    public static IEnumerable<WatchedEdge> InOrder(IEnumerable<WatchedEdge> edges, string key) => edges.OrderBy(edge => RankOf(edge, key));

    /// <summary>As the first <see cref="InOrder"/>, but each edge gets the share of keys that its weight says.</summary>
    public static WatchedEdge? ByWeight(IEnumerable<WatchedEdge> edges, string key) => edges.Where(edge => edge.Report!.Weight > 0)
        .MinBy(edge => -Math.Log(1 - (RankOf(edge, key) / (double)ulong.MaxValue)) / edge.Report!.Weight);

    /// <summary>The edge that would own an object if this edge were lost. Null unless this edge is the owner.</summary>
    public WatchedEdge? DeputyFor(Route route, string target) =>
        InOrder(WorkingIn(node.Settings.Region), route.Site.Id + target).Take(2).ToArray() is [var owner, var deputy] && IsSelf(owner)
            ? deputy
            : null;

    /// <summary>The deputy, and the edges before it that take no work at the moment. Empty unless this edge is the owner.</summary>
    public List<WatchedEdge> HoldersOf(Route route, string target)
    {
        List<WatchedEdge> holders = [];
        var isOwner = false;
        foreach (var edge in InOrder(node.Edges.All.Where(edge => edge.Address.Region == node.Settings.Region), route.Site.Id + target))
        {
            if (IsSelf(edge))
            {
                isOwner = !edge.Address.IsLeaving;
                continue;
            }

            holders.Add(edge);
            if (edge.TakesWork)
                break;
        }

        return isOwner ? holders : [];
    }

    /// <param name="role">The role in which this edge was asked.</param>
    public IReadOnlyList<Hop> HopsFor(Route route, string target, Role role)
    {
        var (key, home) = (route.Site.Id + target, node.Settings.Region);
        List<Hop> hops = role is Role.Edge or Role.Deputy ? OwnersIn(home, key, Role.Owner) : [];
        if (role is Role.Edge or Role.Owner && (route.Behavior.Shield ?? detours.RegionFor(route.Behavior)) is { } shield && shield != home)
            hops.AddRange(OwnersIn(shield, key, Role.Shield));
        return hops;
    }

    private static ulong RankOf(WatchedEdge edge, string key) => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{edge.Name} {key}"));

    private bool IsSelf(WatchedEdge edge) => edge.Name == node.Settings.Node;

    private IEnumerable<WatchedEdge> WorkingIn(string region) =>
        node.Edges.All.Where(edge => edge.Address.Region == region && (IsSelf(edge) ? !edge.Address.IsLeaving : edge.TakesWork));

    /// <summary>The owner and its deputy, as far as they come before this edge. The owner itself needs no sorting.</summary>
    private List<Hop> OwnersIn(string region, string key, Role role)
    {
        var (live, ownRank) = (new List<(ulong Rank, WatchedEdge Edge)>(), ulong.MaxValue);
        foreach (var edge in WorkingIn(region))
        {
            live.Add((RankOf(edge, key), edge));
            ownRank = IsSelf(edge) ? live[^1].Rank : ownRank;
        }

        if (live.FindAll(other => other.Rank < ownRank) is not [_, ..] before)
            return [];
        var limit = Math.Max(HighLoad, 1.25 * (live.Average(each => each.Edge.Report?.Load) ?? 0));
        return [.. before.Where(each => each.Edge.Report!.Load <= limit).OrderBy(each => each.Rank).Take(2)
            .Select(each => new Hop(each.Edge, role))];
    }
}
