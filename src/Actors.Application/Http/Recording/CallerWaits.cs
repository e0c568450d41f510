using System.Globalization;

namespace Actors.Hosting.Http.Recording;

/// <summary>Tells how long the callers at one node have waited during a change in the cluster. Thread-safe.</summary>
/// <remarks>Other long waits are left out, because the slow handlers of an application would fill the history.</remarks>
internal sealed class CallerWaits(string node)
{
    /// <summary>The events of other nodes arrive within so many milliseconds, and so do the answers of all who have waited.</summary>
    private const long Delay = 4_000;

    /// <summary>A wait that is so many milliseconds away from an event still belongs to it.</summary>
    private const long Margin = 1_000;

    private readonly Lock _lock = new();

    /// <summary>The longest wait that has ended in each second, in milliseconds since 1970.</summary>
    private readonly Dictionary<long, (long Start, long End)> _waits = [];

    public void Add(long end, TimeSpan time)
    {
        var start = end - (long)time.TotalMilliseconds;
        lock (_lock)
        {
            if (!_waits.TryGetValue(end / 1000, out var longest) || end - start > longest.End - longest.Start)
                _waits[end / 1000] = (start, end);
        }
    }

    /// <summary>The longest wait during the latest changes, once the waits have ended. Usually null.</summary>
    public Event? Take(long now, History history)
    {
        lock (_lock)
        {
            if (_waits.Count == 0)
                return null;
            var changes = history.Events.Where(each => each.Kind is not (EventKinds.Waited or EventKinds.Started)).ToList();
            var during = _waits.Values.Where(wait => changes.Exists(change => IsDuring(change, wait))).ToList();
            var isOver = during.TrueForAll(wait => wait.End <= now - Delay);
            foreach (var (second, wait) in _waits.ToList())
            {
                if (during.Contains(wait) ? isOver : wait.End <= now - Delay)
                    _waits.Remove(second);
            }

            return isOver && during.Count > 0 ? Tell(during.MaxBy(wait => wait.End - wait.Start)) : null;
        }
    }

    private static bool IsDuring(Event change, (long Start, long End) wait) =>
        change.At >= wait.Start - Margin && change.At <= wait.End + Margin;

    private Event Tell((long Start, long End) wait)
    {
        var seconds = (wait.End - wait.Start) / 1000.0;
        var text = string.Create(CultureInfo.InvariantCulture, $"Callers at {node} waited up to {seconds:0.00} s.");
        return new Event(wait.End, EventKinds.Waited, node, text);
    }
}
