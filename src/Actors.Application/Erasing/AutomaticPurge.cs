using Actors.Clustering;
using Actors.Persistence;
using Actors.Replication.Operations;
using Akka.Event;

namespace Actors.Erasing;

/// <summary>Completes erasures within their bound. The leader of the journal's first group runs it, one call at a time.</summary>
/// <remarks>It keeps nothing but the round under way, so a new leader only begins that round again.</remarks>
internal sealed class AutomaticPurge(
    ClusterNode node, ErasureBound bound, ErasureSurvey survey, IReadOnlyCollection<TopicFeature> topics, ILoggingAdapter log)
{
    private Round? _round;
    private long? _triedAt;
    private volatile string _obstacle = "";

    /// <summary>Why the last try on this node has left erasures open; usually empty.</summary>
    public string Obstacle => _obstacle;

    public async Task RunAsync(CancellationToken stop)
    {
        if (_triedAt is { } last && node.Time.GetElapsedTime(last) < bound.Interval)
            return;
        List<string> obstacles = [];
        try
        {
            // While one node is down for long, the others must still purge later erasures.
            if (_round is null || node.Time.GetElapsedTime(_round.BegunAt) > bound.PurgeAfter)
                _round = await BeginAsync(obstacles, stop).ConfigureAwait(false);
            if (_round is not null)
                await CompleteAsync(_round, stop).ConfigureAwait(false);
            _round = null;
        }
        catch (OperationFailedException e)
        {
            obstacles.Add(e.Message);
        }

        _triedAt = node.Time.GetTimestamp();
        var line = string.Join("; ", obstacles.Distinct());
        if (Interlocked.Exchange(ref _obstacle, line) != line && line.Length > 0)
            log.Warning("erased data cannot be purged yet: {0}", line);
    }

    /// <summary>Deletes the copies that are left of the erasures that are ready. Null when none of these is due.</summary>
    private async Task<Round?> BeginAsync(List<string> obstacles, CancellationToken stop)
    {
        var now = node.Time.GetUtcNow();
        var cutoff = now - bound.Settling;
        var settled = await survey.ReadOpenAsync().ConfigureAwait(false);
        settled.RemoveAll(each => each.Open.LastCopyAt >= cutoff.ToUnixTimeMilliseconds());
        var held = await survey.FindHoldersAsync(settled, stop).ConfigureAwait(false);
        obstacles.AddRange(held.Values.SelectMany(holders => holders).Select(holder => holder.Line));
        if (settled.Exists(each => each.Open.HasEvents))
            obstacles.Add("erased events are kept for a projection, until keep-deleted-events has passed");

        // An effect may have been delivered since the first read.
        var unchanged = settled.Intersect(await survey.ReadOpenAsync().ConfigureAwait(false));
        var ready = unchanged.Where(each => !each.Open.HasEvents && !held.ContainsKey(each)).ToList();
        if (!ready.Exists(each => each.Open.Time <= (now - bound.PurgeAfter).ToUnixTimeMilliseconds()))
            return null;

        await survey.SweepAsync(stop).ConfigureAwait(false);
        foreach (var group in await survey.GroupsAsync().ConfigureAwait(false))
            await group.ReleaseReceiptsAsync(cutoff.ToUnixTimeMilliseconds(), cutoff.ToUnixTimeMilliseconds()).ConfigureAwait(false);
        foreach (var topic in topics.Select(each => each.Retention))
        {
            if (topic is { Log: { } messages } && topic.Limit <= bound.Limit)
                await messages.ExpireAsync(cutoff, stop).ConfigureAwait(false);
        }

        log.Info("the nodes purge their files of erased data, one node at a time");
        return new Round(ready, node.Replication.NewPurge(ClusterAdmin.CopyLimit, stop), node.Time.GetTimestamp());
    }

    private async Task CompleteAsync(Round round, CancellationToken stop)
    {
        var scope = await node.Replication.PurgeScopeAsync(stop).ConfigureAwait(false);
        var result = await round.Purge.RunPacedAsync(scope).ConfigureAwait(false);
        await survey.CompleteAsync(round.Erasures).ConfigureAwait(false);
        log.Info("erased data is purged from the files of {0}", string.Join(", ", result.Nodes));
    }

    private sealed record Round(List<Erasure> Erasures, Purge Purge, long BegunAt);
}
