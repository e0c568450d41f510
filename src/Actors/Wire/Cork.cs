namespace Actors.Wire;

/// <summary>What a <see cref="Cork"/> can hold back.</summary>
internal interface ICorked
{
    /// <summary>Sends everything that was held back.</summary>
    void Uncork();
}

/// <summary>Holds back what a thread sends while it handles a batch of messages. At the end of the batch everything leaves together.</summary>
/// <remarks>
/// Each write to a socket costs a system call here and wakes a thread in the other process. In a node with many groups, a batch has messages of many of them, and most cause an answer.
/// </remarks>
internal readonly struct Cork : IDisposable
{
    [ThreadStatic]
    private static List<ICorked>? Held;     // null outside of a batch

    [ThreadStatic]
    private static List<ICorked>? Spare;    // the empty list of the last batch

    private readonly List<ICorked>? _held;

    private Cork(List<ICorked>? held) => _held = held;

    /// <summary>Begins a batch on this thread. It ends when the result is disposed.</summary>
    public static Cork Begin()
    {
        if (Held is not null)
            return default;
        (Held, Spare) = (Spare ?? [], null);
        return new Cork(Held);
    }

    /// <summary>Holds back <paramref name="output"/> until the end of the batch. False outside of a batch.</summary>
    public static bool Hold(ICorked output)
    {
        if (Held is not { } held)
            return false;
        if (!held.Contains(output))
            held.Add(output);
        return true;
    }

    public void Dispose()
    {
        if (_held is null)
            return;
        Held = null;
        foreach (var output in _held)
            output.Uncork();
        _held.Clear();
        Spare = _held;
    }
}
