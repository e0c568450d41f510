using Akka.Actor;

namespace Actors.Replication;

/// <summary>Host → node, once a second: look for calls that hang. A simulation has one thread, so it needs none.</summary>
internal sealed class WatchdogTick : INoSerializationVerificationNeeded
{
    public static readonly WatchdogTick Instance = new();
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
}

/// <summary>Why the state machine keeps a replica from working, with one line for an operator.</summary>
internal sealed record MachineFault(ReplicaCondition Condition, string Line);

/// <summary>Finds a call that hangs, or an entry that ends one run of a replica after the other. It only reports.</summary>
/// <remarks>It counts ticks instead of time, so that a pause of the whole process is not blamed on a call.</remarks>
internal sealed class MachineWatchdog
{
    public const int TicksOfHang = 5;

    private long _seen;         // the call that ran at the last tick
    private int _ticks;
    private long _failedIndex;
    private MachineFault? _hang;
    private MachineFault? _failure;

    /// <summary>Usually null. A fault ends when the call returns, or when the replica gets past the entry.</summary>
    public MachineFault? Fault
    {
        get
        {
            if (_hang is not null && Calls.Running == _seen)
                return _hang;
            return Calls.AppliedIndex < _failedIndex ? _failure : null;
        }
    }

    /// <summary>The monitor of the replica's present run, or of the next one.</summary>
    public CallMonitor Calls { get; private set; } = new();

    /// <summary>Returns a hang once, when it is found.</summary>
    public MachineFault? Tick()
    {
        var running = Calls.Running;
        if (running == 0 || running != _seen)
        {
            Observe(running);
            return null;
        }

        _ticks++;
        if (_ticks != TicksOfHang)
            return null;
        _hang = Calls.IsOfLibrary ? Starvation() : FaultOf(ReplicaCondition.CallHangs, "hangs");
        return _hang;
    }

    /// <summary>A line in place of the message of an application's violation, which may quote users' data. Otherwise null.</summary>
    /// <remarks>Call it before <see cref="EndRun"/>.</remarks>
    public string? PublicLineOf(Exception? failure) => failure is InvariantViolation { IsOfLibrary: false } && Calls.Running != 0
        ? $"the state machine {Calls.Machine} has thrown {failure.GetType().Name} in {Calls.Call}: see the log of its node"
        : null;

    /// <summary>Notes the end of a run.</summary>
    /// <param name="failure">The exception that the next run may meet again; otherwise null.</param>
    public void EndRun(Exception? failure)
    {
        if (Calls.AppliedIndex >= _failedIndex)
            _failedIndex = 0;
        var hasFailedInEntry = Calls.Running != 0 && Calls.Call.Kind is not CallKind.Query;
        if (failure is not null && hasFailedInEntry)
        {
            var isRepeated = _failedIndex == Calls.Call.Index;
            _failure = isRepeated ? FaultOf(ReplicaCondition.EntryFails, $"keeps failing with {failure.GetType().Name}") : null;
            _failedIndex = Calls.Call.Index;
        }

        Calls = new CallMonitor();
        Observe(0);
    }

    private void Observe(long running)
    {
        _seen = running;
        _ticks = 0;
        _hang = null;
    }

    private MachineFault Starvation() =>
        new(ReplicaCondition.CallHangs, $"{Calls.Call} takes over {TicksOfHang} s: check the node's processor time, memory and disk");

    private MachineFault FaultOf(ReplicaCondition condition, string verb) =>
        new(condition, $"the state machine {Calls.Machine} {verb} in {Calls.Call}: deploy corrected code");
}
