using Actors.Backups;
using Actors.Replication.Operations;

namespace Actors.Clustering;

/// <summary>Keeps one backup apart from those of a twin. Twins share a folder of the target, but no lock.</summary>
/// <param name="repository">It has this cluster as its owner.</param>
internal sealed class TwinGuard(BackupRepository repository, CancellationToken stop)
{
    private List<string> _earlier = [];

    /// <summary>The id of the twin's newest backup when this one began; usually empty.</summary>
    public string Newest => _earlier is [.., var last] ? last : "";

    /// <summary>See <see cref="BackupStatus.Twin"/>.</summary>
    public string Alarm => Newest is "" ? "" : $"{repository.Name} has backups of a twin with this cluster's id, such as {Newest}: "
        + "give the cloned machines another actors.backup.to, and delete the manifests that 'actors backups list' marks as a twin's";

    private string Cluster => repository.Owner!.ClusterId;

    /// <summary>Notes the backups that the folder has at the beginning. True when a twin uses this generation of chunks.</summary>
    public Task<bool> BeginAsync(IEnumerable<string> ids, long generation)
    {
        _earlier = OfTwin(ids);
        return UsesAsync(_earlier, generation);
    }

    /// <summary>Throws if a twin may be removing the chunks of a draft that was just written.</summary>
    /// <remarks>A twin writes its manifest before it looks for drafts. So it sees this draft, or this listing shows its manifest.</remarks>
    public async Task RequireUndisturbedAsync(Manifest draft)
    {
        var ids = await repository.IdsAsync(Cluster, stop).ConfigureAwait(false);
        if (await UsesAsync(OfTwin(ids.Except(_earlier)), draft.Generation).ConfigureAwait(false))
            throw GroupOperator.Refused($"a twin with this cluster's id has saved into {repository.Name} meanwhile: back up again");
    }

    private List<string> OfTwin(IEnumerable<string> ids) =>
        [.. ids.Where(id => repository.IsOfTwin(Cluster, id)).Order(StringComparer.Ordinal)];

    private async Task<bool> UsesAsync(List<string> ids, long generation)
    {
        try
        {
            // Each twin has other processes, so the last backup of each process shows the generations of all twins.
            foreach (var ofProcess in ids.GroupBy(id => BackupSerial.In(id)?.Writer))
            {
                var last = await repository.ReadAsync(new(Cluster, ofProcess.Last()), stop).ConfigureAwait(false);
                if (last is null || last.Generation == generation)
                    return true;
            }

            return false;
        }
        catch (OperationFailedException)
        {
            return true;        // a twin's damaged manifest must not end this cluster's backups
        }
    }
}
