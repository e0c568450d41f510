using System.Runtime.InteropServices;

namespace Actors.Replication.Client;

/// <summary>The messages of a client with calls that have no answer. Reads and writes each have their own.</summary>
internal sealed class OpenMessages
{
    private readonly Dictionary<long, int> _calls = [];     // by the number of the message
    private long _last;
    private long _lastFar;
    private TimeSpan _lastSentAt;

    public int Count => _calls.Count;

    /// <summary>The most calls that were lately under way at once.</summary>
    public int Busiest { get; private set; }

    /// <summary>True while a call goes so far that nothing should wait for it.</summary>
    public bool HasFar => _calls.ContainsKey(_lastFar);

    /// <summary>True when the last message has left after <paramref name="time"/>, and is still open.</summary>
    public bool HasOpenSince(TimeSpan time) => _lastSentAt > time && _calls.ContainsKey(_last);

    /// <summary>Counts one call of a message.</summary>
    public void Sent(long number, TimeSpan now, bool isFar)
    {
        CollectionsMarshal.GetValueRefOrAddDefault(_calls, number, out _)++;
        (_last, _lastSentAt) = (number, now);
        if (isFar)
            _lastFar = number;
    }

    public void Answered(long number)
    {
        if (!_calls.TryGetValue(number, out var left))
            return;
        if (left > 1)
            _calls[number] = left - 1;
        else
            _calls.Remove(number);
    }

    /// <summary>Call it with each message of replies.</summary>
    public void NoteLoad(int calls) => Busiest = Math.Max(Busiest - 1, calls);

    public void Clear() => _calls.Clear();
}
