using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Backups;

/// <summary>Downloads and checks the chunks of a backup. It marks each bad one in the target, so that no new backup uses it.</summary>
internal sealed class ChunkReader(BackupRepository repository, Manifest manifest, StepMeter meter, CancellationToken cancellation)
{
    public const int MostDownloads = 8;

    /// <summary>This very array is the value of a key that an increment deletes.</summary>
    public static readonly byte[] Deleted = [0];

    private readonly ByteWriter _chunk = new();
    private readonly BackupCipher _cipher = repository.CipherOf(manifest);

    /// <summary>Gets the first key of each chunk, by its name.</summary>
    public Dictionary<string, byte[]>? FirstKeys { get; init; }

    /// <summary>Null for all keys. Other keys are neither passed on nor counted.</summary>
    public Func<ReadOnlyMemory<byte>, bool>? IsWanted { get; init; }

    private bool IsIncrement => manifest.Increment is not null;

    /// <summary>Reads chunks in order.</summary>
    /// <param name="take">Gets the pairs of each chunk; null to check only.</param>
    public async Task ReadAsync(IEnumerable<string> names, Func<List<KeyValuePair<byte[], byte[]>>, Task>? take = null)
    {
        foreach (var (name, download) in Downloads(names, MostDownloads))
        {
            var pairs = await RequireAsync(name, download, keepsPairs: take is not null).ConfigureAwait(false);
            if (take is not null)
                await take(pairs).ConfigureAwait(false);
        }
    }

    /// <summary>The pairs of each chunk. Await each task before you take the next one.</summary>
    public IEnumerable<Task<List<KeyValuePair<byte[], byte[]>>>> PairsOf(IEnumerable<string> names, int mostDownloads) =>
        Downloads(names, mostDownloads).Select(each => RequireAsync(each.Name, each.File, keepsPairs: true));

    /// <summary>Reads all these chunks, also after a bad one. Reports each name with its damage, which is null for a good chunk.</summary>
    public async Task CheckAsync(IEnumerable<string> names, Action<string, string?> report)
    {
        foreach (var (name, download) in Downloads(names, MostDownloads))
            report(name, await OpenAsync(name, download, null).ConfigureAwait(false));
    }

    private IEnumerable<(string Name, Task<byte[]?> File)> Downloads(IEnumerable<string> names, int most)
    {
        var downloads = new Queue<(string Name, Task<byte[]?> File)>();
        foreach (var name in names)
        {
            downloads.Enqueue((name, repository.Target.ReadAsync(PathOf(name), BackupCipher.MaxChunkBytes, cancellation)));
            if (downloads.Count == most)
                yield return downloads.Dequeue();
        }

        while (downloads.Count > 0)
            yield return downloads.Dequeue();
    }

    private async Task<List<KeyValuePair<byte[], byte[]>>> RequireAsync(string name, Task<byte[]?> download, bool keepsPairs)
    {
        var pairs = new List<KeyValuePair<byte[], byte[]>>();
        if (await OpenAsync(name, download, keepsPairs ? pairs : null).ConfigureAwait(false) is not { } damage)
            return pairs;
        throw Refused(IsIncrement
            ? $"point {manifest.Id} {damage}: 'actors backups check' names the last good time"
            : $"backup {manifest.Id} {damage}");
    }

    /// <summary>Returns the damage, as the end of a sentence about a backup; null for a good chunk.</summary>
    private async Task<string?> OpenAsync(string name, Task<byte[]?> download, List<KeyValuePair<byte[], byte[]>>? pairs)
    {
        var damage = $"has the altered chunk {PathOf(name)}";
        try
        {
            if (await download.ConfigureAwait(false) is not { } file)
                return $"lacks the chunk {PathOf(name)}{(IsIncrement ? "" : ": use another backup")}";
            if (_cipher.TryOpen(name, file, _chunk) && TrySplit(name, pairs))
                return null;
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
        {
            damage = $"has an unreadable chunk ({e.Message})";
        }

        if (IsIncrement)
            return damage;      // no other point uses the chunk again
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
                var key = r.Block();
                var length = r.Int32();
                var isDeletion = IsIncrement && length == ChunkWriter.Deletion;
                if (key.Span is not [StateSpace.MachineSpace, ..] || (length < 0 && !isDeletion))
                    return false;
                var value = r.Raw(isDeletion ? 0 : length);
                if (bytes == 0)
                    FirstKeys?.TryAdd(name, key.ToArray());
                if (IsWanted?.Invoke(key) is false)
                    continue;
                pairs?.Add(new(key.ToArray(), isDeletion ? Deleted : value.ToArray()));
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
