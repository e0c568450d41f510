using System.Text;

namespace Actors.Backups;

/// <summary>The files of the increments that build on one full backup.</summary>
/// <param name="Base">The id of that backup.</param>
internal sealed record ChainFolder(string Cluster, string Base)
{
    public const string Parent = "increments";

    private const string MarkName = "damaged";
    private const int MaxMarkBytes = 1024;

    public string Points => $"{Root}/points";

    public string Chunks => $"{Root}/data";

    /// <summary>A check writes the id of the first bad point there. The cluster then begins a new chain.</summary>
    public string DamageMark => $"{Root}/{MarkName}";

    private string Root => $"{Cluster}/{Parent}/{Base}";

    public static bool IsDamageMark(string path) => path.Split('/') is [_, Parent, _, MarkName];

    /// <summary>Oldest first.</summary>
    public static async Task<List<ChainFolder>> ListAsync(IBackupTarget target, string cluster, CancellationToken cancellation) =>
    [
        .. (await target.ListAsync($"{cluster}/{Parent}", cancellation).ConfigureAwait(false))
            .Where(Manifest.IsId).Order(StringComparer.Ordinal).Select(id => new ChainFolder(cluster, id)),
    ];

    /// <summary>The point with this id, which may be the full backup.</summary>
    public StoredPoint PointOf(string id) => new(Cluster, id, id == Base ? null : this);

    /// <summary>The increments, oldest first.</summary>
    public async Task<List<StoredPoint>> PointsAsync(IBackupTarget target, CancellationToken cancellation) =>
    [
        .. (await target.ListAsync(Points, cancellation).ConfigureAwait(false))
            .Where(file => file.EndsWith(Manifest.Extension, StringComparison.Ordinal)).Select(file => file[..^Manifest.Extension.Length])
            .Where(BackupSerial.IsOfIncrement).Order(StringComparer.Ordinal).Select(PointOf),
    ];

    /// <summary>The id of the first point that a check has found bad; usually null.</summary>
    public async Task<string?> DamagedFromAsync(IBackupTarget target, CancellationToken cancellation) =>
        await target.ReadAsync(DamageMark, MaxMarkBytes, cancellation).ConfigureAwait(false) is { } id ? Encoding.UTF8.GetString(id) : null;
}

/// <summary>A full backup or an increment, as a listing shows it.</summary>
/// <param name="Chain">Null for a full backup.</param>
internal sealed record StoredPoint(string Cluster, string Id, ChainFolder? Chain = null)
{
    public string Path => Chain is null ? Manifest.PathOf(Cluster, Id) : $"{Chain.Points}/{Id}{Manifest.Extension}";

    public DateTimeOffset Time { get; } = PointTime.OfId(Id);
}
