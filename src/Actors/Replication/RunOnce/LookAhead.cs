using Actors.Membership;
using Actors.Timing;

namespace Actors.Replication;

/// <summary>The leader's state at the end of its log. The application runs here, before its entry is appended.</summary>
/// <remarks>
/// A record is computed after one exact prefix of the log, and the hash chain lets it commit only after that prefix. So each replica
/// installs it on the state that the application has read. Replies, queries and backups come only from the real applier.
/// </remarks>
internal sealed class LookAhead(Applier real, ReplicatedLog log, Func<IStateMachine> newMachine, CallGuard? guard, IClock clock)
{
    /// <summary>The answer to a command while <see cref="LacksTerms"/>.</summary>
    public static readonly Applied NotBegun =
        Applied.UntilUpgrade("a state machine that runs once begins when all nodes of its group have been up: start the missing ones");

    private readonly CallRecorder _recorder = new(guard, clock);
    private Applier? _fork;

    /// <summary>True in a new group. Only its first terms show whether the class may still run on every replica.</summary>
    public bool LacksTerms => real.Terms is null && CatchUp().Terms is null;

    /// <inheritdoc cref="ReplicationEnvironment.StateReached"/>
    public Action<Applier, UInt128>? StateReached { get; init; }

    /// <summary>Runs a command to measure it, and undoes it. So a command that a full disk refuses needs no entry.</summary>
    public bool Fits(Epoch epoch, long timestamp, in EntryDraft draft, GrowthLimit limit)
    {
        var growth = CatchUp().Rehearse(BeginEntry(epoch, timestamp, draft), _recorder);
        _recorder.Clear();
        return limit.Allows(growth);
    }

    /// <summary>The entry of a batch has only the parts that ran within <see cref="BatchSizer.TimeBudget"/>.</summary>
    /// <param name="limit">For each call of the entry; null while the disks have room.</param>
    public LogEntry Append(Epoch epoch, long timestamp, in EntryDraft draft, GrowthLimit? limit = null)
    {
        var fork = CatchUp();
        StateReached?.Invoke(fork, log.LastHash);
        if (limit is not null)
            _recorder.WhyNoRoom = RoomCheck(fork, limit);
        fork.Apply(BeginEntry(epoch, timestamp, draft), _recorder);
        var entry = log.Append(epoch, timestamp, draft with { Payload = draft.Payload[..^_recorder.BytesCut], Record = _recorder.Written });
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

    private static Func<string?> RoomCheck(Applier fork, GrowthLimit limit) => () => limit.Allows(fork.Growth) ? null : limit.Refusal;

    private LogEntry BeginEntry(Epoch epoch, long timestamp, in EntryDraft draft)
    {
        var position = new LogPosition(epoch, log.Last.Index + 1);
        var unrecorded = LogEntry.Create(position, log.LastHash, Math.Max(timestamp, log.LastTimestamp), draft);
        guard?.BeginEntry(unrecorded);
        return unrecorded;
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
