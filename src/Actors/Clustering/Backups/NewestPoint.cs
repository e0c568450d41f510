using Actors.Backups;

namespace Actors.Clustering;

/// <summary>Follows the dates of the cluster's last backup and newest point, and notices when the clocks go back behind them.</summary>
internal sealed class NewestPoint(ILocalGroups self, LocalRoot local, TimeProvider time)
{
    private readonly ObservedDate _backup = new(time);
    private readonly ObservedDate _point = new(time);
    private DateTimeOffset _compared;
    private bool _wasAhead;

    /// <summary>See <see cref="BackupStatus.LastGoodTime"/>.</summary>
    public DateTimeOffset BackupTime => _backup.Correct(BackupRecord.In(local.Copy).LastGoodTime);

    /// <summary>See <see cref="BackupStatus.LastPointTime"/>.</summary>
    public DateTimeOffset Time => _point.Correct(RecordedDate);

    /// <summary>True when the point is dated ahead of most clocks. Only a new full backup brings true dates back.</summary>
    public bool IsAhead => _wasAhead && _compared == RecordedDate;

    private DateTimeOffset RecordedDate
    {
        get
        {
            var backup = BackupRecord.In(local.Copy);
            var increment = BackupRecord.In(local.Copy, BackupRecord.IncrementsKey);
            var isBackupNewest = increment.LastGoodId is "" || PointOrder.Precedes(increment.LastGoodId, backup.LastGoodId);
            return isBackupNewest ? backup.LastGoodTime : increment.LastGoodTime;
        }
    }

    /// <summary>Adds the ages of the last backup and of the newest point.</summary>
    public BackupStatus WithAges(BackupStatus status, DateTimeOffset clusterTime) => status with
    {
        LastGoodAge = _backup.AgeOf(BackupRecord.In(local.Copy).LastGoodTime, clusterTime),
        LastPointAge = _point.AgeOf(RecordedDate, clusterTime),
    };

    /// <summary>Asks the other nodes for their time, once for each point that is ahead of this node's clock.</summary>
    public async Task ObserveAsync(CancellationToken stop)
    {
        _ = BackupTime;
        var date = RecordedDate;
        if (_point.Correct(date) == date || _compared == date)
            return;
        var (median, _) = await ClusterClock.ReadAsync(self, stop).ConfigureAwait(false);
        _wasAhead = date - median > ClusterClock.Tolerance;
        _compared = date;
    }
}
