using Actors.Replication;
using Actors.Replication.Operations;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Backups;

/// <summary>The backups in a target, of any number of clusters. Listing and checking need no cluster.</summary>
/// <remarks>Each failure is an <see cref="OperationFailedException"/> with one line.</remarks>
public sealed class BackupRepository
{
    private const string Extension = ".json";

    /// <summary>Touches nothing yet.</summary>
    /// <param name="target">Where the files are.</param>
    /// <param name="key">At least 32 random bytes that encrypt the backups. Empty for no encryption.</param>
    /// <exception cref="ArgumentException">The key is too short.</exception>
    public BackupRepository(IBackupTarget target, ReadOnlyMemory<byte> key = default) : this(target, key, TimeProvider.System)
    {
    }

    internal BackupRepository(IBackupTarget target, ReadOnlyMemory<byte> key, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(target);
        (Target, Cipher, Time) = (new PatientTarget(target, time), new BackupCipher(key.ToArray()), time);
    }

    /// <inheritdoc cref="IBackupTarget.Name"/>
    public string Name => Target.Name;

    internal PatientTarget Target { get; }

    internal BackupCipher Cipher { get; }

    internal TimeProvider Time { get; }

    /// <summary>The usual size of a chunk. With another size, no earlier chunk is used again.</summary>
    internal int ChunkBytes { get; init; } = 1 << 20;

    /// <summary>The backups of all clusters, oldest first. It reads only the manifests, and needs no key.</summary>
    public async Task<IReadOnlyList<BackupSummary>> ListAsync(CancellationToken cancellation = default) =>
        await DescribeAsync(await FindAsync(null, cancellation).ConfigureAwait(false), _ => Task.CompletedTask, cancellation)
            .ConfigureAwait(false);

    /// <summary>Reads every chunk. <see cref="BackupSummary.Damage"/> says for each backup why it cannot be restored.</summary>
    /// <param name="backup">The id of a backup; null for all. A chunk that several have is read once.</param>
    /// <param name="progress">Starts again for each backup.</param>
    /// <param name="cancellation">Stops the check.</param>
    public async Task<IReadOnlyList<BackupSummary>> CheckAsync(
        string? backup = null, IProgress<BackupProgress>? progress = null, CancellationToken cancellation = default)
    {
        var good = new HashSet<(string Folder, string Name)>();
        var found = await FindAsync(backup, cancellation).ConfigureAwait(false);
        return found.Count == 0 ? throw Refused($"{Name} has no backups") : await DescribeAsync(found, ReadAllAsync, cancellation)
            .ConfigureAwait(false);

        async Task ReadAllAsync(Manifest manifest)
        {
            var names = WithOwnKey(manifest).Chunks.Where(name => !good.Contains((manifest.ChunkFolder, name))).ToList();
            var share = (double)names.Count / Math.Max(1, manifest.Chunks.Count());
            var meter = new StepMeter("checking", (long)(share * manifest.Summary.Bytes), progress, Time);
            await new ChunkReader(this, manifest, meter, cancellation).ReadAsync(names).ConfigureAwait(false);
            good.UnionWith(names.Select(name => (manifest.ChunkFolder, name)));
        }
    }

    /// <summary>The manifest to restore. See <see cref="RestoreOptions.Backup"/>.</summary>
    internal async Task<Manifest> ChooseAsync(string? id, BackupSelection selection, CancellationToken cancellation)
    {
        var newest = new List<Manifest>();
        foreach (var cluster in (await FindAsync(id, cancellation).ConfigureAwait(false)).GroupBy(each => each.Cluster))
        {
            foreach (var backup in cluster.Reverse())
            {
                if (await ReadAsync(backup.Cluster, backup.Id, cancellation).ConfigureAwait(false) is not { } manifest || !Fits(manifest))
                    continue;
                newest.Add(manifest);
                break;
            }
        }

        // A new cluster with the old settings has made backups before anybody restores.
        var filled = newest.FindAll(manifest => Selected(manifest).Any(part => part.Keys > 0));
        return (filled.Count > 0 ? filled : newest) switch
        {
            [var only] => WithOwnKey(only),
            [] => throw Refused(
                $"{(id is null ? $"{Name} has no backup of" : $"backup {id} lacks")} {selection}: see 'actors backups list'"),
            var many => throw Refused($"{Name} has backups of {many.Count} clusters: name one backup; the newest of each are "
                + string.Join(", ", many.Select(each => $"{each.Id} ({each.Summary.Keys} keys)"))),
        };

        bool Fits(Manifest manifest) => selection.Scope is BackupScope.All or BackupScope.Journal && id is null
            ? manifest.Selection == selection || (manifest.Selection.Scope is BackupScope.All && Selected(manifest).Any())
            : selection.Scope is BackupScope.All || Selected(manifest).Any();

        IEnumerable<SavedPart> Selected(Manifest manifest) => manifest.Parts.Where(part => selection.Includes(part.Name, part.IsKeyspace));
    }

