using Actors.Membership;

namespace Actors.Balancing;

/// <summary>Chooses the nodes on which a group begins.</summary>
internal static class FirstNodes
{
    /// <summary>Takes the preferred nodes first, then those in other regions and zones, and then those with the least load.</summary>
    /// <param name="nodes">The possible nodes. Among equals, the earlier one is taken.</param>
    public static List<NodeId> Choose(IEnumerable<Candidate> nodes, int count, IReadOnlyList<NodeId> preferred)
    {
        var left = nodes.ToList();
        var chosen = new List<NodeId>();
        var inRegion = new Dictionary<string, int>();
        var inZone = new Dictionary<string, int>();
        while (chosen.Count < count && left.Count > 0)
        {
            var next = preferred.SelectMany(name => left.Where(node => node.Name == name)).FirstOrDefault()
                ?? left.MinBy(node => (inRegion.GetValueOrDefault(node.Region), inZone.GetValueOrDefault(node.Zone), node.Load))!;
            left.Remove(next);
            chosen.Add(next.Name);
            inRegion[next.Region] = inRegion.GetValueOrDefault(next.Region) + 1;
            inZone[next.Zone] = inZone.GetValueOrDefault(next.Zone) + 1;
        }

        return chosen;
    }

    /// <summary>The fewest nodes on which a group with so many copies begins.</summary>
    public static int Needed(int copies, int minInView) => Math.Max(Quorum.Majority(copies), Math.Min(copies, minInView));

    /// <param name="Region">Empty where only zones matter.</param>
    internal sealed record Candidate(NodeId Name, string Zone, int Load = 0, string Region = "");
}
