using Actors.Replication;
using Pair = System.Collections.Generic.KeyValuePair<byte[], byte[]>;

namespace Actors.Backups;

/// <summary>Reads a part of a point. It merges the layers by key, and holds only a few chunks of each.</summary>
internal sealed class LayerReader(BackupRepository repository, StepMeter meter, CancellationToken cancellation)
{
    /// <summary>A point may have a hundred increments, so each one downloads only its next chunk ahead.</summary>
    private const int DownloadsOfIncrement = 2;

    /// <inheritdoc cref="ChunkReader.FirstKeys"/>
    public Dictionary<string, byte[]>? FirstKeys { get; init; }

    /// <summary>Reads every chunk, and throws at the first bad one.</summary>
    public async Task CheckAsync(IEnumerable<Layer> layers)
    {
        foreach (var ofManifest in layers.GroupBy(layer => layer.Manifest.Id))
            await ReaderOf(ofManifest.First(), null).ReadAsync(ofManifest.SelectMany(layer => layer.Part.Chunks)).ConfigureAwait(false);
    }

    /// <summary>Passes the rows on in order. The same layers always give the same batches, so a restore can continue.</summary>
    /// <param name="isWanted">See <see cref="ChunkReader.IsWanted"/>.</param>
    public Task ReadAsync(IReadOnlyList<Layer> layers, Func<ReadOnlyMemory<byte>, bool>? isWanted, Func<List<Pair>, Task> take) =>
        layers is [{ Manifest.Increment: null } full]
            ? ReaderOf(full, isWanted).ReadAsync(full.Part.Chunks, take)
            : MergeAsync([.. layers.Select((layer, number) => CursorOf(layer, number, isWanted))], take);

    private ChunkReader ReaderOf(Layer layer, Func<ReadOnlyMemory<byte>, bool>? isWanted) =>
        new(repository, layer.Manifest, meter, cancellation) { FirstKeys = FirstKeys, IsWanted = isWanted };

    private Cursor CursorOf(Layer layer, int number, Func<ReadOnlyMemory<byte>, bool>? isWanted)
    {
        var downloads = number == 0 ? ChunkReader.MostDownloads : DownloadsOfIncrement;
        return new Cursor(number, ReaderOf(layer, isWanted).PairsOf(layer.Part.Chunks, downloads).GetEnumerator(), new(layer.Hidden));
    }

    private async Task MergeAsync(Cursor[] cursors, Func<List<Pair>, Task> take)
    {
        var hasRows = await Task.WhenAll(cursors.Select(cursor => cursor.MoveNextAsync().AsTask())).ConfigureAwait(false);
        var heap = new PriorityQueue<Cursor, Cursor>(cursors.Where((_, number) => hasRows[number]).Select(cursor => (cursor, cursor)));
        var (batch, bytes) = (new List<Pair>(), 0L);
        byte[]? lastKey = null;
        for (var cursor = heap.Count > 0 ? heap.Dequeue() : null; cursor is not null;)
        {
            var (key, value) = cursor.Row;
            var isNewest = !key.AsSpan().SequenceEqual(lastKey);
            if (isNewest && value != ChunkReader.Deleted)
            {
                batch.Add(cursor.Row);
                bytes += key.Length + value.Length;
            }

            if (bytes >= repository.ChunkBytes)
            {
                await take(batch).ConfigureAwait(false);
                (batch, bytes) = ([], 0);
            }

            lastKey = key;
            if (await cursor.MoveNextAsync().ConfigureAwait(false))
                cursor = heap.EnqueueDequeue(cursor, cursor);
            else
                cursor = heap.Count > 0 ? heap.Dequeue() : null;
        }

        await take(batch).ConfigureAwait(false);
    }

    /// <summary>Walks over the rows of one layer that no later one hides. Of equal keys, the newest layer sorts first.</summary>
    private sealed class Cursor(int number, IEnumerator<Task<List<Pair>>> chunks, Queue<KeyRange> hidden) : IComparable<Cursor>
    {
        private readonly int _number = number;
        private List<Pair> _rows = [];
        private int _next;

        public Pair Row { get; private set; }

        public int CompareTo(Cursor? other) =>
            KeyRange.Compare(Row.Key, other!.Row.Key) is not 0 and var order ? order : other._number - _number;

        public async ValueTask<bool> MoveNextAsync()
        {
            do
            {
                while (_next == _rows.Count)
                {
                    if (!chunks.MoveNext())
                        return false;
                    (_rows, _next) = (await chunks.Current.ConfigureAwait(false), 0);
                }

                Row = _rows[_next++];
            }
            while (IsHidden(Row.Key));
            return true;
        }

        private bool IsHidden(byte[] key)
        {
            while (hidden.TryPeek(out var passed) && KeyRange.Compare(passed.To, key) <= 0)
                hidden.Dequeue();
            return hidden.TryPeek(out var next) && next.Contains(key);
        }
    }
}
