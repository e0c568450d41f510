using Akka.Configuration;

namespace Actors.EntityRuntime;

/// <summary>In tests and in development, replays a history on a fresh object, and compares the result with the live state.</summary>
/// <remarks>It keeps the history since the last snapshot in memory, so it changes no traffic of the journal.</remarks>
internal sealed class ReplayCheck(StateJson json, SharedObjects shared)
{
    /// <summary>A history of twice this size is replayed at each second write, and so on.</summary>
    private const int BytesPerWrite = 64 << 10;

    /// <summary>Beyond this size, the checks end until the next snapshot.</summary>
    private const int MaxBytes = 4 << 20;

    /// <summary>What the memory and the replay of an event cost beside its bytes.</summary>
    private const int BytesPerEvent = 256;

    private readonly List<Func<IEnumerable<object>>> _events = [];
    private Action<DurableEntity>? _restore;
    private long _bytes;
    private long _credit;

    /// <param name="restore">Gives a fresh object the state before the first event. Null ends the checks.</param>
    public void Begin(Action<DurableEntity>? restore, int bytes = 0)
    {
        _events.Clear();
        _restore = bytes <= MaxBytes ? restore : null;
        _bytes = bytes;
    }

    /// <param name="read">Gives new objects in each call, because <c>Apply</c> may keep and change their parts.</param>
    public void Add(Func<IEnumerable<object>> read, int bytes = 0)
    {
        if (_restore is null)
            return;
        _events.Add(read);
        _bytes += bytes + BytesPerEvent;
        if (_bytes > MaxBytes)
            Begin(restore: null);
    }

    /// <summary>Call it once for each write with events. True when this one is to be checked.</summary>
    public bool TakeTurn()
    {
        _credit += BytesPerWrite;
        if (_restore is null || _credit < _bytes)
            return false;
        _credit = 0;
        return true;
    }

    /// <exception cref="InvalidOperationException">A restart would change the state.</exception>
    /// <exception cref="ConfigurationException">The replay has changed the live state, through an object that both have.</exception>
    public void RequireSameState(DurableEntity live, DurableEntity fresh)
    {
        var before = json.TryEncode(live.Value);
        _restore!(fresh);
        foreach (var change in _events.SelectMany(read => read()))
            fresh.Replay(change);
        if (before is not null && json.FindChange(before, live.Value) is { } common)
            throw shared.Changed(common);
        shared.Add(live.Value, fresh.Value);
        if (json.FindDifference(live.Value, fresh.Value) is { } member)
        {
            throw new InvalidOperationException($"{member} has another value after a replay of the events: change State only in Apply, "
                + "and let Initial and Apply use no clock, no new Guid, and not the order of a dictionary or set");
        }
    }
}
