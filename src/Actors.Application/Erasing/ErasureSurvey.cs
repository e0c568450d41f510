using Actors.Clustering;
using Actors.EntityRuntime;
using Actors.Indexes;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.Moves;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Transactions;

namespace Actors.Erasing;

/// <summary>An open erasure, with the index of its group in the journal.</summary>
internal sealed record Erasure(OpenErasure Open, int Group);

/// <summary>Reads the open erasures of the entities' journal, and asks who still holds their data.</summary>
/// <remarks>Each call throws an <see cref="OperationFailedException"/> when a group does not answer.</remarks>
internal sealed class ErasureSurvey(ClusterNode node, PluginData journal, IReadOnlyCollection<HostedClass> entities, ReadModels readModels)
{
    private const int QueriesAtOnce = 32;
    private const string MoveCure = "call JournalMove.PrepareAsync again, or delete that journal";

    private static readonly TimeSpan CopyTimeout = TimeSpan.FromSeconds(10);

    private static readonly Holder Undelivered =
        new("a message or an effect of an erased entity is not delivered yet: see 'actors backlog'", MayPass: true);

    /// <summary>Null until this node knows the groups.</summary>
    public string? FirstGroup => journal.Known?.Names[0];

    /// <summary>None before the first write.</summary>
    public async Task<List<ErasureJournal>> GroupsAsync() =>
        [.. (await journal.FindAsync().ConfigureAwait(false))?.Unchecked.Select(client => new ErasureJournal(client)) ?? []];

    /// <summary>True when the journal of the entities has this group.</summary>
    public bool HasGroup(string name) => journal.Known?.Names.Contains(name) is true;

    /// <summary>A group of the journal that may have erasures without a ledger; usually null.</summary>
    public async Task<string?> FindGroupBelowLevelAsync()
    {
        var groups = entities.Count == 0 ? null : await journal.FindAsync().ConfigureAwait(false);
        foreach (var client in groups?.Unchecked ?? [])
        {
            if ((await client.LayoutAsync().ConfigureAwait(false)).Level < JournalMachine.TenthLevel)
                return client.Group.Id.Value;
        }

        return null;
    }

    public async Task<List<Erasure>> ReadOpenAsync()
    {
        List<Erasure> all = [];
        foreach (var (index, group) in (await GroupsAsync().ConfigureAwait(false)).Index())
            all.AddRange((await group.ReadOpenAsync().ConfigureAwait(false)).Select(open => new Erasure(open, index)));
        return all;
    }

    /// <summary>The holders of each erasure that has any.</summary>
    public async Task<Dictionary<Erasure, List<Holder>>> FindHoldersAsync(IReadOnlyCollection<Erasure> erasures, CancellationToken stop)
    {
        Dictionary<Erasure, List<Holder>> found = [];
        if (erasures.Count == 0)
            return found;
        var groups = await GroupsAsync().ConfigureAwait(false);
        // No erasure reaches a journal that was restored under another name, and only the next copy reaches the target of a move.
        var others = OtherJournals();
        var copies = others.FindAll(other => RestoredCopy.In(node.Root!.Local.Copy, other.Group.Id.Name.Value) is not null);
        var targets = others.Count == 0 ? [] : await MoveTraces.FindTargetsAsync(journal.Known!, others).ConfigureAwait(false);
        var projectionsOf = await readModels.ReadAsync(stop).ConfigureAwait(false);
        foreach (var some in erasures.Chunk(QueriesAtOnce))
        {
            var all = await Task.WhenAll(some.Select(HoldersOfAsync)).WaitAsync(stop).ConfigureAwait(false);
            foreach (var (erasure, holders) in some.Zip(all).Where(each => each.Second.Count > 0))
                found[erasure] = holders;
        }

        return found;

        async Task<List<Holder>> HoldersOfAsync(Erasure erasure)
        {
            List<Holder> holders = [.. projectionsOf(erasure.Open, erasure.Group)];
            if (await HasBacklogAsync(erasure, groups).ConfigureAwait(false))
                holders.Add(Undelivered);
            foreach (var copy in copies)
            {
                if (await copy.HighestAsync(erasure.Open.Id).ConfigureAwait(false) > 0)
                    holders.Add(new Holder($"the restored copy '{copy.Group.Id.Name}' has an erased entity: delete it", MayPass: false));
            }

            foreach (var target in targets)
            {
                if (await MoveTraces.LacksAsync(target, erasure.Open).ConfigureAwait(false))
                    holders.Add(new Holder($"a move has copied an erased entity to '{target.Group.Id.Name}': {MoveCure}", MayPass: false));
            }

            return holders;
        }
    }

    /// <summary>Removes the intents of open transactions, and the hashes of the unique keys that erased entities had.</summary>
    public async Task SweepAsync(CancellationToken stop)
    {
        if (await journal.FindAsync().ConfigureAwait(false) is not { } groups)
            return;
        await groups.SweepAllAsync().ConfigureAwait(false);
        await ClaimSweeper.SweepAllAsync(groups, stop).ConfigureAwait(false);
    }

    /// <summary>Records that no node's file has their data.</summary>
    public async Task CompleteAsync(IEnumerable<Erasure> erasures)
    {
        var groups = await GroupsAsync().ConfigureAwait(false);
        foreach (var same in erasures.GroupBy(each => each.Group, each => each.Open))
            await groups[same.Key].CompleteAsync(same).ConfigureAwait(false);
    }

    private static bool IsFromBefore(Parcel parcel, OpenErasure erasure) => parcel.Kind is ParcelKind.Message
        ? parcel.From.PersistenceId == erasure.Id && PayloadStamp.Split(parcel.Payload).Stamp.Erasure < erasure.Mark
        : parcel.IsErasedBy(erasure.Mark);

    private List<JournalClient> OtherJournals() => node.Root?.Local.Copy is not { } root ? [] :
    [
        .. from id in root.Groups.Keys
           where node.DescriptorOf(id)?.Kind is GroupKind.Journal && !HasGroup(id.Name.Value)
           select new JournalClient(node.ClientOf(id), node.Time, CopyTimeout),
    ];

    // Its own group comes first, because a message leaves that only when another one has it.
    private async Task<bool> HasBacklogAsync(Erasure erasure, List<ErasureJournal> groups)
    {
        List<IdFormat> targets = [.. entities.Select(entity => entity.Ids)];
        foreach (var group in groups.Prepend(groups[erasure.Group]).Distinct())
        {
            var items = await group.Entities.ReadWaitingAsync(erasure.Open.Id, targets).ConfigureAwait(false);
            if (items.Exists(item => IsFromBefore(Parcel.Decode(item.Row.Command), erasure.Open)))
                return true;
        }

        return false;
    }
}
