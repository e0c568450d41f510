using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Backups;

/// <summary>Downloads and checks the chunks of a backup. It marks each bad one in the target, so that no new backup uses it.</summary>
internal sealed class ChunkReader(BackupRepository repository, Manifest manifest, StepMeter meter, CancellationToken cancellation)
{
    private const int MostDownloads = 8;

    private readonly ByteWriter _chunk = new();
    private readonly BackupCipher _cipher = repository.CipherOf(manifest);

    /// <summary>Gets the first key of each chunk, by its name.</summary>
    public Dictionary<string, byte[]>? FirstKeys { get; init; }

    /// <summary>Null for all keys. Other keys are neither passed on nor counted.</summary>
    public Func<ReadOnlyMemory<byte>, bool>? IsWanted { get; set; }

    /// <summary>Reads chunks in order.</summary>
    /// <param name="take">Gets the pairs of each chunk; null to check only.</param>
    public Task ReadAsync(IEnumerable<string> names, Func<List<KeyValuePair<byte[], byte[]>>, Task>? take = null) =>
        DownloadAsync(names, async (name, download) =>
        {
            var pairs = take is null ? null : new List<KeyValuePair<byte[], byte[]>>();
            if (await OpenAsync(name, download, pairs).ConfigureAwait(false) is { } damage)
                throw Refused($"backup {manifest.Id} {damage}");
            if (take is not null)
                await take(pairs!).ConfigureAwait(false);
        });

    /// <summary>Reads all these chunks, also after a bad one. Reports each name with its damage, which is null for a good chunk.</summary>
    public Task CheckAsync(IEnumerable<string> names, Action<string, string?> report) =>
        DownloadAsync(names, async (name, download) => report(name, await OpenAsync(name, download, null).ConfigureAwait(false)));

    private async Task DownloadAsync(IEnumerable<string> names, Func<string, Task<byte[]?>, Task> take)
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

        Task NextAsync()
        {
            var (name, download) = downloads.Dequeue();
            return take(name, download);
        }
    }

    /// <summary>Returns the damage, as the end of a sentence about a backup; null for a good chunk.</summary>
    private async Task<string?> OpenAsync(string name, Task<byte[]?> download, List<KeyValuePair<byte[], byte[]>>? pairs)
    {
        var damage = $"has the altered chunk {PathOf(name)}";
        try
        {
            if (await download.ConfigureAwait(false) is not { } file)
                return $"lacks the chunk {PathOf(name)}: use another backup";
            if (_cipher.TryOpen(name, file, _chunk) && TrySplit(name, pairs))
                return null;
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
        {
            damage = $"has an unreadable chunk ({e.Message})";
        }

        var marking = repository.Target.WriteAsync(PathOf(name) + Manifest.BadExtension, default, cancellation);
        await marking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return marking.IsCompletedSuccessfully
            ? $"{damage}: use another backup; no new backup uses that chunk"
            : $"{damage}: run 'actors backups check' with the right to write, so that no new backup uses that chunk";
    }

    private string PathOf(string name) => $"{manifest.ChunkFolder}/{name}";

    private bool TrySplit(string name, List<KeyValuePair<byte[], byte[]>>? pairs)
    {
        var bytes = 0;
        try
        {
            for (var r = new ByteReader(_chunk.Memory); r.Remaining > 0;)
            {
                var (key, value) = (r.Block(), r.Block());
                if (key.Span is not [StateSpace.MachineSpace, ..])
                    return false;
                if (bytes == 0)
                    FirstKeys?.TryAdd(name, key.ToArray());
                if (IsWanted?.Invoke(key) is false)
                    continue;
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
