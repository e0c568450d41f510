using Actors.Replication.Operations;

namespace Actors.Persistence.Moves;

/// <summary>Keeps an empty target from serving in place of its source, as after an early switch or the restore of an older backup.</summary>
internal static class MoveGuard
{
    /// <summary>No call of <see cref="JournalMove"/> has this run.</summary>
    public const long Run = 1;

    /// <summary>Marks the target's untouched groups as incomplete copies, if the source has or had their data.</summary>
    /// <exception cref="OperationFailedException">A group does not answer, or lacks the level.</exception>
    public static async Task CloseIfEmptyAsync(JournalGroups target, PluginData sourceData)
    {
        var to = await MovingGroup.StatusAsync(target).ConfigureAwait(false);
        var untouched = target.Unchecked.Where((_, index) => to[index] is { State.Run: 0, Ids: 0 }).ToList();
        if (untouched.Count == 0 || await sourceData.FindAsync().ConfigureAwait(false) is not { } source)
            return;

        var from = await MovingGroup.StatusAsync(source).ConfigureAwait(false);
        var hasOwnData = to.Any(each => each is { Ids: > 0, State.Phase: not MovePhase.Filling });
        var lacksData = from[0].State is { Phase: MovePhase.Moved } moved
            ? moved.Partner == target.Names[0]
            : from.Any(each => each.Ids > 0) && !hasOwnData;
        if (!lacksData)
            return;

        await target.FoundAsync().ConfigureAwait(false);
        var state = new MoveState(MovePhase.Filling, Run, source.Names[0]);
        await Task.WhenAll(untouched.Select(group => CloseAsync(group, state))).ConfigureAwait(false);
    }

    private static async Task CloseAsync(JournalClient group, MoveState state)
    {
        await MovingGroup.RequireLevelAsync(group).ConfigureAwait(false);
        try
        {
            await new MovingGroup(group, state).BeginAsync().ConfigureAwait(false);
        }
        catch (OperationFailedException e) when (e.Message.EndsWith(MoveState.Fenced, StringComparison.Ordinal))
        {
            // Another node was quicker.
        }
    }
}
