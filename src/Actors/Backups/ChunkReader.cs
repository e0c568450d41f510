using Actors.Wire;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Backups;

/// <summary>Downloads and checks the chunks of a backup.</summary>
internal sealed class ChunkReader(BackupRepository repository, Manifest manifest, StepMeter meter, CancellationToken cancellation)
{
    private const int MostDownloads = 4;

    private readonly ByteWriter _chunk = new();

    /// <summary>Reads chunks in order.</summary>
    /// <param name="take">Gets the pairs of each chunk; null to check only.</param>
    public async Task ReadAsync(IEnumerable<string> names, Func<List<KeyValuePair<byte[], byte[]>>, Task>? take = null)
    {
        var downloads = new Queue<(string Name, Task<byte[]?> File)>();
        foreach (var name in names)
        {
            downloads.Enqueue((name, repository.Target.ReadAsync(PathOf(name), BackupCipher.MaxChunkBytes, cancellation)));
            if (downloads.Count == MostDownloads)
                await NextAsync().ConfigureAwait(false);
        }

        while (downloads.Count > 0)
            await NextAsync().ConfigureAwait(false);

        async Task NextAsync()
        {
            var (name, download) = downloads.Dequeue();
            var file = await download.ConfigureAwait(false)
                ?? throw Refused($"backup {manifest.Id} lacks the chunk {PathOf(name)}: use another backup");
            var pairs = take is null ? null : new List<KeyValuePair<byte[], byte[]>>();
            if (!repository.Cipher.TryOpen(name, file, _chunk) || !TrySplit(pairs))
                throw Refused($"the chunk {PathOf(name)} of backup {manifest.Id} is altered: delete it, so that no new backup uses it");
            if (take is not null)
                await take(pairs!).ConfigureAwait(false);
        }
    }

    private string PathOf(string name) => $"{manifest.ChunkFolder}/{name}";

    private bool TrySplit(List<KeyValuePair<byte[], byte[]>>? pairs)
    {
        var bytes = 0;
        try
        {
            for (var r = new ByteReader(_chunk.Memory); r.Remaining > 0;)
            {
                var (key, value) = (r.Block(), r.Block());
                if (key.Span is not [Replication.StateSpace.MachineSpace, ..])
                    return false;
                pairs?.Add(new(key.ToArray(), value.ToArray()));
                bytes += key.Length + value.Length;
            }
        }
        catch (MalformedException)
        {
            return false;
        }

        meter.Add(bytes);
        return true;
    }
}
