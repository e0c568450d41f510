using System.Diagnostics;
using Akka.Actor;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>A log event of Akka as the state of the host's logging: its line, and its structured values.</summary>
internal sealed class HostLogEntry : List<KeyValuePair<string, object?>>
{
    private const string Template = "{OriginalFormat}";
    private const string PathKey = "ActorPath";

    private readonly string _line;

    public HostLogEntry(LogEvent logged, string text)
    {
        if (logged.TryGetProperties(out var values))
            AddRange(values!.Select(value => KeyValuePair.Create(value.Key, (object?)value.Value)));
        var actor = ActorOf(logged);
        if (actor is not null)
            AddUnlessTaken(PathKey, actor.ToStringWithoutAddress());
        if (logged.ActivityContext is { } trace)
        {
            AddUnlessTaken(nameof(trace.TraceId), trace.TraceId.ToString());
            AddUnlessTaken(nameof(trace.SpanId), trace.SpanId.ToString());
        }

        // A console shows only the line. Our own lines name their subjects.
        var suffix = IsOfApplication(actor) && !IsOurs(logged.LogClass) ? $" (in {actor!.ToStringWithoutAddress()})" : "";
        _line = text + suffix;
        if (logged.Message is LogMessage message)
            Add(new(Template, suffix.Length == 0 ? message.Format : $"{message.Format} (in {{{PathKey}}})"));
    }

    /// <summary>Providers take the trace from the current activity. This one continues the event's, and no listener records it.</summary>
    public static Activity? ContinueTrace(LogEvent logged) => logged.ActivityContext is { } trace
        ? new Activity("log").SetParentId(trace.TraceId, trace.SpanId, trace.TraceFlags).Start()
        : null;

    public override string ToString() => _line;

    private static ActorPath? ActorOf(LogEvent logged)
    {
        var isPath = logged.LogSource?.StartsWith("akka", StringComparison.Ordinal) is true;
        return isPath && ActorPath.TryParse(logged.LogSource, out var path) ? path : null;
    }

    private static bool IsOfApplication(ActorPath? actor) => actor?.Elements is ["user", ..] or ["system", "sharding", _, _, _, ..];

    private static bool IsOurs(Type type) => type.FullName?.StartsWith("Actors.", StringComparison.Ordinal) is true;

    private void AddUnlessTaken(string key, string value)
    {
        if (!Exists(each => each.Key == key))
            Add(new(key, value));
    }
}
