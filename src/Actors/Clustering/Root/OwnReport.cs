using Actors.Membership;
using Actors.Replication;
using Actors.Storage;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>Makes this node's <see cref="NodeReport"/>, and draws the tickets for its offers.</summary>
internal sealed class OwnReport(LocalRoot local, RootStore store, Random random, Volume? volume = null)
{
    /// <summary>The bytes of each list in a report. The rest follows when the root has recorded these.</summary>
    private const int ListBytes = 16 << 10;

    /// <summary>Other nodes than those in the map offer themselves for a shard only when it has not begun after this time.</summary>
    private static readonly TimeSpan SubstituteAfter = Beginnings.Patience / 2;

    private readonly SortedDictionary<GroupId, (GroupSettings Settings, TimeSpan? WaitsSince)> _groups = [];
    private readonly HashSet<GroupId> _startedWithNode = [];
    private bool _isInCensus;
    private bool _hasSeenGap;

    /// <summary>Notes a group that this node has started.</summary>
    public void Add(GroupSettings group, bool isLate)
    {
        if (!isLate)
            _startedWithNode.Add(group.Id);
        if (_groups.TryGetValue(group.Id, out var known))
            _groups[group.Id] = known with { Settings = known.Settings with { MayBeHere = group.MayBeHere } };
        else if ((!group.IsLossy || group.Placing is Placing.Copies) && group.Id != ReservedGroups.Root)
            _groups.Add(group.Id, (group, null));
    }

    /// <summary>Draws a ticket. It must be durable before another node hears of it.</summary>
    public long TicketOf(GroupId group)
    {
        if (local.Tickets.TryGetValue(group, out var ticket))
            return ticket;
        local.Tickets[group] = ticket = random.NextInt64();
        store.Put(RootStore.Tickets + group, w =>
        {
            w.Text(group.Value);
            w.Int64(ticket);
        });
        return ticket;
    }

    /// <summary>Forgets the ticket of a group that has begun without this node, or has left it.</summary>
    public void Tidy(PlaceRecord group)
    {
        if (group.First is not null && !group.Nodes.Contains(local.Card.Name) && local.Tickets.TryRemove(group.Group, out _))
            store.Delete(RootStore.Tickets + group.Group);
    }

    public void ForgetDeleted()
    {
        foreach (var group in _groups.Keys.Union(local.Tickets.Keys).Where(local.IsDeleted).Order().ToList())
        {
            _groups.Remove(group);
            if (local.Tickets.TryRemove(group, out _))
                store.Delete(RootStore.Tickets + group);
        }
    }

    public NodeReport Make(TimeSpan now)
    {
        var (copy, name) = (local.Copy, local.Card.Name);
        _hasSeenGap |= _isInCensus && copy.Cluster.IsSettled && copy.HasGap;
        _isInCensus = local.IsRegistered && !copy.Cluster.IsSettled;
        var report = new NodeReport(copy.VersionOf(name))
        {
            Recalled = copy.Cluster.Census == ClusterRecord.First.Census ? [] : RootRow.Batch(copy.Rows.Values.Where(copy.Cluster.HasLost)),
        };
        if (!local.IsRegistered || report.Recalled.Count > 0)
            return report;
        var held = local.Held.Where(group => RootRules.Adopted(copy, name, group.Key, group.Value) is not null).OrderBy(group => group.Key);
        var leads = local.Replicas.Values.Where(note => note.Leads).Select(Lead.Of).Where(lead => lead.NewsFor(copy) is not null);
        report = report with
        {
            Held = Fitting(held.Select(group => (group.Key, group.Value)), (group, w) => w.Raw(group.Value.Frame.Span)),
            Leads = Fitting(leads, (lead, w) => lead.Write(w)),
            Offers = Fitting(Unbegun(now).Select(OfferOf), (offer, w) => offer.Write(w)),
        };
        return report.Held.Count > 0 ? report : report with { Told = copy.Cluster.Census };
    }

    private static List<T> Fitting<T>(IEnumerable<T> items, Action<T, ByteWriter> write)
    {
        var size = new ByteWriter();
        return [.. items.TakeWhile(item =>
        {
            write(item, size);
            return size.Length <= ListBytes;
        })];
    }

    private Offer OfferOf(GroupSettings group) =>
        group.IsLossy ? Offer.Of(group, ticket: 0) : Offer.Of(group, TicketOf(group.Id)) with { IsInDoubt = IsInDoubt(group) };

    // The census has not heard of a group that starts late, such as a journal, or that did not fit into the report.
    private bool IsInDoubt(GroupSettings group)
    {
        var copy = local.Copy;
        if (group.IsNew || group.Placing is Placing.System || copy.Group(group.Id) is not null || copy.IsCreatedLater(group.Id))
            return false;
        if (_hasSeenGap)
            return true;

        // After a restart, an unknown group in the settings is new. A late one may only never have started since the census.
        if (_startedWithNode.Contains(group.Id) || CensusGap.In(copy) is not { } gap)
            return false;
        var (keyspace, _) = ShardNames.OwnerOf(group.Id);
        return group.Placing is not Placing.Shard || gap.Keyspaces.Contains(keyspace);
    }

    // Groups that wait for a named member come last, so that they cannot keep the others out of the report.
    private IEnumerable<GroupSettings> Unbegun(TimeSpan now)
    {
        var waiting = _groups.Values.Select(group => group.Settings)
            .Where(group => local.Copy.NeedsNodes(group.Id, group.IsLossy)).ToList();
        waiting.ForEach(group => _groups[group.Id] = (group, _groups[group.Id].WaitsSince ?? now));
        return waiting.Where(group => MayOffer(group) || IsInDoubt(group))
            .OrderBy(group => (group.Placing is Placing.Members, !IsNamed(group)));

        bool IsNamed(GroupSettings group) => group.InitialMembers.Contains(local.Card.Name);

        // A full node lets the others begin without it, if they can.
        bool HoldsBack(GroupSettings group) => volume?.Level >= SpaceLevel.Full && local.Copy.Cluster.IsSettled
            && now - _groups[group.Id].WaitsSince < 2 * Beginnings.Patience;

        bool MayOffer(GroupSettings group) => group.Placing switch
        {
            Placing.Members when local.Copy.Cluster.IsSettled && GoneMembers.Prevent(group, local.Copy) => false,
            Placing.Members => IsNamed(group) || !local.Copy.Cluster.IsSettled,     // a census must hear of a group on dead nodes
            Placing.Copies or Placing.Shard when HoldsBack(group) => false,
            Placing.Shard => IsNamed(group)
                || (group.MayBeHere && (!local.Copy.Cluster.IsSettled || now - _groups[group.Id].WaitsSince >= SubstituteAfter)),
            _ => !local.Card.IsEdge,
        };
    }
}
