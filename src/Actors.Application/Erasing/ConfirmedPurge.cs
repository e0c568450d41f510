using Actors.Clustering;
using Actors.Replication.Operations;
using Actors.Timing;
using Actors.Wire;

namespace Actors.Erasing;

/// <summary>An operator's purge in an application. It succeeds only if each holder of erased data has confirmed.</summary>
internal sealed class ConfirmedPurge(ClusterNode node, ErasureSurvey survey, IReadOnlyCollection<TopicFeature> topics)
{
    /// <summary>How long it waits for a holder that is at work.</summary>
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>The effects of an erased entity may publish after its erasure.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromMinutes(1);

    /// <inheritdoc cref="PurgeWrapper"/>
    public async Task<PurgeResult> RunAsync(Func<IReadOnlyList<string>, Task<PurgeResult>> purge, CancellationToken stop)
    {
        List<Erasure> erasures = [];
        List<string> unconfirmed = [];
        List<string> remains = [];

        // All this comes first, because what a holder deletes during the purge may stay in the files.
        try
        {
            unconfirmed.AddRange(await AwaitLevelAsync(stop).ConfigureAwait(false));
            erasures = await survey.ReadOpenAsync().WaitAsync(stop).ConfigureAwait(false);
            unconfirmed.AddRange(await AwaitHoldersAsync(erasures, stop).ConfigureAwait(false));
            if (erasures.Count > 0)
            {
                await survey.SweepAsync(stop).WaitAsync(stop).ConfigureAwait(false);
                remains = await FindCopiesAsync(erasures.Max(each => each.Open.Time)).WaitAsync(stop).ConfigureAwait(false);
            }
        }
        catch (OperationFailedException e)
        {
            unconfirmed.Add($"it is not known whether all projections have forgotten the erased entities ({e.Message})");
        }

        var result = await purge(unconfirmed).ConfigureAwait(false);
        if (remains.Count == 0 && erasures.Count > 0)
            await survey.CompleteAsync(erasures).WaitAsync(stop).ConfigureAwait(false);
        return result with { Remains = remains };
    }

    // A new group reaches the level within moments.
    private async Task<List<string>> AwaitLevelAsync(CancellationToken stop)
    {
        for (var start = node.Time.GetTimestamp(); ; await node.Time.PauseAsync(Pause, stop).ConfigureAwait(false))
        {
            if (await survey.FindGroupBelowLevelAsync().WaitAsync(stop).ConfigureAwait(false) is not { } group)
                return [];
            if (node.Time.GetElapsedTime(start) > GroupOperations.AbsenceLimit)
                return [$"group '{group}' knows its erasures when all its nodes have run {VersionNames.Own} together"];
        }
    }

    private async Task<List<string>> AwaitHoldersAsync(IReadOnlyCollection<Erasure> erasures, CancellationToken stop)
    {
        for (var start = node.Time.GetTimestamp(); ; await node.Time.PauseAsync(Pause, stop).ConfigureAwait(false))
        {
            var held = await survey.FindHoldersAsync(erasures, stop).ConfigureAwait(false);
            var holders = held.Values.SelectMany(each => each).Distinct().ToList();
            var isWorthWaiting = holders.Count > 0 && holders.TrueForAll(holder => holder.MayPass);
            if (!isWorthWaiting || node.Time.GetElapsedTime(start) > Wait)
                return holders.ConvertAll(holder => holder.Line);
            erasures = held.Keys;
        }
    }

    /// <summary>Removes the receipts that may go, and names the copies that have their own time.</summary>
    private async Task<List<string>> FindCopiesAsync(long lastErasure)
    {
        List<string> lines = [];
        foreach (var group in await survey.GroupsAsync().ConfigureAwait(false))
        {
            await group.ReleaseReceiptsAsync(callsBefore: lastErasure + 1, asksBefore: 0).ConfigureAwait(false);
            if (await group.HasAnswersToEntitiesAsync(before: lastErasure + 1).ConfigureAwait(false))
                lines.Add($"entities in group '{group.Group}' may keep their replies to an erased one, until token-retention has passed");
        }

        var open = await survey.ReadOpenAsync().ConfigureAwait(false);
        var lastCopy = open.Select(each => each.Open.LastCopyAt).Append(lastErasure).Max();
        var before = DateTimeOffset.FromUnixTimeMilliseconds(lastCopy) + Aftermath;
        foreach (var topic in topics.Select(each => each.Retention).OfType<TopicRetention>())
        {
            if (topic.Log is { } log && await log.HasAnyBeforeAsync(before).ConfigureAwait(false))
                lines.Add($"topic '{topic.Name}' may have messages about an erased entity: run 'actors topic empty {topic.Name}'");
        }

        return lines;
    }
}
