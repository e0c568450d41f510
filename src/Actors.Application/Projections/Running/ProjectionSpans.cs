using System.Diagnostics;
using Actors.Replication;
using Actors.Typed;

namespace Actors.Persistence.Projections;

/// <summary>Continues the traces of events in a projection. A batch commits in the span of its first traced event.</summary>
internal static class ProjectionSpans
{
    private static readonly ActivitySource Spans = new(Tracing.SourceName);

    /// <summary>A rebuild must not add a span to each old trace.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromHours(1);

    public static async Task<int> CommitAsync(ProjectionParts parts, SliceFence fence, PendingEvent[] events, CancellationToken stop)
    {
        List<Activity> spans = Spans.HasListeners() ? [.. events.Select(each => Start(each, parts)).OfType<Activity>()] : [];
        Activity.Current = spans.FirstOrDefault();
        try
        {
            return await parts.Target.CommitAsync(fence, events, stop).ConfigureAwait(false);
        }
        catch (Exception)
        {
            spans.ForEach(span => span.SetStatus(ActivityStatusCode.Error));
            throw;
        }
        finally
        {
            spans.ForEach(span => span.Stop());
        }
    }

    private static Activity? Start(PendingEvent pending, ProjectionParts parts)
    {
        if (pending.Trace is not { } parent || parts.Time.GetUtcNow().UtcTicks - pending.Timestamp > MaxAge.Ticks)
            return null;
        return Spans.StartActivity("actors.projection", ActivityKind.Consumer, parent)?.SetTag("actors.projection", parts.Name);
    }
}
