using System.Collections.Concurrent;
using Actors.Backups;

namespace Actors.Clustering;

/// <summary>Neighbouring owners of one target, and the chunks that have their keys.</summary>
/// <param name="EndOwner">The first owner after them.</param>
internal sealed record FillRange(RestoreTarget Target, IReadOnlyList<string> Chunks, int FirstOwner, int EndOwner);

/// <summary>Fills several groups of a restore at once. One group alone would leave the disks of other nodes idle.</summary>
internal static class ParallelFill
{
    private const int Lanes = 4;

    /// <summary>Two ranges both download the chunk between them. So shards that have fewer chunks share a range.</summary>
    private const int LeastChunks = 4;

    /// <param name="owners">The owner of the first key of each chunk.</param>
    public static IEnumerable<FillRange> RangesOf(RestoreTarget target, IReadOnlyList<int> owners)
    {
        List<string> chunks = [.. target.Part.Chunks];
        var (first, firstOwner) = (0, 0);
        for (var end = 1; end < chunks.Count; end++)
        {
            if (owners[end] == owners[end - 1] || end - first < LeastChunks)
                continue;
            yield return new FillRange(target, chunks[first..end], firstOwner, owners[end]);
            (first, firstOwner) = (end - 1, owners[end]);       // the next owner may begin in the chunk before
        }

        yield return new FillRange(target, chunks[first..], firstOwner, int.MaxValue);
    }

    /// <summary>The first failure ends all lanes.</summary>
    /// <param name="newReader">Each lane has a reader of its own.</param>
    public static async Task RunAsync(
        IEnumerable<FillRange> ranges, Func<CancellationToken, ChunkReader> newReader, UInt128 id, CancellationToken stop)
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
}
