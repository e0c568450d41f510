using System.Text;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Backups;

/// <summary>Reads all increments of one chain, and finds the first point that cannot be restored.</summary>
internal sealed class ChainCheck(BackupRepository repository, ChainFolder chain, CancellationToken cancellation)
{
    private const int PointsAtOnce = 8;

    private readonly Dictionary<string, Manifest> _good = [];       // without their parts
    private StoredPoint? _lastGood;

    /// <summary>Returns the first bad point; usually null. It marks the chain in the target, so that the cluster leaves it.</summary>
    /// <param name="full">The chain's full backup; null when it is missing or damaged.</param>
    public async Task<BackupSummary?> RunAsync(Manifest? full, IReadOnlyList<StoredPoint> points)
    {
        var (first, damage) = full is null
            ? (chain.Base, $"{points.Count} increments need backup {chain.Base}, which is missing or damaged")
            : await FindDamageAsync(full, points).ConfigureAwait(false);

        if (first is null)
        {
            await UnmarkAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return null;
        }

        // The schedule may be removing the chain. It begins with the newest increment.
        if (!(await chain.PointsAsync(repository.Target, cancellation).ConfigureAwait(false)).Contains(points[^1]))
            return null;

        var marking = repository.Target.WriteAsync(chain.DamageMark, Encoding.UTF8.GetBytes(first), cancellation);
        await marking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var lastGood = _lastGood is null ? "" : $"; the last good time before it is {PointTime.Text(_lastGood.Time)}, point {_lastGood.Id}";
        var advice = marking.IsCompletedSuccessfully ? "" : "; make a full backup, because later increments may need this one";
        var id = full is null ? points[0].Id : first;
        return new BackupSummary(id, chain.Cluster, PointTime.OfId(id)) { Damage = damage + lastGood + advice };
    }

    // A new upload of a chunk may have repaired the full backup.
    private async Task UnmarkAsync()
    {
        if (await chain.DamagedFromAsync(repository.Target, cancellation).ConfigureAwait(false) is not null)
            await repository.Target.DeleteAsync(chain.DamageMark, cancellation).ConfigureAwait(false);
    }

    private async Task<(string? Id, string Damage)> FindDamageAsync(Manifest full, IReadOnlyList<StoredPoint> points)
    {
        NoteGood(full);
        foreach (var some in points.Chunk(PointsAtOnce))
        {
            foreach (var (point, manifest, damage) in await Task.WhenAll(some.Select(ReadAsync)).ConfigureAwait(false))
            {
                if (manifest is not { Increment: { } link })
                    return (point.Id, damage);
                if (!_good.ContainsKey(link.Previous))
                    return (link.Previous, $"the manifest {chain.PointOf(link.Previous).Path} is missing");
                if (Chain.WhyNotBuilt(manifest, _good.GetValueOrDefault(link.Parent.Id)) is { } why)
                    return (point.Id, why);
                NoteGood(manifest);
            }
        }

        return (null, "");
    }

    private void NoteGood(Manifest manifest) =>
        (_good[manifest.Id], _lastGood) = (manifest with { Parts = [] }, chain.PointOf(manifest.Id));

    private async Task<(StoredPoint Point, Manifest? Manifest, string Damage)> ReadAsync(StoredPoint point)
    {
        try
        {
            if (await repository.ReadAsync(point, cancellation).ConfigureAwait(false) is not { } manifest)
                return (point, null, $"the manifest {point.Path} is missing");
            string? first = null;
            var reader = new ChunkReader(repository, manifest, StepMeter.Silent, cancellation);
            await reader.CheckAsync(manifest.Chunks, (_, damage) => first ??= damage).ConfigureAwait(false);
            return first is null ? (point, manifest, "") : (point, null, $"point {point.Id} {first}");
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
        {
            return (point, null, e.Message);
        }
    }
}
