using System.Text;
using Actors.EntityRuntime;
using Actors.Persistence;
using Actors.Persistence.IndexStore;
using Actors.Replication.Operations;
using Akka.Cluster;

namespace Actors.Indexes;

/// <summary>What an operator and the health check see of the indexes, and what an operator can change.</summary>
/// <param name="host">Null on a node without an <see cref="Entity{TState}"/>.</param>
internal sealed class IndexAdmin(
    IReadOnlyDictionary<HostedIndex, IndexReader> readers, EntityHost? host, IServiceProvider services)
{
    private const int MaxFindings = 20;

    private static readonly TimeSpan HealthLimit = TimeSpan.FromMilliseconds(500);

    public IEnumerable<HostedIndex> All => readers.Keys;

    /// <summary>Null on a node without entities, and while their journal is not known.</summary>
    public JournalGroups? Groups => host?.Journal.Known;

    public IndexReader ReaderOf(HostedIndex index) => readers[index];

    /// <summary>A group that does not answer is left to the check <c>replication</c>.</summary>
    public async Task<List<string>> FindTroublesAsync(CancellationToken stop)
    {
        var troubles = await Task.WhenAll(All.Select(index => FindTroubleAsync(index, stop))).ConfigureAwait(false);
        return [.. troubles.OfType<string>()];
    }

    public async Task<IndexList> ListAsync(CancellationToken cancellation)
    {
        List<IndexDocument> documents = [];
        foreach (var index in All)
            documents.Add(await DescribeAsync(index, cancellation).ConfigureAwait(false));
        var others = await FindUnusedAsync().ConfigureAwait(false);
        foreach (var unused in others.GroupBy(each => each.Index.Definition.Id, each => each.Index))
        {
            var definition = unused.First().Definition;
            var state = IsOfOtherMember(definition) ? "elsewhere" : "unused";
            var rows = unused.Sum(each => each.Total.Rows);
            documents.Add(new IndexDocument(definition.Name, definition.Owner.Type, state, Unique: false, Keys: [], rows)
            {
                Stale = unused.Sum(each => each.Stale),
                Failed = unused.Sum(each => each.Failed),
                LeftOut = unused.Sum(each => each.LeftOut),
            });
        }

        return new IndexList([.. documents.OrderBy(each => each.Name, StringComparer.Ordinal)]);
    }

    /// <summary>Deletes the indexes with a name that no member has. False when there is none.</summary>
    public async Task<bool> DropAsync(string name)
    {
        var unused = (await FindUnusedAsync().ConfigureAwait(false))
            .FindAll(each => each.Index.Definition.Name == name && !IsOfOtherMember(each.Index.Definition));
        await Task.WhenAll(unused.Select(each => each.Group.Indexes.DropAsync(each.Index.Definition))).ConfigureAwait(false);
        return unused.Count > 0;
    }

    /// <summary>False unless the entity has failed.</summary>
    public Task<bool> LeaveOutAsync(HostedIndex index, string id)
    {
        var persistenceId = index.Owner.PersistenceIdOf(id);
        return Groups!.Unchecked[Groups.IndexOf(persistenceId)].Indexes.LeaveOutAsync(index.In(Groups).Definition, persistenceId);
    }

    /// <summary>Replays one page of a group's entities, and compares their rows with the stored ones.</summary>
    /// <param name="after">A persistence id; empty for the first page.</param>
    /// <returns>Null in place of the next such id at the end of the group.</returns>
    public async Task<IndexCheck> CheckAsync(HostedIndex index, int group, string after)
    {
        var groups = Groups!;
        var journal = groups.Unchecked[group];
        byte[] from = after.Length == 0 ? [] : [.. Encoding.UTF8.GetBytes(after), 0];
        var page = await journal.Indexes.ReadHistoriesAsync(index.In(groups).Definition, from).ConfigureAwait(false);
        var made = await new RowReplay(index, host!, services).RowsOfAsync(groups, journal, page.Items).ConfigureAwait(false);
        var differences =
            from pair in page.Items.Zip(made)
            let problem = DifferenceOf(pair.First.Listed, pair.Second)
            where problem is not null
            select new IndexFinding(index.Owner.IdIn(pair.First.PersistenceId)!, problem);
        var own = made.Count(rows => rows.State is not RowsState.Foreign);
        return new IndexCheck(own, [.. differences], page.HasMore ? page.Items[^1].PersistenceId : null);
    }

    private static string? DifferenceOf(RowSet? stored, RowSet made) => (stored?.State, made.State) switch
    {
        (_, RowsState.Foreign) => null,
        (_, RowsState.Failed) => made.Failure,
        (null, _) => made.Rows.Count == 0 ? null : "it has no rows yet",
        (not RowsState.Current, _) => "its rows wait for the builder",
        _ => stored!.HasSameRowsAs(made.Rows.ConvertAll(row => row.Listed())) ? null : "its stored rows differ from those of its events",
    };

    private static string StateOf(IndexStatus[] groups) => groups switch
    {
        _ when groups.Any(each => each.LacksRows || each.Index is { IsBuilt: false } or { MayLackClaims: true }) => "building",
        _ when groups.Any(each => each.Index?.Failed > 0) => "failed",
        _ when groups.Any(each => each.Index?.Stale > 0) => "stale",
        _ when groups.Any(each => each.Index is { Cursor: not null } or { HasOtherCode: true }) => "refreshing",
        _ => "ready",
    };

    private bool IsOfOtherMember(IndexDefinition index) =>
        Cluster.Get(host!.System).State.Members.Any(member => member.HasRole(HostedIndex.RoleOf(index.Name, index.Layout)));

    private async Task<string?> FindTroubleAsync(HostedIndex index, CancellationToken stop)
    {
        if (Groups is not { } groups)
            return null;
        string? trouble;
        try
        {
            var all = await index.In(groups).StatusAsync().WaitAsync(HealthLimit, stop).ConfigureAwait(false);
            trouble = all.Select(TroubleIn).FirstOrDefault(each => each is not null);
        }
        catch (Exception e) when (e is OperationFailedException or TimeoutException)
        {
            trouble = JournalMachine.UnknownQuery.Matches(e.Message) ? IndexIncompleteException.WhyBelowLevel : null;
        }

        return trouble is null ? null : $"the index '{index.Name}': {trouble}";

        static string? TroubleIn(IndexStatus group) => group switch
        {
            { LacksRows: true } => IndexQueries.NotBegun,
            { Index.Duplicates: > 0 } =>
                group.Index.WhyIncomplete(allowsStale: false) ?? "entities have the same unique key: see 'actors indexes'",
            _ => group.Index?.WhyIncomplete(allowsStale: false),
        };
    }

    private async Task<List<(JournalClient Group, IndexState Index)>> FindUnusedAsync()
    {
        var groups = Groups!;
        var known = All.Select(index => index.In(groups).Definition.Id).ToHashSet();
        var all = await Task.WhenAll(groups.Unchecked.Select(group => group.Indexes.StatusAsync(index: null))).ConfigureAwait(false);
        return
        [
            .. from each in groups.Unchecked.Zip(all)
               from index in each.Second.Catalog.All
               where !known.Contains(index.Definition.Id)
               select (each.First, index),
        ];
    }

    private async Task<IndexDocument> DescribeAsync(HostedIndex index, CancellationToken cancellation)
    {
        var all = await index.In(Groups!).StatusAsync().ConfigureAwait(false);
        List<IndexState> states = [.. all.Select(each => each.Index).OfType<IndexState>()];
        var state = StateOf(all);
        List<IndexFinding> findings = [];
        foreach (var (group, status) in Groups!.Unchecked.Zip(all).Where(each => each.Second.Index is not null))
            findings.AddRange(await ReadMarksAsync(index, group, status.Index!).ConfigureAwait(false));
        if (state is not "building" && states.Exists(each => each.Duplicates > 0))
            findings.InsertRange(0, await FindDuplicatesAsync(index, cancellation).ConfigureAwait(false));
        string[] keys = [.. index.Layout.Keys.Select(key => key.Member.Name)];
        return new IndexDocument(index.Name, index.Owner.Name, state, index.Layout.IsUnique, keys, states.Sum(each => each.Total.Rows))
        {
            Walked = states.Sum(each => each.Walked),
            Ids = all.Sum(each => each.Ids),
            Stale = states.Sum(each => each.Stale),
            Failed = states.Sum(each => each.Failed),
            LeftOut = states.Sum(each => each.LeftOut),
            Findings = [.. findings.Take(2 * MaxFindings)],
        };
    }

    private static async Task<List<IndexFinding>> ReadMarksAsync(HostedIndex index, JournalClient group, IndexState state)
    {
        List<IndexFinding> findings = [];
        (RowsState Mark, long Count, string Text)[] kinds =
        [
            (RowsState.Failed, state.Failed, "failed: "),
            (RowsState.LeftOut, state.LeftOut, "left out"),
            (RowsState.Stale, state.Stale, "stale"),
        ];
        foreach (var (mark, _, text) in kinds.Where(kind => kind.Count > 0))
        {
            var marks = await group.Indexes.ReadMarksAsync(state, mark, from: []).ConfigureAwait(false);
            findings.AddRange(marks.Items.Take(MaxFindings)
                .Select(each => new IndexFinding(index.Owner.IdIn(Encoding.UTF8.GetString(each.Id))!, text + each.Failure)));
        }

        return findings;
    }

    // Only an index with duplicates is read as a whole. Its order puts them side by side.
    private async Task<List<IndexFinding>> FindDuplicatesAsync(HostedIndex index, CancellationToken cancellation)
    {
        List<IndexFinding> findings = [];
        var first = new KeyFilter(index.Layout, conditions: []).Page(IndexLimits.PageRows, after: null, allowsStale: true);
        ReadOnlyMemory<byte> before = default;
        for (var read = first; findings.Count < MaxFindings;)
        {
            var page = await readers[index].ReadAsync(read, cancellation).ConfigureAwait(false);
            foreach (var position in page.Entries.Select(entry => entry.Position))
            {
                var isRepeated = !before.IsEmpty && IndexKeys.KeyAt(before.Span).SequenceEqual(IndexKeys.KeyAt(position.Span));
                if (isRepeated && !index.Layout.HasNull(IndexKeys.KeyAt(position.Span)))
                    findings.Add(new IndexFinding(IndexKeys.IdAt(position.Span), $"has the same key as '{IndexKeys.IdAt(before.Span)}'"));
                before = position;
            }

            if (page.Last.IsEmpty)
                break;
            read = first.After(page.Last.Span);
        }

        return [.. findings.Take(MaxFindings)];
    }
}
