using Actors.Membership;

namespace Actors.Sharding;

/// <summary>What the settings <c>copies</c>, <c>home</c> and <c>survive</c> promise about the copies of each shard.</summary>
/// <remarks>The status, the health check, the balancer and decommissions all ask <see cref="Breach"/>.</remarks>
internal static class KeyspacePromise
{
    /// <summary>How a shard on these nodes breaks the promise, as the rest of a sentence about it. Null when the promise holds.</summary>
    /// <param name="home">See <see cref="Shard.Home"/>.</param>
    /// <param name="nodes">With more nodes than copies, the best choice among them counts for <c>survive</c>.</param>
    public static string? Breach(KeyspaceSettings keyspace, string home, IReadOnlyCollection<NodeId> nodes)
    {
        if (keyspace.IsAlone)
            return null;
        var region = keyspace.RegionOfHome(home);
        var abroad = nodes.Where(node => region.Length > 0 && keyspace.RegionOf(node) != region).Order().ToList();
        if (abroad.Count > 0)
            return $"is stored outside region {region}, on {string.Join(", ", abroad)}";

        // The default is three copies, or fewer with fewer nodes.
        var isExact = keyspace.Copies > 0 || keyspace.SurvivesRegion;
        var copies = isExact ? keyspace.CopiesIn(home) : Math.Min(keyspace.CopiesIn(home), keyspace.NodesOf(home).Count);
        if (nodes.Count < copies)
            return $"has {nodes.Count} of {copies} copies";

        var regions = nodes.CountBy(keyspace.RegionOf)
            .OrderBy(each => each.Value).ThenBy(each => each.Key, StringComparer.Ordinal).ToList();
        return keyspace.SurvivesRegion && !SurvivesLoss(copies, regions.ConvertAll(each => each.Value))
            ? $"would stop if region {regions[^1].Key} were lost"
            : null;
    }

    /// <summary>The promise as the settings write it.</summary>
    public static string TextOf(KeyspaceSettings keyspace) =>
        keyspace.HasHomes ? "home = key"
        : keyspace.HomeRegion.Length > 0 ? $"home = {keyspace.HomeRegion}"
        : keyspace.SurvivesRegion ? "survive = region"
        : $"copies = {keyspace.CopiesWanted}";

    /// <summary>True when a majority of the copies is left after the loss of any region.</summary>
    /// <param name="nodes">The number of nodes in each region, the smallest first.</param>
    public static bool SurvivesLoss(int copies, List<int> nodes)
    {
        // Each region holds its even share of what the smaller ones cannot hold.
        var (left, most) = (copies, 0);
        for (var i = 0; i < nodes.Count; i++)
        {
            var held = Math.Min(nodes[i], (left + nodes.Count - i - 1) / (nodes.Count - i));
            most = Math.Max(most, held);
            left -= held;
        }

        return copies - most > copies / 2;
    }
}
