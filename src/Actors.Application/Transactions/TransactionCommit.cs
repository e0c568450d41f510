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

    // Without reads in other groups, the root's group needs no intents: its one entry is the moment at which all versions hold.
    private async Task CommitInSeveralGroupsAsync()
    {
        var decidesAtOnce = parts.TrueForAll(part => part.HasDraft || part.Group == root.Group);
        var writers = parts.Where(part => part.HasDraft && !(decidesAtOnce && part.Group == root.Group))
            .GroupBy(part => part.Group).ToDictionary(same => same.Key, same => same.ToList());
        var decision = new OpenRun(root, [.. writers.Keys.Where(group => group != root.Group)]);
        _isInDoubt = true;
        var mayBeDecided = false;
        try
        {
            var isPrepared = await TryPrepareAsync(writers).ConfigureAwait(false);
            mayBeDecided = isPrepared && (decidesAtOnce || await AreReadsCurrentAsync().ConfigureAwait(false));
            if (!mayBeDecided)
                return;
            var decided = await DecideAsync(decision, decidesAtOnce).ConfigureAwait(false);
            mayBeDecided = decided.IsStored;
            if (decided.IsStored)
                await StoreInOtherGroupsAsync(decision, decided.Value).ConfigureAwait(false);
        }
        finally
        {
            // The entities and the sweeper drop what this leaves.
            if (!mayBeDecided)
                _ = groups.DropIntentsAsync(root.Run, writers.Keys);
        }
    }

    private async Task<StepResult> DecideAsync(OpenRun decision, bool hasNoIntents)
    {
        var journal = groups.TransactionsOf(root.Group);
        var own = parts.FindAll(part => part.Group == root.Group);
        var deciding = hasNoIntents
            ? journal.CommitAndDecideAsync(decision, own.ConvertAll(part => part.Stored))
            : journal.DecideAsync(decision);
        var result = await deciding.ConfigureAwait(false);
        if (!result.IsStored)
            NoteRefusal(result, own);
        return result;
    }

    private async Task StoreInOtherGroupsAsync(OpenRun decision, long rootVersion)
    {
        try
        {
            var stores = decision.Names.Select(group => groups.TransactionsOf(group).StoreIntentsAsync(root.Run, joinsCommits: true));
            var versions = await Task.WhenAll(stores).ConfigureAwait(false);
            _versions = new(decision.Names.Zip(versions, KeyValuePair.Create)) { [root.Group] = rootVersion };
            _ = TryForgetAsync();
        }
        catch (OperationFailedException e)
        {
            throw new OperationFailedException(Outcome.Unknown, $"the transaction is decided, and waits for a group: {e.Message}");
        }
    }

    private async Task TryForgetAsync() => await groups.TransactionsOf(root.Group).ForgetDecisionAsync(root, joinsCommits: true)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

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
        if (!result.IsStored)
            NoteRefusal(result, submitted);
        return result.IsStored;
    }

    private void NoteRefusal(StepResult result, List<TransactionPart> submitted)
    {
        Refusal = result;
        Culprit = result.NamesIndex || result.Result is CommitResult.Aborted ? null : submitted[(int)result.Value];
    }
}
