using System.Collections.Concurrent;
using Actors.Backups;

namespace Actors.Node.Backups;

/// <summary>Lets a node do with a lent target only what its run needs. The target has the operator's rights, not the node's.</summary>
/// <param name="target">The target on this machine.</param>
/// <param name="isBackup">False to allow only reading. A backup stays in the folder of one cluster, and overwrites nothing.</param>
/// <param name="keep">Lets a whole backup remove the backups that are so much older. Null for none.</param>
internal sealed class LendingRules(IBackupTarget target, bool isBackup, TimeSpan? keep) : IBackupTarget
{
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(5);

    private readonly BackupRepository _repository = new(target);
    private readonly ConcurrentDictionary<string, Lazy<Task<HashSet<string>>>> _earlierFiles = new();
    private Task<HashSet<string>>? _usedChunks;
    private string? _cluster;
    private Manifest? _begun;
    private volatile Manifest? _made;

    private enum Place
    {
        Foreign,
        Folder,
        Manifest,
        Chunk,
    }

    public string Name => target.Name;

    public async Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation)
    {
        Require(PlaceOf(folder) is Place.Folder, "list", folder);
        var names = await target.ListAsync(folder, cancellation);
        return [.. names.Where(name => PlaceOf($"{folder}/{name}".TrimStart('/')) is not Place.Foreign)];
    }

    public Task<byte[]?> ReadAsync(string path, int maxBytes, CancellationToken cancellation)
    {
        Require((PlaceOf(path), isBackup) is (Place.Manifest, _) or (Place.Chunk, false), "read", path);
        return target.ReadAsync(path, Math.Min(maxBytes, Manifest.MaxBytes), cancellation);
    }

    public async Task WriteAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        var place = PlaceOf(path);
        Require(isBackup && place is Place.Manifest or Place.Chunk, "write", path);
        var isNew = !await ExistedAsync(path, cancellation);
        if (place is Place.Manifest)
        {
            var manifest = Manifest.Decode(path, content.ToArray(), _repository.Cipher);
            Require(isNew && Interlocked.CompareExchange(ref _begun, manifest, null) is null, "write", path);
            await target.WriteAsync(path, content, cancellation);
            _made = manifest;
        }
        else if (isNew)
        {
            await target.WriteAsync(path, content, cancellation);
        }
    }

    public async Task DeleteAsync(string path, CancellationToken cancellation)
    {
        var made = _made;
        if (path == made?.Path)
            _made = null;       // the node has lost its lock, and takes the backup back
        else
            Require(keep is not null && made is { IsWhole: true } && await HasExpiredAsync(path, made, cancellation), "delete", path);
        await target.DeleteAsync(path, cancellation);
    }

    private static void Require(bool isAllowed, string verb, string path)
    {
        if (!isAllowed)
            throw new IOException($"the command does not let this run {verb} '{path}'");
    }

    private static bool IsNumber(string name) => name.Length > 0 && name.All(char.IsAsciiDigit);

    private static bool IsId(string id) => id.Length > 0 && id.All(c => c == '-' || char.IsAsciiHexDigitLower(c));

    private Place PlaceOf(string path) => path.Split('/') switch
    {
        [""] when !isBackup => Place.Folder,
        [var cluster, ..] when !MayEnter(cluster) => Place.Foreign,
        [_] or [_, "backups" or "chunks"] => Place.Folder,
        [_, "backups", var file] when file.Split('.') is [var id, "json"] && IsId(id) => Place.Manifest,
        [_, "chunks", var generation] when IsNumber(generation) => Place.Folder,
        [_, "chunks", var generation, var name] when IsNumber(generation) && Manifest.IsHex(name, 64) => Place.Chunk,
        _ => Place.Foreign,
    };

    private bool MayEnter(string cluster) =>
        Manifest.IsHex(cluster, 32) && (!isBackup || (Interlocked.CompareExchange(ref _cluster, cluster, null) ?? cluster) == cluster);

    private async Task<bool> ExistedAsync(string path, CancellationToken cancellation)
    {
        var slash = path.LastIndexOf('/');
        var earlier = _earlierFiles.GetOrAdd(path[..slash], folder => new(async () => [.. await target.ListAsync(folder, cancellation)]));
        return (await earlier.Value).Contains(path[(slash + 1)..]);
    }

    private async Task<bool> HasExpiredAsync(string path, Manifest made, CancellationToken cancellation) => PlaceOf(path) switch
    {
        Place.Manifest => await _repository.ReadAsync(made.ClusterId, Path.GetFileNameWithoutExtension(path), cancellation) is not { } old
            || (made.Time - old.Time > keep && TimeProvider.System.GetUtcNow() + ClockTolerance - old.Time > keep),
        Place.Chunk => !(await UsedChunksAsync(made.ClusterId, cancellation)).Contains(path),
        _ => false,
    };

    // The node removes manifests before chunks, so one look is enough.
    private Task<HashSet<string>> UsedChunksAsync(string cluster, CancellationToken cancellation)
    {
        lock (_earlierFiles)
            return _usedChunks ??= FindAsync();

        async Task<HashSet<string>> FindAsync()
        {
            var used = new HashSet<string>();
            foreach (var id in await _repository.IdsAsync(cluster, cancellation))
            {
                if (await _repository.ReadAsync(cluster, id, cancellation) is { } kept)
                    used.UnionWith(kept.Chunks.Select(name => $"{kept.ChunkFolder}/{name}"));
            }

            return used;
        }
    }
}
