using Actors.Persistence.EntityStore;

namespace Actors.Persistence.Moves;

/// <summary>What other features must know of a journal's moves.</summary>
internal static class MoveTraces
{
    /// <summary>True when a journal has moved to this group or its siblings. So the program still needs it, as after a rollback.</summary>
    public static async Task<bool> HasMovedToAsync(PluginData data, string group)
    {
        if (await data.FindAsync().ConfigureAwait(false) is not { } journal)
            return false;
        var state = (await MovingGroup.StatusAsync(journal.Unchecked[0]).ConfigureAwait(false)).State;
        return state.Phase is MovePhase.Moved && PluginSettings.MayBeGroupOf(state.Partner, group);
    }

    /// <summary>One for each group; empty unless a finished move has filled the journal.</summary>
    public static async Task<List<MoveOrigin>> ReadOriginsAsync(PluginData data)
    {
        if (await data.FindAsync().ConfigureAwait(false) is not { } journal)
            return [];
        var all = await MovingGroup.StatusAsync(journal).ConfigureAwait(false);
        var origins = all.Select(each => each.State.Origin).OfType<MoveOrigin>().ToList();
        return origins.Count == journal.Count ? origins : [];
    }

    /// <summary>Those among the other groups that an unfinished move fills from this journal.</summary>
    public static async Task<List<JournalClient>> FindTargetsAsync(JournalGroups source, IEnumerable<JournalClient> others)
    {
        List<JournalClient> targets = [];
        if ((await MovingGroup.StatusAsync(source.Unchecked[0]).ConfigureAwait(false)).State.Run == 0)
            return targets;
        foreach (var other in others)
        {
            var state = (await MovingGroup.StatusAsync(other).ConfigureAwait(false)).State;
            if (state.Phase is MovePhase.Filling && state.Partner == source.Names[0])
                targets.Add(other);
        }

        return targets;
    }

    /// <summary>True when a target has copied the entity only before its erasure.</summary>
    public static async Task<bool> LacksAsync(JournalClient target, OpenErasure erasure)
    {
        var page = await target.ListIdsAsync(prefix: erasure.Id, after: "", limit: 1, onlyWithSkipped: false).ConfigureAwait(false);
        return page.Ids is [var copy] && copy.Id == erasure.Id && copy.Highest < erasure.Mark;
    }
}
