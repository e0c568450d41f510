using Actors.Persistence;
using Actors.Persistence.TransactionStore;

namespace Actors.Transactions;

/// <summary>The terms of one instance of a shard, by the groups of the journal. The README says what they prevent.</summary>
internal sealed class ShardTerms(TermKey key)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Task<long>> _terms = [];

    public TermKey Key => key;

    /// <summary>The present term. Only the first call stores one.</summary>
    public Task<long> BeginAsync(JournalClient journal)
    {
        lock (_lock)
        {
            var group = journal.Group.Id.Value;
            if (_terms.GetValueOrDefault(group) is not { IsFaulted: false } term)
                _terms[group] = term = journal.Transactions.BeginTermAsync(key);
            return term;
        }
    }

    public async ValueTask<bool> IsOwnAsync(string group, long term)
    {
        Task<long>? own;
        lock (_lock)
            own = _terms.GetValueOrDefault(group);
        if (own is null)
            return false;
        await ((Task)own).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return own.IsCompletedSuccessfully && await own.ConfigureAwait(false) == term;
    }

    /// <summary>From now on, that term counts as the one of another shard.</summary>
    public void Abandon(string group, long term)
    {
        lock (_lock)
        {
            if (_terms.GetValueOrDefault(group) is { IsCompletedSuccessfully: true } own && own.Result == term)
                _terms.Remove(group);
        }
    }
}
