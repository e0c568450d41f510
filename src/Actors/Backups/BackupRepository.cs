using Actors.Replication;
using Actors.Replication.Operations;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Backups;

/// <summary>The cluster that works on a repository.</summary>
/// <param name="HasRecorded">True for the id of a backup that the cluster's root has recorded.</param>
internal sealed record BackupOwner(string ClusterId, Func<string, bool> HasRecorded);

/// <summary>The backups in a target, of any number of clusters. Listing and checking need no cluster.</summary>
/// <remarks>Each failure is an <see cref="OperationFailedException"/> with one line.</remarks>
public sealed class BackupRepository
{
    private const string Extension = ".json";

    /// <summary>Touches nothing yet.</summary>
    /// <param name="target">Where the files are.</param>
    /// <param name="key">At least 32 random bytes that encrypt the backups. Empty for no encryption.</param>
    /// <exception cref="ArgumentException">The key is too short.</exception>
    public BackupRepository(IBackupTarget target, ReadOnlyMemory<byte> key = default) : this(target, key, [])
    {
    }

    /// <summary>Touches nothing yet.</summary>
    /// <param name="target">Where the files are.</param>
    /// <param name="key">Encrypts new backups.</param>
    /// <param name="oldKeys">These only open earlier backups.</param>
    /// <exception cref="ArgumentException">A key is too short.</exception>
    public BackupRepository(IBackupTarget target, ReadOnlyMemory<byte> key, IEnumerable<byte[]> oldKeys)
        : this(target, [new(key.ToArray()), .. oldKeys.Select(old => new BackupCipher(old))], TimeProvider.System)
    {
    }

    internal BackupRepository(IBackupTarget target, IReadOnlyList<BackupCipher> ciphers, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(target);
        (Target, Ciphers, Time) = (new PatientTarget(target, time), ciphers, time);
    }

    /// <inheritdoc cref="IBackupTarget.Name"/>
    public string Name => Target.Name;

    internal PatientTarget Target { get; }

    /// <summary>For new backups.</summary>
    internal BackupCipher Cipher => Ciphers[0];

    /// <summary>That of the present key, and then those of the old keys.</summary>
    internal IReadOnlyList<BackupCipher> Ciphers { get; private set; }

    /// <summary>Reads the key files again, or throws an <see cref="IOException"/>. Null when the keys cannot change.</summary>
    internal Func<IReadOnlyList<BackupCipher>>? ReadKeys { get; init; }

    /// <summary>Null outside a cluster.</summary>
    internal BackupOwner? Owner { get; private set; }

    internal TimeProvider Time { get; }

    /// <summary>The usual size of a chunk. With another size, no earlier chunk is used again.</summary>
    internal int ChunkBytes { get; init; } = 1 << 20;

    /// <summary>The backups of all clusters, oldest first. It reads only the manifests, and needs no key.</summary>
    public async Task<IReadOnlyList<BackupSummary>> ListAsync(CancellationToken cancellation = default) =>
        await WithPresentKeys()
            .DescribeAsync(await FindAsync(null, cancellation).ConfigureAwait(false), _ => Task.CompletedTask, cancellation)
            .ConfigureAwait(false);

    /// <summary>Reads every chunk. <see cref="BackupSummary.Damage"/> says for each backup why it cannot be restored.</summary>
    /// <remarks>It marks each bad chunk in the target, so that no new backup uses it.</remarks>
    /// <param name="backup">The id of a backup; null for all. A chunk that several have is read once.</param>
    /// <param name="progress">Starts again for each backup.</param>
    /// <param name="cancellation">Stops the check.</param>
    public async Task<IReadOnlyList<BackupSummary>> CheckAsync(
        string? backup = null, IProgress<BackupProgress>? progress = null, CancellationToken cancellation = default)
    {
        var keyed = WithPresentKeys();
        var damages = new Dictionary<(string Folder, string Name), string?>();
        var found = await FindAsync(backup, cancellation).ConfigureAwait(false);
        return found.Count == 0 ? throw Refused($"{Name} has no backups") : await keyed.DescribeAsync(found, ReadAllAsync, cancellation)
            .ConfigureAwait(false);

        async Task ReadAllAsync(Manifest manifest)
        {
            var folder = manifest.ChunkFolder;
            var names = manifest.Chunks.Where(name => !damages.ContainsKey((folder, name))).ToList();
            var share = (double)names.Count / Math.Max(1, manifest.Chunks.Count());
            var meter = new StepMeter("checking", (long)(share * manifest.Summary.Bytes), progress, Time);
            var reader = new ChunkReader(keyed, manifest, meter, cancellation);
            await reader.CheckAsync(names, (name, damage) => damages[(folder, name)] = damage).ConfigureAwait(false);
            if (manifest.Chunks.Select(name => damages[(folder, name)]).FirstOrDefault(damage => damage is not null) is { } first)
                throw Refused($"backup {manifest.Id} {first}");
        }
    }

