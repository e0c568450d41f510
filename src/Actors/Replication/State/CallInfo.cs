namespace Actors.Replication;

/// <summary>Why a replica calls its state machine. The events of a projection arrive as commands.</summary>
internal enum CallKind
{
    Command,
    Query,
    Keys,
    Message,
    Return,
    Timer,
    BacklogStep,
    EffectResult,
}

/// <summary>Names one call of a state machine for an operator.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Index">The index of the entry in the log. For a query, that of the last applied entry.</param>
internal readonly record struct CallInfo(CallKind Kind, long Index)
{
    /// <summary>True when every replica makes this call.</summary>
    public bool AppliesEntry => Kind is not (CallKind.Query or CallKind.Keys);

    public override string ToString() => Kind switch
    {
        CallKind.Command => $"the command at index {Index}",
        CallKind.Query => $"a query after index {Index}",
        CallKind.Keys => $"{nameof(IStateMachine.KeysOf)} at index {Index}",
        CallKind.Message => $"a message at index {Index}",
        CallKind.Return => $"a returned message at index {Index}",
        CallKind.Timer => $"a timer at index {Index}",
        CallKind.EffectResult => $"the result of an effect at index {Index}",
        _ => $"a step of the backlog at index {Index}",
    };
}
