using System.Collections.Concurrent;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Actors.Storage;

namespace Actors.Clustering;

/// <summary>Writes an <see cref="Absence"/> for each of this node's groups and keyspaces that its program lacks.</summary>
/// <remarks>The node writes the rows itself, because the leader of the root may run a version that does not know them.</remarks>
internal sealed class AbsenceReporter(
    LocalRoot local, RootTable table, ReplicationHandle started, IStore store, Func<GroupId, GroupHandle> clientOf)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<string, bool> _expected = [];
    private readonly ConcurrentDictionary<(string Name, bool IsKeyspace, int Generation), bool> _unstartable = [];
    private RootCopy? _complete;        // the program has everything in this copy

    /// <summary>True for a group that has the program's data, although the program lacks it. Nobody can delete it then.</summary>
    public Func<string, Task<bool>> IsStillNeededAsync { get; set; } = _ => Task.FromResult(false);

    /// <summary>Call it when the program has added its groups and keyspaces. A node that still starts reports nothing.</summary>
    public void Start(Jobs jobs) => jobs.Repeat("report the groups that the program lacks", Pause, _ => ReportAsync());

    /// <summary>Notes a group that the program has, but starts only later.</summary>
    public void Expect(string group) => _expected[group] = true;

    /// <summary>Notes a created group or keyspace that this program cannot start, usually because it lacks the state machine.</summary>
    public void NoteUnstartable(Definition created)
    {
        _unstartable[(created.Name, created.IsKeyspace, created.Generation)] = true;
        _complete = null;
    }

    private async Task ReportAsync()
    {
        var copy = local.Copy;
        if (ReferenceEquals(copy, _complete) || !MayReport(copy))
            return;
        var recorded = OwnIn(copy);
        var lacked = DeclaredSet.In(copy).Where(set => Lacks(set) && set.WitnessesIn(copy).Contains(local.Card.Name)).ToList();
        List<RootRow> rows = [.. recorded.Values.Where(each => Has(each.Name, each.IsKeyspace)).Select(each => each.ToTombstone())];
        foreach (var set in lacked.Where(set => recorded.GetValueOrDefault((set.Name, set.IsKeyspace))?.Generation != set.Generation))
        {
            if (!set.IsKeyspace && await IsStillNeededAsync(set.Name).ConfigureAwait(false))
                Expect(set.Name);
            else if (!await IsInLegacyCatalogAsync(copy, set).ConfigureAwait(false) && BytesOf(set) is { } bytes)
                rows.Add(new Absence(set.Name, set.IsKeyspace, local.Card.WithoutDetails(), bytes, set.Generation).ToRow());
        }

        if (rows.Count > 0)
            await table.ChangeAsync(now => MayReport(now) ? rows.Where(row => !now.Has(row)) : []).ConfigureAwait(false);
        else if (lacked.Count == 0)
            _complete = copy;
    }

    private bool MayReport(RootCopy copy) => local.Refusal is null && copy.Cluster.IsSettled && copy.IsLastStart(local.Card);

    private Dictionary<(string, bool), Absence> OwnIn(RootCopy copy) =>
        Absence.In(copy).Where(each => each.Run.Name == local.Card.Name).ToDictionary(each => (each.Name, each.IsKeyspace));

    private bool Lacks(DeclaredSet set) => !Has(set.Name, set.IsKeyspace)
        && (!set.IsCreated || _unstartable.ContainsKey((set.Name, set.IsKeyspace, set.Generation)));

    private bool Has(string name, bool isKeyspace)
    {
        if (isKeyspace)
            return started.FindKeyspace(name) is not null;

        // The root may not know yet that an adopted group is a shard.
        var group = new GroupId(name);
        return started.Has(group) || _expected.ContainsKey(name) || Has(GroupDescriptor.FromName(group).Owner, isKeyspace: true);
    }

    // Such a group was created. Its definition reaches the root some time after the upgrade.
    private async Task<bool> IsInLegacyCatalogAsync(RootCopy copy, DeclaredSet set)
    {
        if (set is not { IsKeyspace: false, IsCreated: false, Generation: 1 } || copy.Group(ReleasedCatalog.Group) is null)
            return false;
        return await new ClusterTable(clientOf(ReleasedCatalog.Group)).ReadAsync(set.Name).ConfigureAwait(false) is not null;
    }

    /// <summary>Null when the disk has failed. The replicas report that.</summary>
    private long? BytesOf(DeclaredSet set)
    {
        try
        {
            return set.Groups.Select(record => new GroupKeys(record.Group))
                .Sum(keys => store.EstimateBytes(Table.State, keys.Begin, keys.End) + store.EstimateBytes(Table.Log, keys.Begin, keys.End));
        }
        catch (StoreFailedException)
        {
            return null;
        }
    }
}
