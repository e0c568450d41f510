using Actors.EntityRuntime;

namespace Actors;

/// <summary>A message from one entity to another.</summary>
/// <param name="Entity">The class of the target.</param>
/// <param name="Id">The id of the target.</param>
/// <param name="Message">The message.</param>
public sealed record SentMessage(Type Entity, string Id, object Message);

/// <summary>A timer of an entity.</summary>
public sealed record ScheduledTimer(string Name, DateTimeOffset Time, object Message);

/// <summary>What one handler has done in an <see cref="EntityTest{TState}"/>.</summary>
public sealed class EntityOutcome : ITurnOutput
{
    private readonly List<object> _events = [];
    private readonly List<SentMessage> _messages = [];
    private readonly List<ScheduledTimer> _timers = [];
    private readonly List<string> _cancelled = [];
    private readonly List<object> _effects = [];
    private readonly Action<object> _onRecord;
    private readonly Action _onErase;

    /// <param name="onRecord">Sees each event before <c>Apply</c> does.</param>
    internal EntityOutcome(Action<object> onRecord, Action onErase)
    {
        _onRecord = onRecord;
        _onErase = onErase;
    }

    /// <summary>True when the handler has called <c>Erase</c>. The events and timers are then those after that call.</summary>
    public bool IsErased { get; private set; }

    /// <summary>Null for a handler without a reply.</summary>
    public object? Reply { get; internal set; }

    /// <summary>The events of <c>Record</c>.</summary>
    public IReadOnlyList<object> Events => _events;

    /// <summary>The messages of <c>Send</c>.</summary>
    public IReadOnlyList<SentMessage> Messages => _messages;

    /// <summary>The timers that are set at the end.</summary>
    public IReadOnlyList<ScheduledTimer> Timers => _timers;

    /// <summary>The names of the timers that are cancelled at the end.</summary>
    public IReadOnlyList<string> CancelledTimers => _cancelled;

    /// <summary>The effects of <c>Emit</c>.</summary>
    public IReadOnlyList<object> Effects => _effects;

    void ITurnOutput.Record(object change)
    {
        _events.Add(EntityTurn.Untagged(change));
        _onRecord(_events[^1]);
    }

    void ITurnOutput.Erase()
    {
        IsErased = true;
        _events.Clear();
        _timers.Clear();
        _onErase();
    }

    void ITurnOutput.Send(SentMessage message) => _messages.Add(message);

    void ITurnOutput.Emit(object effect, string? key) => _effects.Add(effect);

    void ITurnOutput.Schedule(ScheduledTimer timer, TimeSpan delay)
    {
        Forget(timer.Name);
        _timers.Add(timer);
    }

    void ITurnOutput.Cancel(string name)
    {
        Forget(name);
        _cancelled.Add(name);
    }

    private void Forget(string name)
    {
        _timers.RemoveAll(timer => timer.Name == name);
        _cancelled.Remove(name);
    }
}
