using System.Collections.Concurrent;
using Actors.Backups;
using Actors.Wire;

namespace Actors.Node.Backups;

/// <summary>Lets a node do with a lent target only what its run needs. The target has the operator's rights, not the node's.</summary>
/// <param name="target">The target on this machine.</param>
/// <param name="isBackup">False to allow only reading. A backup stays in the folder of one cluster, and spoils no file.</param>
/// <param name="keep">Lets a whole backup remove the backups that are so much older. Null for none.</param>
/// <param name="key">The key of the backup. Null for no encryption.</param>
internal sealed class LendingRules(IBackupTarget target, bool isBackup, TimeSpan? keep, byte[]? key = null) : IBackupTarget
{
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(5);

    private readonly BackupRepository _repository = new(target, key);
    private readonly ConcurrentDictionary<string, Lazy<Task<HashSet<string>>>> _earlierFiles = new();
    private readonly ConcurrentDictionary<string, bool> _outdatedMarks = new();
    private string? _cluster;
    private Manifest? _own;
    private volatile Lazy<Task<HashSet<string>>>? _removable;      // null until the new backup exists

    private enum Place
    {
        Foreign,
        Folder,
        Manifest,
        Chunk,
        Mark,

        /// <summary>Only a node's own target gets new ones.</summary>
        OfIncrement,

        /// <inheritdoc cref="OfIncrement"/>
        Erasures,
    }

    public string Name => target.Name;

    public async Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) =>
        [.. (await ListEntriesAsync(folder, cancellation)).Select(entry => entry.Name)];

    public async Task<IReadOnlyList<TargetEntry>> ListEntriesAsync(string folder, CancellationToken cancellation)
    {
        Require(PlaceOf(folder) is Place.Folder, "list", folder);
        var entries = await target.ListEntriesAsync(folder, cancellation);
        return [.. entries.Where(entry => PlaceOf($"{folder}/{entry.Name}".TrimStart('/')) is not Place.Foreign)];
    }

    public Task<byte[]?> ReadAsync(string path, int maxBytes, CancellationToken cancellation)
    {
        var place = PlaceOf(path);
        Require((place, isBackup) is (Place.Manifest, _) or (Place.Chunk or Place.OfIncrement or Place.Erasures, false), "read", path);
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
            Require(isNew && (Interlocked.CompareExchange(ref _own, manifest, null) ?? manifest).Id == manifest.Id, "write", path);
            await target.WriteAsync(path, content, cancellation);
            if (path == manifest.Path)
                _removable = new(() => FindRemovableAsync(manifest, cancellation));
        }
        else if (isNew || FitsItsName(path, content))
        {
            await target.WriteAsync(path, content, cancellation);
            _outdatedMarks[path + Manifest.BadExtension] = true;
        }
    }

    public async Task DeleteAsync(string path, CancellationToken cancellation)
    {
        var isOutdated = path == _own?.DraftPath || _outdatedMarks.ContainsKey(path);
        Require(isOutdated || (_removable is { } removable && (await removable.Value).Contains(path)), "delete", path);
        await target.DeleteAsync(path, cancellation);
    }

    private static void Require(bool isAllowed, string verb, string path)
    {
        if (!isAllowed)
            throw new IOException($"the command does not let this run {verb} '{path}'");
    }

    private static bool IsNumber(string name) => name.Length > 0 && name.All(char.IsAsciiDigit);

    private static Place PlaceIn(ChainFolder chain, string path)
    {
        if (path == chain.Points || path == chain.Chunks)
            return Place.Folder;
        var name = Path.GetFileNameWithoutExtension(path);
        var isPoint = BackupSerial.IsOfIncrement(name) && path == chain.PointOf(name).Path;
        var isChunk = Manifest.IsHex(name, 64) && path == $"{chain.Chunks}/{name}";
        return isPoint || isChunk || path == chain.DamageMark ? Place.OfIncrement : Place.Foreign;
    }

    private Place PlaceOf(string path) => path.Split('/') switch
    {
        [""] when !isBackup => Place.Folder,
        [var cluster, ..] when !MayEnter(cluster) => Place.Foreign,
        [_] or [_, "backups" or "chunks" or ChainFolder.Parent] => Place.Folder,
        [_, "backups", var file] when file.Split('.') is [var id, "json" or "draft"] && Manifest.IsId(id) => Place.Manifest,
        [_, "chunks", var generation] when IsNumber(generation) => Place.Folder,
        [_, "chunks", var generation, var name] when IsNumber(generation) && Manifest.IsHex(name, 64) => Place.Chunk,
        [_, "chunks", var generation, var name] when IsNumber(generation) && Manifest.ChunkOf(name) is not null => Place.Mark,
        [_, ChainFolder.Parent, var chain] when Manifest.IsId(chain) => Place.Folder,
        [var cluster, ChainFolder.Parent, var chain, ..] when Manifest.IsId(chain) => PlaceIn(new ChainFolder(cluster, chain), path),
        [_, ErasureList.Folder, var group] when ErasureList.IsGroupFolder(group) => Place.Folder,
        [_, ErasureList.Folder, var group, var file] when ErasureList.IsGroupFolder(group) && ErasureList.IsFile(file) => Place.Erasures,
        _ => Place.Foreign,
    };

    // The name of a chunk is its hash, so such a file can only repair the earlier one.
    private bool FitsItsName(string path, ReadOnlyMemory<byte> file) =>
        _repository.Cipher.TryOpen(Path.GetFileName(path), file.ToArray(), new ByteWriter());

    private bool MayEnter(string cluster) =>
        Manifest.IsHex(cluster, 32) && (!isBackup || (Interlocked.CompareExchange(ref _cluster, cluster, null) ?? cluster) == cluster);

    private async Task<bool> ExistedAsync(string path, CancellationToken cancellation)
    {
        var slash = path.LastIndexOf('/');
        var earlier = _earlierFiles.GetOrAdd(
            path[..slash], folder => new(async () => [.. await _repository.Target.ListAsync(folder, cancellation)]));
        return (await earlier.Value).Contains(path[(slash + 1)..]);
    }

    private async Task<HashSet<string>> FindRemovableAsync(Manifest made, CancellationToken cancellation)
    {
        if (keep is null || !made.IsWhole)
            return [];
        if (made.Time > TimeProvider.System.GetUtcNow() + ClockTolerance)
            throw new IOException($"the clock of the node says {made.Time:u}, far ahead of the command's: correct one of them");
        var (expired, unused) = await Retention.FindAsync(_repository, made, keep.Value, made.Generation, bases: [], cancellation);
        return [.. expired, .. unused];
    }
}
