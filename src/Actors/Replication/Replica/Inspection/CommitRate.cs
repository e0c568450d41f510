namespace Actors.Replication;

/// <summary>How fast a replica commits. It is measured between two statuses, so it costs nothing in between.</summary>
internal sealed class CommitRate
{
    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(1);

    private TimeSpan _at;
    private long _commit;
    private double _perSecond;

    /// <summary>The entries per second since an earlier call, at least a second ago.</summary>
    public double Measure(long commit, TimeSpan now)
    {
        if (now - _at >= Shortest)
            (_perSecond, _at, _commit) = (_at == TimeSpan.Zero ? 0 : (commit - _commit) / (now - _at).TotalSeconds, now, commit);
        return _perSecond;
    }
}
