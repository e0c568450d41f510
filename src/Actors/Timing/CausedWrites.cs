namespace Actors.Timing;

/// <summary>Knows whether any call of one web request or handler may have changed something, or still can.</summary>
internal class CausedWrites
{
    private static readonly AsyncLocal<CausedWrites?> Ambient = new();

    private int _calls;

    /// <summary>That of the calling code; usually null.</summary>
    public static CausedWrites? Current => Ambient.Value;

    public bool MayCount => Volatile.Read(ref _calls) > 0;

    /// <summary>Call it before a call leaves. The call counts until the result hears that it was harmless.</summary>
    public static CausedWrites? NoteCall()
    {
        var current = Ambient.Value;
        if (current is null)
            return null;
        current.RequireMayWrite();
        Interlocked.Increment(ref current._calls);
        return current;
    }

    /// <summary>One call has certainly changed nothing. Say so before its caller continues.</summary>
    public void NoteHarmless() => Interlocked.Decrement(ref _calls);

    /// <summary>It lasts until the end of the calling <c>async</c> method.</summary>
    public void MakeCurrent() => Ambient.Value = this;

    /// <exception cref="InvalidOperationException">The code must make no such call.</exception>
    protected virtual void RequireMayWrite()
    {
    }
}
