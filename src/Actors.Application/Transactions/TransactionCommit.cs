using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.TransactionStore;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Transactions;

/// <summary>Stores the parts of one run: in one entry, or by intents and a decision. The README has the protocol.</summary>
/// <param name="parts">The root's is among them.</param>
internal sealed class TransactionCommit(JournalGroups groups, RunRoot root, List<TransactionPart> parts)
{
    private Dictionary<string, long>? _versions;

    /// <summary>True when only the journal knows the versions of the entities with drafts.</summary>
    private bool _isInDoubt;

    /// <summary>Why nothing is stored; usually null.</summary>
    public StepResult? Refusal { get; private set; }

    /// <summary>The part that the refusal names.</summary>
    public TransactionPart? Culprit { get; private set; }

    /// <summary>The first entity that no longer has the version of its part; usually null.</summary>
    public static async Task<TransactionPart?> FindOutdatedAsync(JournalGroups groups, IEnumerable<TransactionPart> reads)
    {
        var found = await Task.WhenAll(reads.GroupBy(part => part.Group).Select(async same =>
        {
            var outdated = await groups.TransactionsOf(same.Key).FindOutdatedAsync(same.Select(part => part.Stored)).ConfigureAwait(false);
            return outdated is null ? null : same.First(part => part.Stored == outdated);
        })).ConfigureAwait(false);
        return Array.Find(found, part => part is not null);
    }

    /// <exception cref="OperationFailedException">Nothing is stored, or with the outcome Unknown, perhaps all.</exception>
    public Task RunAsync() => parts.TrueForAll(part => part.Group == root.Group) ? CommitInOneGroupAsync() : CommitInSeveralGroupsAsync();

    /// <summary>How a part ends, also after a failure.</summary>
    public TransactionSignal SignalFor(TransactionPart part)
    {
        if (_versions is not null && part.HasDraft)
            return new TransactionSignal(SignalKind.Stored, root.Run) { Turn = part.Turn, Version = _versions[part.Group] };
        var needsJournal = _versions is null && _isInDoubt && part.HasDraft;
        return new TransactionSignal(needsJournal ? SignalKind.GiveUp : SignalKind.Aborted, root.Run);
    }

    private async Task CommitInOneGroupAsync()
    {
        var journal = groups.TransactionsOf(root.Group);
        try
        {
            _isInDoubt = true;
            var result = await journal.CommitAsync(parts.ConvertAll(part => part.Stored)).ConfigureAwait(false);
            _isInDoubt = false;
            if (IsAccepted(result, parts))
                _versions = new() { [root.Group] = result.Value };
        }
        catch (OperationFailedException e) when (e.NotApplied)
        {
            _isInDoubt = false;
            throw;
        }
    }

    private async Task CommitInSeveralGroupsAsync()
    {
        var writers = parts.Where(part => part.HasDraft).GroupBy(part => part.Group).ToDictionary(same => same.Key, same => same.ToList());
        var decision = new OpenRun(root, [.. writers.Keys.Where(group => group != root.Group)]);
        _isInDoubt = true;
        var isPrepared = false;
        try
        {
            isPrepared = await TryPrepareAsync(writers).ConfigureAwait(false) && await AreReadsCurrentAsync().ConfigureAwait(false);
        }
        finally
        {
            // The entities and the sweeper drop what this leaves.
            if (!isPrepared)
                _ = groups.DropIntentsAsync(root.Run, writers.Keys);
        }

        if (!isPrepared)
            return;
        var decided = await groups.TransactionsOf(root.Group).DecideAsync(decision).ConfigureAwait(false);
        if (!decided.IsStored)
        {
            Refusal = decided;
            return;
        }

        await StoreInOtherGroupsAsync(decision, decided.Value).ConfigureAwait(false);
    }

    private async Task StoreInOtherGroupsAsync(OpenRun decision, long rootVersion)
    {
        try
        {
            var versions = await groups.StoreIntentsAsync(decision).ConfigureAwait(false);
            _versions = new(decision.Names.Zip(versions, KeyValuePair.Create)) { [root.Group] = rootVersion };
            _ = groups.TryForgetAsync(root);
        }
        catch (OperationFailedException e)
        {
            throw new OperationFailedException(Outcome.Unknown, $"the transaction is decided, and waits for a group: {e.Message}");
        }
    }

    private async Task<bool> TryPrepareAsync(Dictionary<string, List<TransactionPart>> writers)
    {
        var results = await Task.WhenAll(writers.Select(each =>
            groups.TransactionsOf(each.Key).PrepareAsync(root, each.Value.ConvertAll(part => part.Stored)))).ConfigureAwait(false);
        return results.Zip(writers.Values).All(each => IsAccepted(each.First, each.Second));
    }

    // This must follow the intents. Otherwise two runs could each read what the other one changes.
    private async Task<bool> AreReadsCurrentAsync()
    {
        Culprit = await FindOutdatedAsync(groups, parts.Where(part => !part.HasDraft)).ConfigureAwait(false);
        Refusal = Culprit is null ? null : new StepResult(CommitResult.Fenced);
        return Culprit is null;
    }

    private bool IsAccepted(StepResult result, List<TransactionPart> submitted)
    {
        if (result.IsStored)
            return true;
        Refusal = result;
        Culprit = result.NamesIndex ? null : submitted[(int)result.Value];
        return false;
    }
}
