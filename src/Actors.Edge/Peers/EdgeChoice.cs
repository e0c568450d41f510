namespace Actors.Edge.Peers;

/// <summary>Chooses the edges that DNS names. When no edge is good, the worse ones count, so the choice is never empty.</summary>
/// <param name="random">Spreads the viewers over edges that are equally good.</param>
internal sealed class EdgeChoice(NetworkStatus status, Random random)
{
    /// <summary>The shortest round trip between two regions that any edge has measured.</summary>
    private readonly Dictionary<(string From, string To), double> _distances = (
        from near in status.Edges
        from trip in near.RoundTrips
        join far in status.Edges on trip.Key equals far.Name
        group trip.Value by (near.Region, far.Region)).ToDictionary(trips => trips.Key, trips => trips.Min());

    /// <summary>The edges that answer viewers. When all edges are silent, the asked node is probably cut off, so all edges count.</summary>
    public EdgeStatus[] Usable { get; } = Prefer(
        [.. status.Edges],
        edge => edge.IsForViewers,
        edge => edge.State != NetworkStatus.Silent,
        edge => edge.State != NetworkStatus.Unreachable);

    private EdgeStatus[] Good => field ??= Prefer(Usable, edge => edge.Weight > 0, edge => edge.State == NetworkStatus.Serving);

    /// <summary>The edges of one region, and no others, because resolvers change the order of addresses.</summary>
    /// <param name="regions">Those that are nearest to the viewer. Without any, all regions count.</param>
    public EdgeStatus[] For(IReadOnlyList<string> regions)
    {
        if (regions.Count == 0 || Good.Length == 0)
            return Good;
        var best = Good.GroupBy(edge => regions.Min(region => Distance(region, edge))).MinBy(near => near.Key)!;
        var chosen = TwoOf(best)[0].Region;
        return [.. best.Where(edge => edge.Region == chosen)];
    }

    /// <summary>
    /// Lays the weights around a circle, and takes the edges at two opposite points. A viewer uses either one,
    /// so each edge gets the share of its weight. An edge with more than half of the weight is sometimes alone.
    /// </summary>
    public EdgeStatus[] TwoOf(IEnumerable<EdgeStatus> edges)
    {
        var circle = edges.ToArray();
        if (circle.Length == 0)
            return [];
        random.Shuffle(circle);
        var half = circle.Sum(WeightOf);
        var point = random.Next(2 * half);
        return [.. new[] { At(point), At((point + half) % (2 * half)) }.DistinctBy(edge => edge.Name)];

        EdgeStatus At(int left) => circle.First(edge => (left -= 2 * WeightOf(edge)) < 0);

        static int WeightOf(EdgeStatus edge) => Math.Max(1, edge.Weight);
    }

    private static EdgeStatus[] Prefer(EdgeStatus[] all, params Predicate<EdgeStatus>[] wishes) =>
        wishes.Aggregate(all, (left, isBetter) => Array.FindAll(left, isBetter) is [_, ..] some ? some : left);

    private double Distance(string region, EdgeStatus to) =>
        to.Region == region ? 0 : _distances.GetValueOrDefault((region, to.Region), double.MaxValue);
}
