using System.Diagnostics;
using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The trace of one request or entry in a message.</summary>
/// <param name="At">The place of the request in its message, or the index of the entry.</param>
/// <param name="Context">The span that continues there.</param>
internal readonly record struct Traced(long At, ActivityContext Context);

/// <summary>The spans of one write across nodes: at the client, at the primary until the commit, and at each backup until the entry is durable there.</summary>
/// <remarks>
/// A message carries only the contexts of recorded traces. Without any it carries one byte, and without a listener no span is made, kept or sent.
/// The spans come from the source <see cref="SourceName"/>. OpenTelemetry or an <see cref="ActivityListener"/> can listen to it.
/// </remarks>
internal static class Tracing
{
    public const string SourceName = "Actors";

    /// <summary>The largest number of traces in one message. Further writes are sent without theirs.</summary>
    public const int MaxPerMessage = 64;

    private const int TraceIdBytes = 16;
    private const int SpanIdBytes = 8;
    private const int ContextBytes = TraceIdBytes + SpanIdBytes + 1;
    private static readonly ActivitySource Source = new(SourceName);

    public static bool HasListeners => Source.HasListeners();

    /// <summary>True when the context belongs to a recorded trace.</summary>
    public static bool IsRecorded(in ActivityContext context) => context.TraceFlags.HasFlag(ActivityTraceFlags.Recorded) && context.TraceId != default;

    /// <summary>Starts the span in which a caller submits a request. Its parent is the caller's own span, if there is one. Null when no listener records it.</summary>
    public static Activity? StartClient(GroupId group)
    {
        if (!Source.HasListeners())
            return null;
        var around = Activity.Current;
        return Started(Source.StartActivity("actors.submit", ActivityKind.Client), around)?.SetTag("actors.group", group.Value);
    }

    /// <summary>Starts a span that continues one of another node. Null when no listener here records it.</summary>
    public static Activity? Start(string name, ActivityKind kind, in ActivityContext parent, GroupId group, NodeId node, long index)
    {
        if (!Source.HasListeners())
            return null;
        var around = Activity.Current;
        return Started(Source.StartActivity(name, kind, parent), around)?.SetTag("actors.group", group.Value).SetTag("actors.node", node.Value).SetTag("actors.index", index);
    }

    /// <summary>Starts the span of a message, timer or effect. Null when its request was not recorded, or no listener is here.</summary>
    public static Activity? StartOfBacklog(string name, in StoredTrace trace, GroupId group)
    {
        if (trace.IsEmpty)
            return null;
        var around = Activity.Current;
        return Started(Source.StartActivity(name, ActivityKind.Consumer, trace.Context), around)?.SetTag("actors.group", group.Name.Value);
    }

    /// <summary>Ends a span. The current span of the thread stays as it is.</summary>
    public static void End(Activity span)
    {
        var around = Activity.Current;
        span.Stop();
        Activity.Current = around;
    }

    /// <summary>Writes the traces of a message. Without traces this is one byte.</summary>
    public static void Write(ByteWriter w, IReadOnlyList<Traced> traces)
    {
        w.Byte((byte)traces.Count);
        if (traces.Count == 0)
            return;
        Span<byte> traceId = stackalloc byte[TraceIdBytes];
        Span<byte> spanId = stackalloc byte[SpanIdBytes];
        foreach (var (at, context) in traces)
        {
            w.Int64(at);
            context.TraceId.CopyTo(traceId);
            context.SpanId.CopyTo(spanId);
            w.Raw(traceId);
            w.Raw(spanId);
            w.Byte((byte)context.TraceFlags);
        }
    }

    /// <summary>Reads the traces that <see cref="Write"/> wrote.</summary>
    /// <exception cref="MalformedException">There are more than <see cref="MaxPerMessage"/>.</exception>
    public static IReadOnlyList<Traced> Read(ref ByteReader r)
    {
        int count = r.Byte();
        if (count == 0)
            return [];
        if (count > MaxPerMessage || count * (8 + ContextBytes) > r.Remaining)
            throw new MalformedException($"{count} traces in a message do not fit: at most {MaxPerMessage}, in the {r.Remaining} bytes that follow");
        var traces = new Traced[count];
        for (var i = 0; i < count; i++)
        {
            var at = r.Int64();
            var traceId = ActivityTraceId.CreateFromBytes(r.Raw(TraceIdBytes));
            var spanId = ActivitySpanId.CreateFromBytes(r.Raw(SpanIdBytes));
            traces[i] = new Traced(at, new ActivityContext(traceId, spanId, (ActivityTraceFlags)(r.Byte() & 1), isRemote: true));
        }

        return traces;
    }

    // A span outlives the handler that starts it. It must not become the parent of the next span that the thread starts.
    private static Activity? Started(Activity? activity, Activity? around)
    {
        Activity.Current = around;
        return activity;
    }
}
