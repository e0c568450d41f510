using Actors.Balancing;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>Chooses the first members of new groups among the nodes that offer themselves, and writes their first entries.</summary>
/// <param name="time">Measures how long a group has waited.</param>
/// <param name="isUp">False for a node that is silent.</param>
internal sealed class Beginnings(TimeProvider time, Func<NodeId, bool> isUp)
{
    /// <summary>After this time, a group with copies begins without the nodes that have not offered. It gets the others later.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);

    private Dictionary<GroupId, long> _offeredAt = [];

    /// <summary>The size of a system group in a cluster with so many usable nodes.</summary>
    public static int SystemCopies(int nodes) => nodes >= 5 ? 5 : nodes >= 3 ? 3 : 1;

    /// <summary>See <see cref="FirstNodes.Choose"/>.</summary>
    /// <param name="total">Decides between nodes with the same <paramref name="load"/>.</param>
    public static List<NodeCard> Choose(
        IReadOnlyList<NodeCard> nodes, int count, IReadOnlyList<NodeId> preferred, CopiesPerNode? load = null, CopiesPerNode? total = null)
    {
        var candidates = nodes.OrderBy(node => (total?[node.Name], node.Name))
            .Select(node => new FirstNodes.Candidate(node.Name, node.FailureZone, load?[node.Name] ?? 0, node.Zone.Split('/')[0]));
        return FirstNodes.Choose(candidates, count, preferred).ConvertAll(name => nodes.First(node => node.Name == name));
    }

    /// <param name="isAfterLoss">True for a group that begins again. Its status and its state machine must know that.</param>
    public static LogEntry FirstEntry(
        IEnumerable<NodeCard> members, CommitRule commit, GroupLimits limits, Epoch epoch, DateTimeOffset now, bool isAfterLoss = false)
    {
        var view = new View([.. members.Select(node => new MemberId(node.Name, node.Incarnation, LogPosition.Zero))], []);
        var record = new ViewRecord(view, commit, limits) { Losses = isAfterLoss ? [new Loss(new LogPosition(epoch, 1), 0)] : [] };
        var draft = new EntryDraft(EntryKind.View, default, 0, 0, default, record.Encode());
        return LogEntry.Create(new LogPosition(epoch, 1), default, now.ToUnixTimeMilliseconds(), draft);
    }

    /// <summary>The records of the groups that can begin now.</summary>
    public IEnumerable<PlaceRecord> Next(RootCopy copy, List<Reporter> present)
    {
        var groups = present.Where(node => copy.Node(node.Card.Name)!.State is NodeState.Active)
            .SelectMany(node => node.Report.Offers, (node, offer) => (node.Card, Offer: offer))
            .Where(each => copy.NeedsNodes(each.Offer.Group, each.Offer.IsLossy)).GroupBy(each => each.Offer.Group).ToList();
        _offeredAt = groups.ToDictionary(group => group.Key, group => _offeredAt.GetValueOrDefault(group.Key, time.GetTimestamp()));
        if (groups.Count == 0)
            yield break;
        var load = new CopiesPerNode(copy.Groups.Values.Where(group => group.Placing is Placing.Copies).SelectMany(group => group.Nodes));
        var total = new CopiesPerNode(RecordedLoad.CopiesIn(copy).Select(each => each.Node));
        foreach (var group in groups)
        {
            var offer = group.First().Offer;
            if (MembersOf(copy, offer, [.. group.Select(each => each.Card)], load, total) is not [_, ..] members)
                continue;
            members.ForEach(node => load.Add(node.Name));
            if (offer.IsLossy)
            {
                List<NodeId> nodes = [.. members.Select(node => node.Name).Order()];
                yield return new PlaceRecord(group.Key, GroupOrigin.None) { Nodes = nodes, Placing = offer.Placing, Copies = offer.Copies };
                continue;
            }

            var epoch = (copy.Group(group.Key)?.Epoch ?? Epoch.Zero).Next();
            var isAfterLoss = copy.Group(group.Key)?.LostAt > Epoch.Zero;
            yield return new PlaceRecord(
                group.Key, GroupOrigin.Begun, FirstEntry(members, offer.Commit, offer.Limits, epoch, time.GetUtcNow(), isAfterLoss))
            {
                Tickets = [.. group.Where(each => members.Contains(each.Card)).Select(each => each.Offer.Ticket)],
                Epoch = new Epoch(1),
                Placing = offer.Placing,
                Copies = offer.Placing is Placing.Copies or Placing.Shard ? offer.Copies : members.Count,
            };
        }
    }

    private List<NodeCard> MembersOf(RootCopy copy, Offer offer, List<NodeCard> offering, CopiesPerNode load, CopiesPerNode total)
    {
        var named = offer.Placing is Placing.System ? copy.Group(ReservedGroups.Root)?.Nodes ?? [] : offer.Members;
        List<NodeId> preferred = [.. named.Where(node => !copy.IsLeaving(node))];
        if (offer.Placing is Placing.Members)
            return preferred.Count >= offer.MinInView && preferred.All(Offers) ? Choose(offering, preferred.Count, preferred) : [];

        List<NodeId> usable = [.. copy.Usable.Select(node => node.Name).Union(offering.Select(node => node.Name))];
        var copies = offer.Placing is Placing.System ? Math.Max(offer.MinInView, SystemCopies(usable.Count)) : offer.Copies;
        var wanted = Math.Min(copies, usable.Count);
        var isBest = usable.Where(isUp).All(Offers)
            || (offering.Count >= wanted && preferred.Count > 0 && preferred.Where(isUp).All(Offers));
        var isEnough = offering.Count >= FirstNodes.Needed(wanted, offer.MinInView);
        return isEnough && (isBest || time.GetElapsedTime(_offeredAt[offer.Group]) >= Patience)
            ? Choose(offering, wanted, preferred, load, total)
            : [];

        bool Offers(NodeId name) => offering.Exists(node => node.Name == name);
    }
}
