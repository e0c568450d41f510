using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.TransactionStore;

namespace Actors.Transactions;

/// <summary>Ends the runs that have left something in the journal. Anyone may do that at any time, and more than once.</summary>
internal static class OpenRuns
{
    extension(JournalGroups groups)
    {
        public TransactionJournal TransactionsOf(string persistenceId) => groups.Unchecked[groups.IndexOf(persistenceId)].Transactions;

        /// <summary>The start of an entity, when no earlier instance and no run can change it any more.</summary>
        /// <param name="terms">Called only if the shard has a term.</param>
        public async ValueTask<EntityStart> ReadSettledStartAsync(JournalClient journal, string id, TermKey shard, Func<ShardTerms> terms)
        {
            while (true)
            {
                var start = await journal.Entities.ReadStartAsync(id, shard).ConfigureAwait(false);
                if (start.Leftovers is not var (term, intent, decision))
                    return start;
                if (term != 0 && !await terms().IsOwnAsync(journal.Group.Id.Value, term).ConfigureAwait(false))
                    await journal.Transactions.EndTermAsync(shard, term).ConfigureAwait(false);
                else if (intent is not null)
                    await groups.ResolveAsync(journal.Transactions, intent).ConfigureAwait(false);
                else if (decision is not null)
                    await groups.FinishAsync(decision).ConfigureAwait(false);
                else
                    return start;
            }
        }

        /// <summary>Ends some of the open runs in one group. Returns true when there may be more.</summary>
        /// <param name="isDue">Gets each run that was found.</param>
        public async Task<bool> SweepAsync(JournalClient group, Predicate<RunRoot> isDue)
        {
            if (!await group.Indexes.HasLevelAsync().ConfigureAwait(false))
                return false;
            var journal = group.Transactions;
            var intents = await journal.ReadOpenAsync(TransactionQuery.Intents).ConfigureAwait(false);
            var decisions = await journal.ReadOpenAsync(TransactionQuery.Decisions).ConfigureAwait(false);
            await Task.WhenAll(
            [
                .. intents.Items.Where(run => isDue(run.Root)).Select(run => groups.ResolveAsync(journal, run.Root)),
                .. decisions.Items.Where(run => isDue(run.Root)).Select(run => groups.FinishAsync(run)),
            ]).ConfigureAwait(false);
            return intents.HasMore || decisions.HasMore;
        }

        /// <summary>Ends all runs that are open now, because an intent may have data of an erased entity.</summary>
        public async Task SweepAllAsync()
        {
            foreach (var group in groups.Count > 1 ? groups.Unchecked : [])
            {
                for (var hasMore = true; hasMore;)
                    hasMore = await groups.SweepAsync(group, isDue: _ => true).ConfigureAwait(false);
            }
        }

        private async Task ResolveAsync(TransactionJournal journal, RunRoot root)
        {
            var isDecided = await groups.TransactionsOf(root.PersistenceId).SettleAsync(root).ConfigureAwait(false);
            await (isDecided ? journal.StoreIntentsAsync(root.Run) : journal.DropIntentsAsync(root.Run)).ConfigureAwait(false);
        }

        private async Task FinishAsync(OpenRun decision)
        {
            var stores = decision.Ids.Select(id => groups.TransactionsOf(id).StoreIntentsAsync(decision.Root.Run));
            await Task.WhenAll(stores).ConfigureAwait(false);
            await groups.TransactionsOf(decision.Root.PersistenceId).ForgetDecisionAsync(decision.Root).ConfigureAwait(false);
        }
    }
}
