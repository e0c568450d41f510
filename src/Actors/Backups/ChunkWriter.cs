using System.IO.Hashing;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Wire;

namespace Actors.Backups;

/// <summary>Cuts the pairs of a backup into chunks, and uploads those that the target does not have whole.</summary>
/// <remarks>
/// The hash of a key decides whether a chunk ends there. So a change moves no ends, except those near it.
/// An increment shares no chunks, so it lists none. Its chunks are small, because a restore holds one of each increment.
/// </remarks>
internal sealed class ChunkWriter(BackupRepository repository, Manifest begun, CancellationToken cancellation)
{
    /// <summary>It stands for the length of a value.</summary>
    public const int Deletion = -1;

    private const int MostUploads = 4;

    private readonly Queue<(Task Upload, ByteWriter File)> _uploads = [];
    private readonly ByteWriter _chunk = new();
    private readonly List<SavedPart> _parts = [];
    private readonly Dictionary<string, int> _sizes = [];       // of the files of this backup's chunks
    private Dictionary<string, TargetEntry>? _listed;
    private ByteWriter _file = new();
    private List<string> _names = [];
    private long _keys;
    private long _bytes;
    private long _uploaded;

    private bool IsIncrement => begun.Increment is not null;

    /// <summary>Adds the next pieces of the present part. Returns the size of their keys and values.</summary>
    public async Task<long> AddAsync(IReadOnlyList<StatePiece> pieces)
    {
        var before = _bytes;
        foreach (var piece in pieces)
        {
            if (piece.Offset == 0)
            {
                _chunk.Block(piece.Key.Span);
                _chunk.Int32(piece.IsDeletion ? Deletion : piece.Total);
                (_keys, _bytes) = (_keys + 1, _bytes + piece.Key.Length);
            }

            _chunk.Raw(piece.Bytes.Span);
            _bytes += piece.Bytes.Length;
            if (piece.EndsValue && EndsChunk(piece))
                await EndChunkAsync().ConfigureAwait(false);
        }

        return _bytes - before;
    }

    /// <summary>The pieces since the last call belong to this part.</summary>
    public async Task EndPartAsync(SavedPart part)
    {
        if (_chunk.Length > 0)
            await EndChunkAsync().ConfigureAwait(false);
        _parts.Add(part with { Keys = _keys, Bytes = _bytes, Chunks = _names });
        (_keys, _bytes, _names) = (0, 0, []);
    }

    /// <summary>Waits until the target has all chunks. Returns the manifest, which is not written yet.</summary>
    public async Task<Manifest> EndAsync()
    {
        await Task.WhenAll(_uploads.Select(each => each.Upload)).ConfigureAwait(false);
        var listed = await ListAsync().ConfigureAwait(false);
        if (!IsIncrement && !_sizes.Keys.All(HasArrived))
            throw GroupOperator.Refused($"{repository.Name} has lost chunks during the backup: check the target, and back up again");
        return begun with { Parts = _parts, UploadedBytes = _uploaded };

        bool HasArrived(string name) =>
            listed.GetValueOrDefault(name) is { IsReadable: true } entry && (entry.Bytes is null || entry.Bytes == _sizes[name]);
    }

    private bool EndsChunk(in StatePiece last)
    {
        var usual = IsIncrement ? repository.ChunkBytes / 4 : repository.ChunkBytes;
        return _chunk.Length >= 4 * usual || (_chunk.Length >= usual / 4
            && (long)(XxHash3.HashToUInt64(last.Key.Span) % (ulong)(usual - (usual / 4))) < last.Key.Length + last.Total);
    }

    private async Task EndChunkAsync()
    {
        _listed ??= await ListAsync().ConfigureAwait(false);
        var name = repository.Cipher.NameOf(_chunk.Written);
        _names.Add(name);
        repository.Cipher.Seal(_chunk.Written, _file);      // also for a chunk that the target has, because this gives its right size
        _chunk.Truncate(0);

        var isRepeated = !_sizes.TryAdd(name, _file.Length);
        var isMarkedBad = _listed.ContainsKey(name + Manifest.BadExtension);
        var isWhole = !isMarkedBad && _listed.GetValueOrDefault(name) == new TargetEntry(name, _file.Length);
        if (isRepeated || isWhole)
            return;

        var (earlier, free) = _uploads.Count == MostUploads ? _uploads.Dequeue() : (Task.CompletedTask, new ByteWriter());
        await earlier.ConfigureAwait(false);
        _uploaded += _file.Length;
        _uploads.Enqueue((UploadAsync($"{begun.ChunkFolder}/{name}", _file.Memory, isMarkedBad), _file));
        _file = free;
    }

    private async Task UploadAsync(string path, ReadOnlyMemory<byte> file, bool isMarkedBad)
    {
        await repository.Target.WriteAsync(path, file, cancellation).ConfigureAwait(false);
        if (!isMarkedBad)
            return;

        // A mark that stays only costs another upload.
        var deletion = repository.Target.DeleteAsync(path + Manifest.BadExtension, cancellation);
        await deletion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<Dictionary<string, TargetEntry>> ListAsync() => IsIncrement
        ? []
        : (await repository.Target.ListEntriesAsync(begun.ChunkFolder, cancellation).ConfigureAwait(false))
            .DistinctBy(entry => entry.Name).ToDictionary(entry => entry.Name);
}
