using Actors.Typed.RoundTrips;

namespace Actors.EntityRuntime;

/// <summary>Finds a handler that changes a mutable state itself. A restart would lose that change.</summary>
/// <param name="maxBytes">Each check writes the whole state, so the checks end when it is larger.</param>
internal sealed class MutationCheck(StateType type, StateJson json, int maxBytes = 8 << 10)
{
    private byte[]? _last = [];

    /// <summary>False when the state is too large, or JSON cannot write it.</summary>
    private bool IsWatching => _last?.Length <= maxBytes;

    public void Note(object state)
    {
        if (IsWatching && !type.IsImmutable(state))
            _last = json.TryEncode(state);
    }

    public bool MayHaveChanged(object state) => !IsWatching || FindChange(state) is not null;

    public void RequireUnchanged(object state)
    {
        if (IsWatching && FindChange(state) is { } member)
            throw new InvalidOperationException($"the handler has changed State itself, at {member}: call Record, and change it in Apply");
    }

    private Place? FindChange(object state) => type.IsImmutable(state) ? null : json.FindChange(_last!, state);
}
