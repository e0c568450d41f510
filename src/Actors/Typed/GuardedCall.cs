using Actors.Replication;
using Actors.Typed.RoundTrips;

namespace Actors.Typed;

/// <summary>The call of a typed state machine, as the application's code sees it: on any thread, and perhaps after its end.</summary>
internal sealed class GuardedCall(MachineCall call) : ICallState
{
    public StateGuard Guard { get; } = new();

    /// <summary>Use it only within an access that is not late. At other times, it belongs to another call.</summary>
    public MachineCall Running => call;

    public IStateReader State => Guard;

    public ApplyContext Context => Guard.HasContext ? Guard : throw MachineCall.NoCommand();

    public StateAccess Enter() => Guard.Enter();

    /// <inheritdoc cref="MachineCall.Abort"/>
    public Exception Abort(Exception exception)
    {
        using var access = Enter();
        return access.IsLate ? exception : call.Abort(exception);
    }

    public void Emit<TEffect>(TEffect effect, string? key)
    {
        using var access = Enter();
        if (access.IsLate)
            return;
        var bytes = new StoringCodec(call, collection: null, Severity.Unreadable).Encode(effect);
        new EffectOutbox(call).Add(bytes, key);
    }
}