    /// <summary>Null when the backup was removed meanwhile.</summary>
    internal async Task<Manifest?> ReadAsync(string cluster, string id, CancellationToken cancellation) =>
        await Target.ReadAsync(Manifest.PathOf(cluster, id), Manifest.MaxBytes, cancellation).ConfigureAwait(false) is { } file
            ? Manifest.Decode(Manifest.PathOf(cluster, id), file, Cipher)
            : null;

    internal Task<IEnumerable<string>> IdsAsync(string cluster, CancellationToken cancellation) =>
        IdsAsync(cluster, Extension, cancellation);

    internal async Task<IEnumerable<string>> IdsAsync(string cluster, string extension, CancellationToken cancellation) =>
        from file in await Target.ListAsync($"{cluster}/backups", cancellation).ConfigureAwait(false)
        where file.EndsWith(extension, StringComparison.Ordinal)
        let id = file[..^extension.Length]
        where id.Length > 0 && id.All(c => c == '-' || char.IsAsciiHexDigitLower(c))
        select id;

    private async Task<List<(string Cluster, string Id)>> FindAsync(string? id, CancellationToken cancellation)
    {
        var found = new List<(string Cluster, string Id)>();
        foreach (var cluster in (await Target.ListAsync("", cancellation).ConfigureAwait(false)).Where(name => Manifest.IsHex(name, 32)))
            found.AddRange((await IdsAsync(cluster, cancellation).ConfigureAwait(false)).Select(each => (cluster, each)));
        found.RemoveAll(each => id is not null && each.Id != id);
        return found.Count == 0 && id is not null
            ? throw Refused($"{Name} has no backup {id}: see 'actors backups list'")
            : [.. found.OrderBy(each => each.Id, StringComparer.Ordinal)];
    }

    private async Task<List<BackupSummary>> DescribeAsync(
        List<(string Cluster, string Id)> backups, Func<Manifest, Task> check, CancellationToken cancellation)
    {
        var summaries = new List<BackupSummary>();
        foreach (var (cluster, id) in backups)
        {
            var summary = new BackupSummary(id, cluster, default);
            try
            {
                if (await ReadAsync(cluster, id, cancellation).ConfigureAwait(false) is not { } manifest)
                    continue;
                summary = manifest.Summary;
                await check(manifest).ConfigureAwait(false);
                summaries.Add(summary);
            }
            catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
            {
                // The schedule may have removed it during the check.
                if (backups.Count == 1 || (await IdsAsync(cluster, cancellation).ConfigureAwait(false)).Contains(id))
                    summaries.Add(summary with { Damage = e.Message });
            }
        }

        return summaries;
    }

    // Anybody who can write to the target can make a backup without a key, so a key refuses those too.
    private Manifest WithOwnKey(Manifest manifest) =>
        manifest.KeyId == Cipher.KeyId ? manifest
        : manifest.KeyId.Length == 0 ? throw Refused($"backup {manifest.Id} is not encrypted: leave out the key if you trust it")
        : Cipher.KeyId.Length == 0 ? throw Refused($"backup {manifest.Id} is encrypted: give its key")
        : throw Refused($"backup {manifest.Id} was made with another key: give that one");
}
