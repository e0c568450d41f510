using Actors.Backups;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Clustering;

/// <summary>Finds the erasures that have followed a point on its timeline. A restore repeats them.</summary>
internal sealed class LaterErasures(BackupRepository repository, RestoreOptions options, CancellationToken stop)
{
    /// <summary>For each group of a journal, the last erasure of each id, without those that the operator declines.</summary>
    /// <exception cref="OperationFailedException">The list cannot be read, or lacks an id that the operator has named.</exception>
    public async Task<Dictionary<RestoreTarget, List<ListedErasure>>> FindAsync(Manifest point, IEnumerable<RestoreTarget> targets)
    {
        if (options.UndoErasures.Contains(RestoreOptions.AllErasures))
            return [];
        var journals = targets.Where(target => target.Part.StateMachine == MachineNames.Journal).ToList();
        var clusters = journals.Count == 0 ? [] : await repository.TimelineFromAsync(point, options, stop).ConfigureAwait(false);
        var found = journals.ToDictionary(target => target, _ => new List<ListedErasure>());
        foreach (var (target, erasures) in found)
        {
            // A child may have restored the group under its present name.
            string[] names = target.IsCopy ? [target.Part.Name] : [target.Part.Name, target.Name];
            foreach (var list in clusters.Select(cluster => new ErasureList(repository, cluster, stop)))
            {
                foreach (var name in names.Distinct())
                    erasures.AddRange(await list.AfterAsync(name, target.Part.Revision).ConfigureAwait(false));
            }
        }

        if (options.UndoErasures.Except(found.Values.SelectMany(all => all).Select(each => each.Id)).FirstOrDefault() is { } unknown)
            throw GroupOperator.Refused($"'{unknown}' was not erased after {point.Id}: take the stored id from 'actors entity show'");
        return found.ToDictionary(each => each.Key, each => ToRepeat(each.Value));
    }

    private List<ListedErasure> ToRepeat(List<ListedErasure> erasures) =>
        [.. erasures.OrderByDescending(each => each.Mark).ExceptBy(options.UndoErasures, each => each.Id)];
}
