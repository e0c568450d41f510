using System.Diagnostics;
using System.Runtime.CompilerServices;
using Actors.Replication;
using Akka.Persistence;

namespace Actors.Persistence;

/// <summary>Lets a trace continue through <c>Persist</c>. Akka.NET passes no trace from one actor to the next.</summary>
/// <example><code>Persist(PersistTrace.Attach(new Added(add.Item), add.TraceParent), OnAdded);</code></example>
public static class PersistTrace
{
    private static readonly ActivitySource Source = new(Tracing.SourceName);
    private static readonly ConditionalWeakTable<object, StrongBox<ActivityContext>> Parents = [];

    /// <summary>Makes the write of an event a part of a trace. Nothing of that is stored.</summary>
    /// <remarks>So the trace does not continue in the handler of <c>Persist</c>, or in a projection.</remarks>
    /// <param name="persisted">The event, which is also the result. Give each write its own object.</param>
    /// <param name="traceParent">
    /// The <see cref="Activity.Id"/> of the caller's span. Without a valid one, the write continues the actor's current span, if any.
    /// </param>
    public static TEvent Attach<TEvent>(TEvent persisted, string? traceParent = null) where TEvent : class
    {
        ArgumentNullException.ThrowIfNull(persisted);
        if (!Source.HasListeners())
            return persisted;
        if (!ActivityContext.TryParse(traceParent, null, out var parent))
            parent = Activity.Current?.Context ?? default;
        if (parent != default)
            Parents.AddOrUpdate(persisted, new StrongBox<ActivityContext>(parent));
        return persisted;
    }

    /// <summary>Runs a write. If its events have traces, it gets a span in the first one, with links to the others.</summary>
    internal static Task RunAsync<TState>(WriteMessages request, Func<TState, Task> write, TState state) =>
        Source.HasListeners() ? TraceAsync(request, write, state) : write(state);

    private static async Task TraceAsync<TState>(WriteMessages request, Func<TState, Task> write, TState state)
    {
        var parents = TakeParents(request);
        var links = parents.Skip(1).Take(Tracing.MaxPerMessage).Select(other => new ActivityLink(other));
        using var span = parents is [var first, ..]
            ? Source.StartActivity("actors.persist", ActivityKind.Internal, first, tags: null, links)
            : null;
        try
        {
            await write(state).ConfigureAwait(false);
        }
        catch (Exception)
        {
            span?.SetStatus(ActivityStatusCode.Error);      // the text may have the id, or words of the application
            throw;
        }
    }

    private static List<ActivityContext> TakeParents(WriteMessages request)
    {
        var parents = new List<ActivityContext>();
        var events = request.Messages.OfType<AtomicWrite>().SelectMany(write => (IEnumerable<IPersistentRepresentation>)write.Payload);
        foreach (var persistent in events)
        {
            var payload = persistent.Payload is Akka.Persistence.Journal.Tagged tagged ? tagged.Payload : persistent.Payload;
            if (payload is not null && Parents.Remove(payload, out var parent))
                parents.Add(parent.Value);
            else if (ActivityContext.TryParse((persistent.Sender as ITracedSender)?.TraceParent, traceState: null, out var caller))
                parents.Add(caller);
        }

        return [.. parents.Distinct().OrderByDescending(parent => Tracing.IsRecorded(parent))];
    }
}
