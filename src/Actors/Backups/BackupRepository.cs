using Actors.Replication.Operations;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Backups;

/// <summary>The cluster that works on a repository.</summary>
/// <param name="HasRecorded">True for the id of a backup that the cluster's root has recorded.</param>
internal sealed record BackupOwner(string ClusterId, Func<string, bool> HasRecorded, TimelineParent? Parent = null);

/// <summary>The backups in a target, of any number of clusters. Listing and checking need no cluster.</summary>
/// <remarks>Each failure is an <see cref="OperationFailedException"/> with one line.</remarks>
public sealed class BackupRepository
{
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

    /// <summary>The full backups of all clusters, oldest first. It reads only their manifests, and needs no key.</summary>
    public async Task<IReadOnlyList<BackupSummary>> ListAsync(CancellationToken cancellation = default) =>
        await new BackupSurvey(WithPresentKeys(), cancellation).ListAsync().ConfigureAwait(false);

    /// <summary>
    /// The times that increments cover, for each cluster. It reads no manifest, and leaves out wrong dates and known damage.
    /// </summary>
    public Task<IReadOnlyList<BackupSpan>> ListSpansAsync(CancellationToken cancellation = default) =>
        new BackupSurvey(this, cancellation).SpansAsync();

    /// <summary>The clusters that have saved here, each with the point from which it was restored. It needs no key.</summary>
    public Task<IReadOnlyList<BackupTimeline>> ListTimelinesAsync(CancellationToken cancellation = default) =>
        new BackupSurvey(WithPresentKeys(), cancellation).TimelinesAsync();

    /// <summary>Reads every chunk. <see cref="BackupSummary.Damage"/> says for each backup why it cannot be restored.</summary>
    /// <remarks>
    /// It marks each bad chunk in the target, so that no new backup uses it. The first bad increment of a backup follows that backup in
    /// the result. The first summary has a warning if the target may keep the files of removed backups.
    /// </remarks>
    /// <param name="backup">The id of a backup, or of one of its increments; null for all. A chunk that several have is read once.</param>
    /// <param name="progress">Starts again for each backup.</param>
    /// <param name="cancellation">Stops the check.</param>
    public async Task<IReadOnlyList<BackupSummary>> CheckAsync(
        string? backup = null, IProgress<BackupProgress>? progress = null, CancellationToken cancellation = default)
    {
        var summaries = await new BackupSurvey(WithPresentKeys(), cancellation).CheckAsync(backup, progress).ConfigureAwait(false);
        if (summaries.Count > 0 && await Target.WhyDeletedFilesStayAsync(cancellation).ConfigureAwait(false) is { } line)
            summaries[0] = summaries[0] with { Warnings = [.. summaries[0].Warnings, line] };
        return summaries;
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

    internal BackupCipher? FindCipher(Manifest manifest) => Ciphers.FirstOrDefault(cipher => cipher.KeyId == manifest.KeyId);

    /// <summary>The point to restore. See <see cref="RestoreOptions.Backup"/>.</summary>
    internal async Task<Chain> ChooseAsync(RestoreOptions options, CancellationToken cancellation)
    {
        var (id, selection) = (options.Backup, options.Selection);
        var points = await PointsAsync(withIncrements: id is null || BackupSerial.IsOfIncrement(id), cancellation).ConfigureAwait(false);
        var manifest = id is null
            ? await new BackupChoice(this, options, cancellation).ChooseAsync(points).ConfigureAwait(false)
            : await ReadAsync(Find(id, points), cancellation).ConfigureAwait(false);
        var needsParts = id is not null && selection.Scope is not BackupScope.All;
        if (manifest is null || (needsParts && !manifest.PartsOf(selection).Any()))
            throw Refused($"backup {id} lacks {selection}: see 'actors backups list'");
        return await Chain.ReadAsync(this, manifest, cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc cref="BackupChoice.ClustersFromAsync"/>
    internal async Task<List<string>> TimelineFromAsync(Manifest point, RestoreOptions options, CancellationToken cancellation)
    {
        var points = await PointsAsync(withIncrements: true, cancellation).ConfigureAwait(false);
        return await new BackupChoice(this, options, cancellation).ClustersFromAsync(point, points).ConfigureAwait(false);
    }

    /// <summary>What a cluster records when it is restored from this point.</summary>
    internal async Task<TimelineParent> ParentAtAsync(Manifest point, CancellationToken cancellation)
    {
        var points = await PointsAsync(withIncrements: true, cancellation).ConfigureAwait(false);
        var last = PointOrder.Sort(points.Where(each => each.Cluster == point.ClusterId)).LastOrDefault();
        return new TimelineParent(point.ClusterId, point.Id, last?.Id ?? point.Id);
    }

    internal StoredPoint Find(string id, List<StoredPoint> points) =>
        points.Find(point => point.Id == id) ?? throw Refused($"{Name} has no backup {id}: see 'actors backups list'");

    /// <summary>Null when the point was removed meanwhile.</summary>
    internal async Task<Manifest?> ReadAsync(StoredPoint point, CancellationToken cancellation) =>
        await Target.ReadAsync(point.Path, Manifest.MaxBytes, cancellation).ConfigureAwait(false) is { } file
            ? Manifest.Decode(point.Path, file, Ciphers)
            : null;

    internal Task<IEnumerable<string>> IdsAsync(string cluster, CancellationToken cancellation) =>
        IdsAsync(cluster, Manifest.Extension, cancellation);

    internal async Task<IEnumerable<string>> IdsAsync(string cluster, string extension, CancellationToken cancellation) =>
        from file in await Target.ListAsync($"{cluster}/backups", cancellation).ConfigureAwait(false)
        where file.EndsWith(extension, StringComparison.Ordinal)
        let id = file[..^extension.Length]
        where Manifest.IsId(id)
        select id;

    /// <summary>The points of all clusters, by their dates. <see cref="PointOrder"/> has the true order within a cluster.</summary>
    internal async Task<List<StoredPoint>> PointsAsync(bool withIncrements, CancellationToken cancellation)
    {
        var points = new List<StoredPoint>();
        foreach (var cluster in (await Target.ListAsync("", cancellation).ConfigureAwait(false)).Where(name => Manifest.IsHex(name, 32)))
        {
            points.AddRange((await IdsAsync(cluster, cancellation).ConfigureAwait(false)).Select(id => new StoredPoint(cluster, id)));
            if (!withIncrements || !(await Target.ListAsync(cluster, cancellation).ConfigureAwait(false)).Contains(ChainFolder.Parent))
                continue;
            foreach (var chain in await ChainFolder.ListAsync(Target, cluster, cancellation).ConfigureAwait(false))
                points.AddRange(await chain.PointsAsync(Target, cancellation).ConfigureAwait(false));
        }

        return [.. points.OrderBy(point => point.Id, StringComparer.Ordinal)];
    }
}
