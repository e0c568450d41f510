using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.IndexStore;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Indexes;

/// <summary>Gives the commits of one running entity their rows, and gets them past its unique indexes.</summary>
internal sealed class EntityIndexer(HostedIndex[] indexes, JournalGroups groups)
{
    /// <summary>A write that needs no new key waits at most so long for other groups. Then it leaves its rows to the builder.</summary>
    private static readonly TimeSpan MaxDetour = TimeSpan.FromSeconds(1);

    /// <summary>Paces a <c>Tell</c> that runs again and again.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>The unique keys of the committed state in each index. Null where that state cannot be indexed.</summary>
    private readonly byte[][]?[] _held = new byte[][]?[indexes.Length];

    private bool _hasEvents;

    /// <summary>True when the journal has refused a draft, because it lacks an index or a claim.</summary>
    public bool NeedsCure { get; set; }

    /// <param name="state">Null for an entity without events.</param>
    public void OnRecovered(object? state)
    {
        Array.Clear(_held);
        _hasEvents = false;
        OnCommitted(RowsOf(state), hasEvents: state is not null);
    }

    /// <param name="rows">From <see cref="RowsOf"/>.</param>
    /// <param name="hasEvents">After an erasure, the entity recovers again.</param>
    public void OnCommitted(List<RowSet> rows, bool hasEvents)
    {
        _hasEvents |= hasEvents;
        for (var i = 0; i < rows.Count; i++)
            _held[i] = rows[i].State is RowsState.Failed ? null : [.. rows[i].Rows.Where(row => row.IsUnique).Select(row => row.Key)];
    }

    /// <summary>The rows for a commit without events. It raises the version, so a busy entity would outrun the builder.</summary>
    public List<RowSet> RowsOfUnchanged(object state) => RowsOf(_hasEvents ? state : null);

    /// <summary>Throws when the rows cannot be made, unless those of the committed state could not either.</summary>
    /// <inheritdoc cref="OnRecovered" path="/param"/>
    public List<RowSet> RowsOf(object? state)
    {
        List<RowSet> all = new(indexes.Length);
        foreach (var (index, held) in indexes.Zip(_held))
        {
            var rows = index.RowsOf(state, groups, mayFail: held is null);
            foreach (var row in rows.Rows)
                row.IsGained = row.IsUnique && held?.Any(key => key.SequenceEqual(row.Key)) is not true;
            all.Add(rows);
        }

        return all;
    }

    /// <summary>As <see cref="EntityJournal.CommitAsync"/>, but no result is that of an index.</summary>
    /// <exception cref="KeyTakenException">Nothing is stored.</exception>
    /// <exception cref="IndexIncompleteException">Nothing is stored.</exception>
    public async Task<(CommitResult Result, long Version)> CommitAsync(JournalClient journal, string id, EntityCommit commit)
    {
        try
        {
            commit.Indexes = [.. commit.Indexes];
            await PrepareAsync(journal, commit).ConfigureAwait(false);
            for (var attempt = 0; ; attempt++)
            {
                var (result, subject) = await journal.Entities.CommitAsync(id, commit).ConfigureAwait(false);
                if (result is CommitResult.Stored or CommitResult.Fenced or CommitResult.OutboxFull)
                    return (result, subject);
                var rows = commit.Indexes.Find(each => each.Index == subject)!;
                var mayTryAgain = attempt < 3 * indexes.Length;
                if (!mayTryAgain || !await TryCureAsync(result, rows, journal, commit).ConfigureAwait(false))
                    LeaveOut(rows, commit, IndexIncompleteException.Building);
            }
        }
        catch (KeyTakenException taken)
        {
            IndexMeter.CountTaken(taken.Index);
            throw;
        }
        catch (IndexIncompleteException)
        {
            await Task.Delay(Pause).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Does for the draft of a transaction all that <see cref="CommitAsync"/> does before the commit.</summary>
    /// <inheritdoc cref="CommitAsync" path="/exception"/>
    public async ValueTask PrepareDraftAsync(JournalClient journal, EntityCommit commit, long run)
    {
        var owner = commit.PersistenceId.ToArray();
        foreach (var rows in commit.Indexes)
        {
            var index = IndexOf(rows);
            if (NeedsCure)
                await CureAsync(index, rows).ConfigureAwait(false);
            if (index.Definition.UsesClaims && rows.GainsKeys)
                await index.Keys.TakeAsync(rows, owner, commit.Head.Version, run).ConfigureAwait(false);
        }

        NeedsCure = false;

        Task CureAsync(IndexGroups index, RowSet rows) =>
            index.Definition.UsesClaims ? ClaimHeldAsync(index, rows, commit) : index.DeclareAsync(journal);
    }

    private IndexGroups IndexOf(RowSet rows) => indexes.Select(index => index.In(groups)).First(index => index.Definition.Id == rows.Index);

    // The journal then lists the entity as stale.
    private void LeaveOut(RowSet rows, EntityCommit commit, Func<IndexDefinition, Exception> refusal)
    {
        if (rows.GainsKeys)
            throw refusal(IndexOf(rows).Definition);
        commit.Indexes.Remove(rows);
    }

    private async ValueTask PrepareAsync(JournalClient journal, EntityCommit commit)
    {
        if (!await journal.Indexes.HasLevelAsync().ConfigureAwait(false))
            commit.Indexes.ToList().ForEach(rows => LeaveOut(rows, commit, IndexIncompleteException.BelowLevel));
        if (groups.Count == 1)
            return;
        foreach (var rows in commit.Indexes.Where(rows => rows.GainsKeys))
            await IndexOf(rows).Keys.TakeAsync(rows, commit.PersistenceId.ToArray(), commit.Head.Version).ConfigureAwait(false);
    }

    private async Task<bool> TryCureAsync(CommitResult result, RowSet rows, JournalClient journal, EntityCommit commit)
    {
        var index = IndexOf(rows);
        var cure = result switch
        {
            CommitResult.Taken => throw new KeyTakenException(index.Definition.Name),
            CommitResult.Incomplete => throw IndexIncompleteException.Building(index.Definition),
            CommitResult.Undeclared => index.DeclareAsync(journal),
            CommitResult.Unclaimed => ClaimAllAsync(index, rows, commit),
            _ => throw new InvariantViolation($"a commit has the unknown result {result:D}"),
        };
        try
        {
            var mayGiveUp = index.Definition.UsesClaims && !rows.GainsKeys;
            await (mayGiveUp ? cure.WaitAsync(MaxDetour) : cure).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is TimeoutException or OperationFailedException or IndexIncompleteException && !rows.GainsKeys)
        {
            return false;
        }
    }

    private static async Task ClaimAllAsync(IndexGroups index, RowSet rows, EntityCommit commit)
    {
        await ClaimHeldAsync(index, rows, commit).ConfigureAwait(false);
        if (rows.GainsKeys)
            await index.Keys.TakeAsync(rows, commit.PersistenceId.ToArray(), commit.Head.Version).ConfigureAwait(false);
    }

    private static async Task ClaimHeldAsync(IndexGroups index, RowSet rows, EntityCommit commit)
    {
        var epoch = (await index.AlignAsync().ConfigureAwait(false))[0].Epoch;
        await index.Keys.AddAsync(rows, commit.PersistenceId.ToArray(), commit.Head.Version, epoch).ConfigureAwait(false);
    }
}
