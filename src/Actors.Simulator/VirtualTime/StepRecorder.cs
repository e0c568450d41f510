using System.Reflection;
using System.Runtime.CompilerServices;

namespace Actors.Simulator;

/// <summary>Writes the <see cref="StepTrace"/> of a run. It looks names up only after the run, so that it does not change it.</summary>
internal sealed class StepRecorder
{
    private const int MostEvents = 2_000_000;
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private readonly List<Entry> _entries = [];
    private readonly Dictionary<Type, FieldInfo?> _callbacks = [];

    /// <param name="verb">What the work's owner does with it, such as "runs".</param>
    public void Add(TimeSpan time, string verb, Work work)
    {
        // A task forgets its delegate when it ends.
        var type = work.Item.GetType();
        var callback = work.Item as Delegate ?? CallbackFieldOf(type)?.GetValue(work.Item) as Delegate;
        Add(new Entry(time, work.Owner, verb, (ulong)work.Delay.Ticks) { Item = type, Callback = callback });
    }

    public void Add(TimeSpan time, WorkOwner owner, string deed, ulong value) => Add(new Entry(time, owner, deed, value));

    public StepTrace ToTrace()
    {
        Dictionary<string, int> numbers = [];
        Dictionary<(Type, MethodInfo?), string> names = [];
        List<TraceEvent> events = [];
        foreach (var entry in _entries)
        {
            var text = $"{entry.Owner.Name} {entry.Deed}";
            if (entry.Item is { } item)
            {
                var key = (item, entry.Callback?.Method);
                if (!names.TryGetValue(key, out var name))
                    names.Add(key, name = NameOf(item, entry.Callback?.Method));
                text = $"{text} {name}";
            }

            numbers.TryAdd(text, numbers.Count);
            events.Add(new TraceEvent(entry.Time.Ticks, numbers[text], entry.Value));
        }

        return new StepTrace([.. numbers.OrderBy(each => each.Value).Select(each => each.Key)], events);
    }

    private static string NameOf(Type item, MethodInfo? callback)
    {
        // The task of an async method has that method's state machine as a type argument.
        var stateMachine = Array.Find(item.GenericTypeArguments, type => type.IsAssignableTo(typeof(IAsyncStateMachine)));
        var method = stateMachine?.GetMethod(nameof(IAsyncStateMachine.MoveNext), Instance) ?? callback;
        if (method is not null)
            return MethodNames.Of(method);
        return item == typeof(Fiber) ? "a thread" : MethodNames.Of(item);
    }

    private void Add(Entry entry)
    {
        if (_entries.Count < MostEvents)
            _entries.Add(entry);
    }

    private FieldInfo? CallbackFieldOf(Type item)
    {
        if (_callbacks.TryGetValue(item, out var found))
            return found;
        for (var type = item; type is not null && found is null; type = type.BaseType)
            found = Array.Find(type.GetFields(Instance), field => field.FieldType.IsAssignableTo(typeof(Delegate)));
        _callbacks.Add(item, found);
        return found;
    }

    private readonly record struct Entry(TimeSpan Time, WorkOwner Owner, string Deed, ulong Value)
    {
        public Type? Item { get; init; }

        public Delegate? Callback { get; init; }
    }
}
