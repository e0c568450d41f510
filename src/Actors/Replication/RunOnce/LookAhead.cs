using Actors.Membership;

namespace Actors.Replication;

/// <summary>The leader's state at the end of its log. The application runs here, before its entry is appended.</summary>
/// <remarks>
/// A record is computed after one exact prefix of the log, and the hash chain lets it commit only after that prefix. So each replica
/// installs it on the state that the application has read. Replies, queries and backups come only from the real applier.
/// </remarks>
internal sealed class LookAhead(Applier real, ReplicatedLog log, Func<IStateMachine> newMachine, CallGuard? guard)
{
    /// <summary>The answer to a command while <see cref="LacksTerms"/>.</summary>
    public static readonly Applied NotBegun =
        Applied.UntilUpgrade("a state machine that runs once begins when all nodes of its group have been up: start the missing ones");

    private readonly CallRecorder _recorder = new(guard);
    private Applier? _fork;

    /// <summary>True in a new group. Only its first terms show whether the class may still run on every replica.</summary>
    public bool LacksTerms => real.Terms is null && CatchUp().Terms is null;

    /// <inheritdoc cref="ReplicationEnvironment.StateReached"/>
    public Action<Applier, UInt128>? StateReached { get; init; }

    public LogEntry Append(Epoch epoch, long timestamp, in EntryDraft draft)
    {
        var fork = CatchUp();
        StateReached?.Invoke(fork, log.LastHash);
        var position = new LogPosition(epoch, log.Last.Index + 1);
        var unrecorded = LogEntry.Create(position, log.LastHash, Math.Max(timestamp, log.LastTimestamp), draft);
        guard?.BeginEntry(unrecorded);
        fork.Apply(unrecorded, _recorder);
        var entry = log.Append(epoch, timestamp, draft with { Record = _recorder.Written });
        fork.OnAppended(entry);
        StateReached?.Invoke(fork, entry.Hash);
        _recorder.Clear();
        return entry;
    }

    /// <summary>Must be called each time that the real applier has advanced.</summary>
    public void OnApplied()
    {
        if (_fork?.Position.Index < real.Position.Index)
            _fork = null;
        _fork?.ForgetUpTo(real.Position.Index);
    }

    private Applier CatchUp()
    {
        if (_fork is null || !IsInLog(_fork))
            _fork = real.Fork(newMachine());
        while (_fork.Position.Index < log.Last.Index)
            _fork.Apply(log.Read(_fork.Position.Index + 1));
        return _fork;
    }

    // Another leader may have replaced the entries.
    private bool IsInLog(Applier fork) => fork.Position.Index <= log.Last.Index && log.At(fork.Position.Index).Hash == fork.Hash;
}
