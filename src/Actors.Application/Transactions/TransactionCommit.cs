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
    private readonly int _rootGroup = groups.IndexOf(root.PersistenceId);
    private readonly TransactionJournal _rootJournal = groups.TransactionsOf(root.PersistenceId);
    private Dictionary<int, long>? _versions;

    /// <summary>True when only the journal knows the versions of the entities with drafts.</summary>
    private bool _isInDoubt;

    /// <summary>Why nothing is stored; usually null.</summary>
    public StepResult? Refusal { get; private set; }

    /// <summary>The part that the refusal names.</summary>
    public TransactionPart? Culprit { get; private set; }

    /// <summary>The first entity that no longer has the version of its part; usually null.</summary>
    public static async Task<TransactionPart?> FindOutdatedAsync(JournalGroups groups, IEnumerable<TransactionPart> reads)
    {
        var found = await Task.WhenAll(reads.GroupBy(part => groups.IndexOf(part.Id)).Select(async same =>
        {
            var journal = groups.Unchecked[same.Key].Transactions;
            var outdated = await journal.FindOutdatedAsync(same.Select(part => part.Stored)).ConfigureAwait(false);
            return outdated is null ? null : same.First(part => part.Stored == outdated);
        })).ConfigureAwait(false);
        return Array.Find(found, part => part is not null);
    }

    /// <exception cref="OperationFailedException">Nothing is stored, or with the outcome Unknown, perhaps all.</exception>
    public Task RunAsync() => parts.TrueForAll(IsInRootGroup) ? CommitInOneGroupAsync() : CommitInSeveralGroupsAsync();

    /// <summary>How a part ends, also after a failure.</summary>
    public TransactionSignal SignalFor(TransactionPart part)
    {
        if (_versions is not null && part.HasDraft)
            return new TransactionSignal(SignalKind.Stored, root.Run) { Turn = part.Turn, Version = _versions[GroupOf(part)] };
        var needsJournal = _versions is null && _isInDoubt && part.HasDraft;
        return new TransactionSignal(needsJournal ? SignalKind.GiveUp : SignalKind.Aborted, root.Run);
    }

    private static async Task TryAsync(Task step) => await step.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private int GroupOf(TransactionPart part) => groups.IndexOf(part.Id);

    private bool IsInRootGroup(TransactionPart part) => GroupOf(part) == _rootGroup;

    private async Task CommitInOneGroupAsync()
    {
        try
        {
            _isInDoubt = true;
            var result = await _rootJournal.CommitAsync(parts.ConvertAll(part => part.Stored)).ConfigureAwait(false);
            _isInDoubt = false;
            if (IsAccepted(result, parts))
                _versions = new() { [_rootGroup] = result.Value };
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
        var decidesAtOnce = parts.TrueForAll(part => part.HasDraft || IsInRootGroup(part));
        var writers = parts.Where(part => part.HasDraft && !(decidesAtOnce && IsInRootGroup(part)))
            .GroupBy(GroupOf).Select(same => same.ToList()).ToList();
        var decision = new OpenRun(root, [.. writers.Where(same => !IsInRootGroup(same[0])).Select(same => same[0].Id)]);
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
                writers.ForEach(same => _ = TryAsync(groups.TransactionsOf(same[0].Id).DropIntentsAsync(root.Run)));
        }
    }

    private async Task<StepResult> DecideAsync(OpenRun decision, bool hasNoIntents)
    {
        var own = parts.FindAll(IsInRootGroup);
        var deciding = hasNoIntents
            ? _rootJournal.CommitAndDecideAsync(decision, own.ConvertAll(part => part.Stored))
            : _rootJournal.DecideAsync(decision);
        var result = await deciding.ConfigureAwait(false);
        if (!result.IsStored)
            NoteRefusal(result, own);
        return result;
    }

    private async Task StoreInOtherGroupsAsync(OpenRun decision, long rootVersion)
    {
        try
        {
            var stores = decision.Ids.Select(id => groups.TransactionsOf(id).StoreIntentsAsync(root.Run, joinsCommits: true));
            var versions = await Task.WhenAll(stores).ConfigureAwait(false);
            _versions = new(decision.Ids.Select(groups.IndexOf).Zip(versions, KeyValuePair.Create)) { [_rootGroup] = rootVersion };
            _ = TryAsync(_rootJournal.ForgetDecisionAsync(root, joinsCommits: true));
        }
        catch (OperationFailedException e)
        {
            throw new OperationFailedException(Outcome.Unknown, $"the transaction is decided, and waits for a group: {e.Message}");
        }
    }

    private async Task<bool> TryPrepareAsync(List<List<TransactionPart>> writers)
    {
        var results = await Task.WhenAll(writers.Select(same =>
            groups.TransactionsOf(same[0].Id).PrepareAsync(root, same.ConvertAll(part => part.Stored)))).ConfigureAwait(false);
        return results.Zip(writers).All(each => IsAccepted(each.First, each.Second));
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
