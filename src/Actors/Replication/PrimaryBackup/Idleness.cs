namespace Actors.Replication.PrimaryBackup;

/// <summary>The steps by which a group that has nothing to do stops sending messages.</summary>
/// <remarks>
/// The primary asks its node for the run under which backups may go idle, and names that run in its heartbeats. It stops the heartbeats when every follower has answered one of these.
/// A backup goes idle when it gets such a heartbeat.
/// </remarks>
internal sealed class Idleness
{
    private (long Last, long Reads) _work;
    private long _run;          // the run of the primary's node; 0 until the node has answered
    private long _toldFrom;     // the first message that named the run

    public bool IsIdle { get; private set; }

    /// <summary>True when the primary has asked its node. The node must then be told when the group wakes.</summary>
    public bool HasAsked { get; private set; }

    /// <summary>The last time at which the group had something to do.</summary>
    public TimeSpan BusyAt { get; private set; }

    /// <summary>The followers that were the first to confirm a read of the idle group. Later rounds ask only them.</summary>
    public Progress[]? FastestQuorum { get; set; }

    /// <summary>True when the log has grown or reads were confirmed since the last call.</summary>
    public bool HasWork(long last, long reads)
    {
        if (_work == (last, reads))
            return false;
        _work = (last, reads);
        return true;
    }

    public void Ask() => HasAsked = true;

    /// <summary>Notes the answer of the node: heartbeats may name <paramref name="run"/>.</summary>
    public void MayTell(long run)
    {
        if (HasAsked)
            _run = run;
    }

    /// <summary>The run that message <paramref name="number"/> of the primary names, or 0.</summary>
    public long ToldBy(long number)
    {
        if (_run != 0 && _toldFrom == 0)
            _toldFrom = number;
        return _run;
    }

    /// <summary>True when a follower that has answered message <paramref name="answered"/> knows the run.</summary>
    public bool Knows(long answered) => _toldFrom != 0 && answered >= _toldFrom;

    public void Begin() => IsIdle = true;

    public void End(TimeSpan now)
    {
        (IsIdle, HasAsked, _run, _toldFrom, BusyAt) = (false, false, 0, 0, now);
        FastestQuorum = null;
    }
}
