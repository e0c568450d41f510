using Actors.Replication;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Backups;

/// <summary>The rows that one manifest has of a part.</summary>
/// <param name="Hidden">The ranges that later increments replace, in order.</param>
internal sealed record Layer(Manifest Manifest, SavedPart Part, KeyRange[] Hidden);

/// <summary>A point with all that it builds on, from the full backup on.</summary>
internal sealed class Chain(IReadOnlyList<Manifest> links, BackupCipher cipher)
{
    public Manifest Point => links[^1];

    public static async Task<Chain> ReadAsync(BackupRepository repository, Manifest point, CancellationToken cancellation)
    {
        List<Manifest> links = [point];
        while (links[^1] is { Increment: { } link, Chain: { } folder } child)
        {
            var parent = await repository.ReadAsync(folder.PointOf(link.Parent.Id), cancellation).ConfigureAwait(false);
            if (WhyNotBuilt(child, parent) is { } damage)
                throw Refused($"{damage}: 'actors backups check' names the last good time");
            links.Add(parent!);
        }

        links.Reverse();
        return new Chain(links, repository.CipherOf(point));
    }

    /// <summary>Null when the increment builds on this manifest.</summary>
    /// <param name="parent">Null when it is missing.</param>
    public static string? WhyNotBuilt(Manifest increment, Manifest? parent)
    {
        var link = increment.Increment!;
        if (parent is null)
            return $"point {increment.Id} lacks its parent {increment.Chain!.PointOf(link.Parent.Id).Path}";
        var isEarlier = (parent.Increment?.Depth ?? 0) < link.Depth;
        var fits = isEarlier && parent.Cut == link.Parent.Cut && parent.KeyId == increment.KeyId;
        return fits ? null : $"point {increment.Id} does not build on {parent.Path}, which has been exchanged";
    }

    /// <summary>The layers that make up a part of the point, oldest first.</summary>
    public List<Layer> LayersOf(SavedPart wanted)
    {
        var layers = new List<Layer>();
        KeyRange[] hidden = [];
        foreach (var manifest in links.Reverse())
        {
            var hidesAll = hidden is [var (from, to)] && from.Length == 1 && to.AsSpan().SequenceEqual(KeyRange.OfMachine.To);
            if (hidesAll || manifest.PartLike(wanted) is not { } part)
                break;
            layers.Insert(0, new Layer(manifest, part, hidden));
            hidden = KeyRange.Union([.. hidden, .. part.Replaced?.OpenRanges(cipher) ?? []]);
        }

        return layers;
    }
}
