namespace Actors.Durable;

/// <summary>In tests and in development, finds a handler that changes a mutable state itself. A restart would lose that change.</summary>
internal sealed class MutationCheck(Func<object, ReadOnlyMemory<byte>> encode)
{
    /// <summary>Each check writes the whole state, so the checks end when it is larger.</summary>
    private const int MaxBytes = 8 << 10;

    private ReadOnlyMemory<byte> _last;

    public void Note(object state)
    {
        if (_last.Length <= MaxBytes)
            _last = encode(state);
    }

    public void RequireUnchanged(object state)
    {
        if (_last.Length <= MaxBytes && !encode(state).Span.SequenceEqual(_last.Span))
            throw new InvalidOperationException("the handler has changed State itself: call Record, and change the state in Apply");
    }
}
