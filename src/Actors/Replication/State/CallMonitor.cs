namespace Actors.Replication;

/// <summary>Knows which call of the state machine a replica is in. A call costs no lock, clock or allocation.</summary>
internal sealed class CallMonitor
{
    private CallInfo _call;
    private long _running;      // the number of the call; 0 between calls
    private long _begun;

    /// <summary>Raised for each exception that has become the result of its call.</summary>
    public event Action<CallInfo, Exception>? Threw;

    /// <summary>The name of the state machine's class.</summary>
    public string Machine { get; set; } = "";

    public void Begin(CallKind kind, long index)
    {
        _call = new CallInfo(kind, index);
        Volatile.Write(ref _running, ++_begun);
    }

    public void End() => Volatile.Write(ref _running, 0);

    /// <summary>Ends the call with an exception. Outside a call, the exception is the library's own, and is not reported.</summary>
    public void End(Exception exception)
    {
        if (_running == 0)
            return;
        End();
        Threw?.Invoke(_call, exception);
    }
}
