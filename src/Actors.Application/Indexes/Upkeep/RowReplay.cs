using Actors.EntityRuntime;
using Actors.Persistence;
using Actors.Persistence.IndexStore;
using Actors.Persistence.Projections;
using Actors.Replication.Operations;

namespace Actors.Indexes;

/// <summary>Makes the rows of stored entities, on spare objects. It starts no entity.</summary>
internal sealed class RowReplay(HostedIndex index, EntityHost host, IServiceProvider services)
{
    /// <summary>Most histories come with their page. The others wait for the journal together.</summary>
    private const int AtOnce = 32;

    private readonly StreamOwnership _ownership = new(index.Owner, host.Classes);

    /// <summary>One set for each history, in their order.</summary>
    /// <exception cref="OperationFailedException">The journal does not answer.</exception>
    public async Task<List<RowSet>> RowsOfAsync(JournalGroups groups, JournalClient group, List<StoredHistory> histories)
    {
        var withoutOwner = histories.Where(each => each.Start.Head.Type.Length == 0).Select(each => each.PersistenceId);
        var foreign = await _ownership.FindForeignAsync(groups, withoutOwner).ConfigureAwait(false);
        List<RowSet> all = new(histories.Count);
        foreach (var some in histories.Chunk(AtOnce))
            all.AddRange(await Task.WhenAll(some.Select(RowsOfOneAsync)).ConfigureAwait(false));
        return all;

        async Task<RowSet> RowsOfOneAsync(StoredHistory history)
        {
            var owner = history.Start.Head.Type;
            var isOwn = owner.Length == 0 ? !foreign.Contains(history.PersistenceId) : owner == index.Owner.Name;
            if (isOwn && index.Owner.IdIn(history.PersistenceId) is { } id)
                return await ReplayAsync(groups, group, history, id).ConfigureAwait(false);
            var none = index.RowsOf(state: null, groups, mayFail: false);
            none.State = RowsState.Foreign;
            return none;
        }
    }

    private async Task<RowSet> ReplayAsync(JournalGroups groups, JournalClient group, StoredHistory history, string id)
    {
        try
        {
            using var factory = new EntityFactory(services, index.Owner.Class.Type, id);
            var state = host.StateOf(index.Owner);
            state.WatchInitial(factory);
            var recovery = new EntityRecovery(host, state, group, history.PersistenceId, history.Start)
            {
                Entity = factory.Renew().Entity,
                Renew = () => factory.Renew().Entity,
                Replays = null,
                FirstEvents = history.Events,
            };
            await recovery.RunAsync().ConfigureAwait(false);
            state.Shared.RequireUnchanged();
            return index.RowsOf(recovery.HasEvents ? recovery.Entity.Value : null, groups, mayFail: true);
        }
        catch (Exception e) when (e is not (OperationFailedException or OutOfMemoryException))
        {
            return index.FailureOf(e, groups);
        }
    }
}