    /// <summary>A copy with the keys that the files have now. An operation uses one copy from its beginning to its end.</summary>
    internal BackupRepository WithPresentKeys()
    {
        try
        {
            var copy = (BackupRepository)MemberwiseClone();
            copy.Ciphers = ReadKeys?.Invoke() ?? Ciphers;
            return copy;
        }
        catch (IOException e)
        {
            throw Refused($"actors.backup.key-file: {e.Message}");
        }
    }

    internal BackupRepository OwnedBy(BackupOwner? owner)
    {
        var copy = (BackupRepository)MemberwiseClone();
        copy.Owner = owner;
        return copy;
    }

    /// <summary>True for a backup in the owner's folder that the owner has not made.</summary>
    internal bool IsOfTwin(string cluster, string id) => cluster == Owner?.ClusterId && !Owner.HasRecorded(id);

    // Anybody who can write to the target can make a backup without a key, so a key refuses those too.
    internal BackupCipher CipherOf(Manifest manifest) => FindCipher(manifest) ?? throw Refused((manifest.KeyId, Cipher.KeyId) switch
    {
        ("", _) => $"backup {manifest.Id} is not encrypted: leave out the key if you trust it",
        (_, "") => $"backup {manifest.Id} is encrypted: give its key",
        _ => $"backup {manifest.Id} was made with another key, {manifest.KeyId}: give that one"
            + (Cipher.KeyFile is "" ? "" : $", or put it beside the key file as {Cipher.KeyFile}.old-{manifest.KeyId}"),
    });

    /// <summary>The manifest to restore. See <see cref="RestoreOptions.Backup"/>.</summary>
    internal async Task<Manifest> ChooseAsync(string? id, BackupSelection selection, CancellationToken cancellation)
    {
        var found = await FindAsync(id, cancellation).ConfigureAwait(false);
        var manifest = id is null
            ? await new BackupChoice(this, selection, cancellation).ChooseAsync(found).ConfigureAwait(false)
            : await ReadAsync(found[0].Cluster, id, cancellation).ConfigureAwait(false);
        var needsParts = id is not null && selection.Scope is not BackupScope.All;
        if (manifest is null || (needsParts && !manifest.PartsOf(selection).Any()))
            throw Refused($"backup {id} lacks {selection}: see 'actors backups list'");
        _ = CipherOf(manifest);
        return manifest;
    }

    /// <summary>Null when the backup was removed meanwhile.</summary>
    internal async Task<Manifest?> ReadAsync(string cluster, string id, CancellationToken cancellation) =>
        await Target.ReadAsync(Manifest.PathOf(cluster, id), Manifest.MaxBytes, cancellation).ConfigureAwait(false) is { } file
            ? Manifest.Decode(Manifest.PathOf(cluster, id), file, Ciphers)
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
            var summary = new BackupSummary(id, cluster, default) { IsOfTwin = IsOfTwin(cluster, id) };
            try
            {
                if (await ReadAsync(cluster, id, cancellation).ConfigureAwait(false) is not { } manifest)
                    continue;
                summary = manifest.Summary with { IsOfTwin = summary.IsOfTwin, KeyFile = FindCipher(manifest)?.KeyFile ?? "" };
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

    private BackupCipher? FindCipher(Manifest manifest) => Ciphers.FirstOrDefault(cipher => cipher.KeyId == manifest.KeyId);
}
