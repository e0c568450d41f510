using Actors.Persistence;
using Actors.Persistence.IndexStore;

namespace Actors.Indexes;

/// <summary>One index in all groups of its journal.</summary>
/// <param name="code">See <see cref="HostedIndex.Code"/>.</param>
internal sealed class IndexGroups(IndexDefinition definition, long code, JournalGroups groups)
{
    private readonly Lock _lock = new();
    private Task _running = Task.CompletedTask;
    private Task<IndexStatus[]>? _waiting;

    public IndexDefinition Definition => definition;

    public JournalGroups Groups => groups;

    public UniqueKeys Keys => field ??= new UniqueKeys(this);

    /// <summary>The answers of a read that begins after this call. Callers share it, so a busy node has one at a time.</summary>
    public Task<IndexStatus[]> StatusAsync()
    {
        lock (_lock)
            return _waiting ??= ReadStatusAsync(_running);
    }

    /// <summary>Claims need the index in all groups. Any other index comes to a group with its first row.</summary>
    public Task DeclareAsync(JournalClient group) =>
        definition.UsesClaims ? AlignAsync() : group.Indexes.DeclareAsync(definition, code, epoch: 0);

    /// <summary>Empties the index, so that it is built again.</summary>
    public async Task RebuildAsync() =>
        await DeclareInAllAsync(LastEpochOf(await StatusAsync().ConfigureAwait(false)) + 1).ConfigureAwait(false);

    /// <summary>Gives an index with claims the same epoch in all groups. A new one follows any sign that a group has lost claims.</summary>
    /// <exception cref="IndexIncompleteException">A group lacks the level, or another node does the same.</exception>
    public async Task<IndexState[]> AlignAsync()
    {
        await RequireLevelAsync().ConfigureAwait(false);
        var all = await StatusAsync().ConfigureAwait(false);
        if (!AreAligned(all))
        {
            var hasLostAll = all.Any(each => each.Index is null) && all.Any(each => each.Index?.Total.Rows > 0);
            var mayLackClaims = hasLostAll || all.Any(each => each.Index is { MayLackClaims: true });
            await DeclareInAllAsync(Math.Max(1, LastEpochOf(all) + (mayLackClaims ? 1 : 0))).ConfigureAwait(false);
            all = await StatusAsync().ConfigureAwait(false);
        }

        return AreAligned(all) ? Array.ConvertAll(all, each => each.Index!) : throw IndexIncompleteException.Building(definition);
    }

    private static long LastEpochOf(IndexStatus[] all) => all.Max(each => each.Index?.Epoch ?? 0);

    private static bool AreAligned(IndexStatus[] all) =>
        Array.TrueForAll(all, each => each.Index is { MayLackClaims: false } index && index.Epoch == all[0].Index?.Epoch);

    private Task DeclareInAllAsync(long epoch) =>
        Task.WhenAll(groups.Unchecked.Select(group => group.Indexes.DeclareAsync(definition, code, epoch)));

    private async Task RequireLevelAsync()
    {
        foreach (var group in groups.Unchecked)
        {
            if (!await group.Indexes.HasLevelAsync().ConfigureAwait(false))
                throw IndexIncompleteException.BelowLevel(definition);
        }
    }

    private async Task<IndexStatus[]> ReadStatusAsync(Task earlier)
    {
        await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_lock)
        {
            _running = _waiting!;
            _waiting = null;
        }

        return await Task.WhenAll(groups.Unchecked.Select(group => group.Indexes.StatusAsync(definition))).ConfigureAwait(false);
    }
}
