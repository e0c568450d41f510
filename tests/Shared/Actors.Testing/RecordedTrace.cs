using System.Collections.Concurrent;
using System.Diagnostics;

namespace Actors.Testing;

/// <summary>Records the spans of one new trace from all sources, as a collector would get them.</summary>
internal sealed class RecordedTrace : IDisposable
{
    private readonly ActivityTraceId _id = ActivityTraceId.CreateRandom();
    private readonly ConcurrentQueue<string> _spans = [];
    private readonly ActivityListener _listener;

    public RecordedTrace()
    {
        _listener = new ActivityListener
        {
            ShouldListenTo = _ => true,
            Sample = (ref span) => span.Parent.TraceId == _id ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = Record,
        };
        ActivitySource.AddActivityListener(_listener);
    }

    /// <summary>The header <c>traceparent</c> for a request of this trace.</summary>
    public string Parent => $"00-{_id}-b7ad6b7169203331-01";

    /// <summary>Waits for so many ended spans of a source. Each has its name, status and tags, as <c>[name, value]</c>.</summary>
    public async Task<string[]> SpansAsync(string source, int count)
    {
        await new Poller(TimeSpan.FromMinutes(1)).UntilAsync(() => Spans().Length >= count);
        return Spans();

        string[] Spans() => [.. _spans.Where(span => span.StartsWith($"{source} ", StringComparison.Ordinal))];
    }

    public void Dispose() => _listener.Dispose();

    private void Record(Activity span)
    {
        if (span.TraceId == _id)
            _spans.Enqueue($"{span.Source.Name} {span.DisplayName} {span.StatusDescription} {string.Concat(span.TagObjects)}");
    }
}
