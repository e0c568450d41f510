using Actors.Membership;

namespace Actors.Clustering;

/// <summary>The latest report of a node.</summary>
internal sealed record Reporter(NodeCard Card, NodeReport Report);

/// <summary>How the reports of the nodes change the root. <see cref="Beginnings"/> has the rules for new groups.</summary>
internal static class RootRules
{
    /// <summary>A greeting must have room for the addresses of all nodes.</summary>
    public const int MaxNodes = 256;

    private const int FormerKept = 8;

    /// <summary>The next rows. Each step waits until those before it have nothing left to write.</summary>
    /// <param name="begin">Makes the records of new groups from the reports of registered nodes.</param>
    public static IReadOnlyList<RootRow> Next(
        RootCopy copy, ClusterIdentity identity, IReadOnlyList<Reporter> reports, Func<List<Reporter>, IEnumerable<PlaceRecord>> begin)
    {
        return Steps().Select(step => step.DistinctBy(row => row.Key).ToList()).FirstOrDefault(rows => rows.Count > 0) ?? [];

        IEnumerable<IEnumerable<RootRow>> Steps()
        {
            yield return reports.SelectMany(node => node.Report.Recalled).Where(row => IsMissing(copy, row));
            yield return reports.Select(node => Registered(copy, node)).OfType<NodeRecord>().Concat(Founders(copy, identity))
                .Select(node => node.ToRow());
            var present = reports.Where(node => copy.Node(node.Card.Name) is { IsDead: false } known && known.Card.IsSameRun(node.Card))
                .ToList();
            var leads = present.SelectMany(node => node.Report.Leads).OrderByDescending(lead => (lead.LostAt.Value, lead.Epoch.Value));
            yield return present.SelectMany(node => node.Report.Held.Select(held => Adopted(copy, node.Card.Name, held.Group, held.First)))
                .Concat(leads.DistinctBy(lead => lead.Group).Select(lead => lead.NewsFor(copy)))
                .OfType<PlaceRecord>().Select(group => group.ToRow());
            yield return Lost(copy, present, offer => offer.IsInDoubt);
            yield return copy.Cluster.IsSettled ? begin(present).Select(group => group.ToRow()) : Settled(copy, present);
        }
    }

    /// <summary>The record of a group after a node has said that it holds this first entry; null when nothing changes.</summary>
    public static PlaceRecord? Adopted(RootCopy copy, NodeId node, GroupId group, Replication.LogEntry first) => copy.Group(group) switch
    {
        null when copy.IsDeleted(group) => null,
        null or { Origin: GroupOrigin.Lost } => new PlaceRecord(group, GroupOrigin.Adopted, first),
        { Origin: GroupOrigin.Disputed } known when known.Chosen == node => new PlaceRecord(group, GroupOrigin.Adopted, first),
        { Origin: GroupOrigin.Adopted } known when known.First?.Hash != first.Hash && copy.Node(node) is { Told: 0 } =>
            known with { Origin = GroupOrigin.Disputed },
        _ => null,
    };

    private static bool IsMissing(RootCopy copy, RootRow row) => copy.Cluster.HasLost(row)
        && (!copy.Rows.TryGetValue(row.Key, out var known) || known.Version < row.Version
            || (known.Version == row.Version && copy.Cluster.HasLost(known)));

    private static IEnumerable<NodeRecord> Founders(RootCopy copy, ClusterIdentity identity) =>
        identity.Founders.Select(name => new NodeRecord(new NodeCard(name), NodeState.Joining))
            .Concat(identity.Dead.Select(name => new NodeRecord(new NodeCard(name), NodeState.Draining) { IsDead = true }))
            .Where(node => !copy.Nodes.ContainsKey(node.Name));

    /// <summary>The record of a node after its report; null when nothing changes.</summary>
    public static NodeRecord? Registered(RootCopy copy, Reporter node)
    {
        var (card, known) = (node.Card, copy.Node(node.Card.Name));
        if (node.Report.Replaces != copy.VersionOf(card.Name) || copy.IsRemoved(card.Incarnation))
            return null;
        if (known is null or { State: NodeState.Removed })
        {
            var isFull = copy.Nodes.Values.Count(other => other.State is not NodeState.Removed) >= MaxNodes;
            return isFull ? null : new NodeRecord(card, NodeState.Joining);
        }

        if (known.IsDead)
            return null;        // the name is free again when its decommission has ended
        if (known.Card.Incarnation != card.Incarnation)
        {
            var former = known.Former.Append(known.Card.Incarnation).Where(folder => folder != default);
            return known with { Card = card, Told = 0, Former = [.. former.TakeLast(FormerKept)] };
        }

        if (known.Told != copy.Cluster.Census && node.Report.Told == copy.Cluster.Census)
            return known with { Card = card, Told = node.Report.Told, State = known.IsLeaving ? known.State : NodeState.Active };
        return known.Card.IsSameRun(card) && known.Card.HasSameServices(card) ? null : known with { Card = card };
    }

    private static IEnumerable<RootRow> Settled(RootCopy copy, List<Reporter> present)
    {
        if (copy.Awaited.Any())
            return [];

        var end = RestoreRecord.AtFirstStart(copy).Append((copy.Cluster with { IsSettled = true }).ToRow());
        if (!copy.HasGap)
            return end;

        // The first report after a restart has no offers yet.
        var complete = present.Where(node => node.Report.Told == copy.Cluster.Census).Select(node => node.Card.Name);
        return copy.Usable.ExceptBy(complete, card => card.Name).Any()
            ? []
            : Lost(copy, present, _ => true).Append(CensusGap.RowFor(copy)).Concat(end);
    }

    // A node that was declared dead has not said what it held. So a group that no other node holds must not begin empty.
    private static IEnumerable<RootRow> Lost(RootCopy copy, List<Reporter> present, Func<Offer, bool> isInDoubt) =>
        present.SelectMany(node => node.Report.Offers)
            .Where(offer => !offer.IsLossy && isInDoubt(offer) && copy.Group(offer.Group) is null && !copy.IsDeleted(offer.Group))
            .Select(offer => new PlaceRecord(offer.Group, GroupOrigin.Lost).ToRow());
}
