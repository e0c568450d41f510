using Actors.Typed.RoundTrips;

namespace Actors.Durable;

/// <summary>In tests and in development, finds a handler that changes a mutable state itself. A restart would lose that change.</summary>
internal sealed class MutationCheck(StateType type, StateJson json)
{
    /// <summary>Each check writes the whole state, so the checks end when it is larger. <see cref="ReplayCheck"/> continues.</summary>
    private const int MaxBytes = 8 << 10;

    private byte[]? _last = [];

    /// <summary>False when the state is too large, or JSON cannot write it.</summary>
    private bool IsWatching => _last is { Length: <= MaxBytes };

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

    private Place? FindChange(object state)
    {
        if (type.IsImmutable(state))
            return null;
        return json.TryEncode(state) is { } now ? json.FindDifference(state.GetType(), _last!, now) : new Place(state.GetType());
    }
}
