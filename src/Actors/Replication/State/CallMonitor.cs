namespace Actors.Replication;

/// <summary>Knows which call of the state machine a replica is in. A call costs no lock, clock or allocation.</summary>
/// <remarks>The replica writes, and the <see cref="MachineWatchdog"/> reads on another thread.</remarks>
internal sealed class CallMonitor
{
    private long _running;
    private long _begun;

    /// <summary>Raised for each exception that has become the result of its call.</summary>
    public event Action<CallInfo, Exception>? Threw;

    public event Action<DataWarning>? Warned;

    /// <summary>Raised on any thread, also after the end of the call.</summary>
    public event Action<CallInfo, StateAccessException>? Misused;

    /// <summary>The name of the state machine's class.</summary>
    public string Machine { get; set; } = "";

    /// <summary>True when that class is the library's, so that an application cannot correct it.</summary>
    public bool IsOfLibrary { get; set; }

    /// <summary>Null on a node that compares no contracts.</summary>
    public ContractGate? Contracts { get; set; }

    /// <summary>The replica has applied the entries up to this index.</summary>
    public long AppliedIndex { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The number of the running call; 0 between calls. A call whose exception has ended the replica stays.</summary>
    public long Running => Volatile.Read(ref _running);

    /// <summary>The last call. Another thread can rely on it only while <see cref="Running"/> stays the same.</summary>
    public CallInfo Call { get; private set; }

    /// <summary>Null when queries have no deadline.</summary>
    public QueryDeadline? Deadline { get; set; }

    public void Begin(CallKind kind, long index)
    {
        Call = new CallInfo(kind, index);
        Volatile.Write(ref _running, ++_begun);
    }

    public void Warn(DataWarning warning) => Warned?.Invoke(warning);

    public void Report(CallInfo call, StateAccessException misuse) => Misused?.Invoke(call, misuse);

    public void End() => Volatile.Write(ref _running, 0);

    /// <summary>Ends the call with an exception. Outside a call, the exception is the library's own, and is not reported.</summary>
    public void End(Exception exception)
    {
        if (_running == 0)
            return;
        End();
        Threw?.Invoke(Call, exception);
    }
}
