using System.Text.Json;

namespace Actors.Hosting.Http.Recording;

/// <summary>The events of all nodes in the last 15 minutes, as far as this node has heard of them. Thread-safe.</summary>
/// <remarks>It is a set that only grows, so nodes that exchange their events have the same history. Its file is never synced.</remarks>
internal sealed class History
{
    public const int MaxEvents = 400;

    private const long KeptMilliseconds = 1000L * SampleFile.Seconds;

    private readonly Lock _lock = new();
    private readonly string _path;
    private readonly TimeProvider _time;

    /// <summary>With the time at which this process has heard of each.</summary>
    private readonly Dictionary<Event, long> _events = [];

    private readonly List<Event> _own = [];
    private bool _isChanged;

    public History(string path, TimeProvider time)
    {
        _path = path;
        _time = time;
        Merge(Read(path));
    }

    /// <summary>Oldest first, and one for each subject. The order is the same at each node.</summary>
    public IReadOnlyList<Event> Events
    {
        get
        {
            lock (_lock)
            {
                Forget();

                // The longest line is that of a witness that knows the cause.
                var told = _events.Keys.GroupBy(each => each.Subject ?? (object)each)
                    .Select(same => InOrder(same).MaxBy(each => each.Text.Length)!);
                return [.. InOrder(told)];
            }
        }
    }

    /// <summary>The events that this process has witnessed itself, in the order in which it has written them.</summary>
    public IReadOnlyList<Event> Own
    {
        get
        {
            lock (_lock)
                return [.. _own];
        }
    }

    private long Now => _time.GetUtcNow().ToUnixTimeMilliseconds();

    public static string PathIn(string dataDirectory) => Path.Combine(dataDirectory, "history");

    /// <summary>Writes an event of this moment.</summary>
    public void Add(string kind, string node, string text) => Add(new Event(Now, kind, node, text));

    /// <summary>Writes an event that this process has witnessed.</summary>
    public void Add(Event witnessed)
    {
        lock (_lock)
        {
            _own.Add(witnessed);
            Merge([witnessed]);
        }
    }

    /// <summary>Adds the events that are new.</summary>
    public void Merge(IEnumerable<Event> events)
    {
        lock (_lock)
        {
            foreach (var each in events.OfType<Event>())        // JSON allows null
                _isChanged |= _events.TryAdd(each, Now);
            Forget();
        }
    }

    /// <summary>The events of which this process has heard since a time, in milliseconds since 1970. They may be much older.</summary>
    public IReadOnlyList<Event> HeardSince(long time)
    {
        lock (_lock)
            return [.. InOrder(_events.Where(each => each.Value >= time).Select(each => each.Key))];
    }

    /// <summary>Writes the file if there is a new event. Call it on one thread at a time.</summary>
    public void Save()
    {
        List<Event> events;
        lock (_lock)
        {
            if (!_isChanged)
                return;
            _isChanged = false;
            events = [.. _events.Keys];
        }

        try
        {
            File.WriteAllBytes(_path + ".new", JsonSerializer.SerializeToUtf8Bytes(events));
            File.Move(_path + ".new", _path, overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // On a full or broken disk, only the other nodes keep the history.
        }
    }

    private static IEnumerable<Event> InOrder(IEnumerable<Event> events) =>
        events.OrderBy(each => each.At).ThenBy(each => each.Text, StringComparer.Ordinal)
            .ThenBy(each => each.Subject, StringComparer.Ordinal);

    private static List<Event> Read(string path)
    {
        try
        {
            return JsonSerializer.Deserialize<List<Event>>(File.ReadAllBytes(path), JsonSerializerOptions.Strict) ?? [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return [];
        }
    }

    // An event from far ahead would stay long after its clock is set right.
    private void Forget()
    {
        var now = Now;
        var current = _events.Keys.Where(each => each.At > now - KeptMilliseconds && each.At < now + KeptMilliseconds);
        foreach (var old in _events.Keys.Except(InOrder(current).TakeLast(MaxEvents)).ToList())
            _events.Remove(old);
        _own.RemoveAll(each => !_events.ContainsKey(each));
    }
}
