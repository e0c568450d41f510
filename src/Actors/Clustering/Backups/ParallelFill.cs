using System.Collections.Concurrent;
using Actors.Backups;

namespace Actors.Clustering;

/// <summary>Neighbouring owners of one target, and the chunks that have their keys.</summary>
/// <param name="EndOwner">The first owner after them.</param>
internal sealed record FillRange(RestoreTarget Target, IReadOnlyList<Layer> Layers, int FirstOwner, int EndOwner);

/// <summary>Fills several groups of a restore at once. One group alone would leave the disks of other nodes idle.</summary>
internal static class ParallelFill
{
    private const int Lanes = 4;

    /// <summary>Two ranges both download the chunk between them. So shards that have fewer chunks share a range.</summary>
    private const int LeastChunks = 4;

    /// <summary>The chunks of so many increments cost a range about as much as one chunk of a full backup.</summary>
    private const int IncrementsPerChunk = 4;

    /// <param name="ownerOf">The owner of the first key of a chunk.</param>
    public static IEnumerable<FillRange> RangesOf(RestoreTarget target, Func<string, int> ownerOf)
    {
        var owners = target.Layers.Select(layer => layer.Part.Chunks.Select(ownerOf).ToList()).ToList();
        var (longest, least) = (owners.MaxBy(layer => layer.Count)!, Math.Max(LeastChunks, owners.Count / IncrementsPerChunk));
        var (first, firstOwner) = (0, 0);
        for (var end = 1; end < longest.Count; end++)
        {
            if (longest[end] == longest[end - 1] || end - first < least)
                continue;
            yield return RangeOf(firstOwner, longest[end]);
            (first, firstOwner) = (end - 1, longest[end]);
        }

        yield return RangeOf(firstOwner, int.MaxValue);

        FillRange RangeOf(int from, int to) =>
            new(target, [.. target.Layers.Select((layer, number) => Narrowed(layer, owners[number], from, to))], from, to);
    }

    /// <summary>The first failure ends all lanes.</summary>
    /// <param name="newReader">Each lane has a reader of its own.</param>
    public static async Task RunAsync(
        IEnumerable<FillRange> ranges, Func<CancellationToken, LayerReader> newReader, UInt128 id, CancellationToken stop)
    {
        var waiting = new ConcurrentQueue<FillRange>(ranges);
        using var failure = CancellationTokenSource.CreateLinkedTokenSource(stop);
        await Task.WhenAll(Enumerable.Range(0, Lanes).Select(_ => RunLaneAsync())).ConfigureAwait(false);

        async Task RunLaneAsync()
        {
            try
            {
                var reader = newReader(failure.Token);
                while (waiting.TryDequeue(out var range))
                    await range.Target.FillAsync(range, reader, id).ConfigureAwait(false);
            }
            catch
            {
                Cancel();
                throw;
            }
        }

        // CancelAsync would use the thread pool, which a simulation cannot repeat.
        void Cancel() => failure.Cancel();
    }

    // An owner may begin in the chunk before the first one that begins with its keys.
    private static Layer Narrowed(Layer layer, List<int> owners, int firstOwner, int endOwner)
    {
        var (first, end) = (Math.Max(0, owners.Count(owner => owner < firstOwner) - 1), owners.Count(owner => owner < endOwner));
        return layer with { Part = layer.Part with { Chunks = [.. layer.Part.Chunks.Take(first..end)] } };
    }
}
