namespace Actors.Clustering;

/// <summary>Decides on one node when a backup or an increment is due.</summary>
internal sealed class BackupSchedule(TimeProvider time)
{
    private DateTimeOffset? _scheduledAt;       // as this node saw it last
    private TimeSpan _notBefore;

    // A time far ahead comes from a wrong clock, and must not stop the schedule. Nor may two clocks take turns without a pause.
    public bool IsDue(BackupRecord record, TimeSpan every)
    {
        var (isOld, now) = ((time.GetUtcNow() - record.ScheduledAt).Duration() >= every, time.GetElapsedTime(0));
        if (_scheduledAt != record.ScheduledAt)
            (_notBefore, _scheduledAt) = (isOld && _scheduledAt is not null ? now + (every / 2) : now, record.ScheduledAt);
        return isOld && now >= _notBefore;
    }
}
