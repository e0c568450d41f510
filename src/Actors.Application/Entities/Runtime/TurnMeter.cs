using System.Diagnostics;
using System.Diagnostics.Metrics;
using Actors.Replication;
using Actors.Timing;

namespace Actors.EntityRuntime;

/// <summary>The span and the measurement of one request, message or timer, from its handler to its commit.</summary>
internal readonly struct TurnMeter
{
    private static readonly ActivitySource Spans = new(Tracing.SourceName);

    private static readonly Histogram<double> Durations = new Meter("Actors")
        .CreateDurationHistogram("actors.entity.duration", "The handler and the write of a request, message or timer of an entity");

    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly StoredTrace _parent;
    private readonly string _entity;
    private readonly string _request;

    /// <summary>Makes the span the current one, until the calling async method returns.</summary>
    public TurnMeter(string entity, object request, StoredTrace parent)
    {
        _entity = entity;
        _request = request.GetType().Name;
        _parent = parent;
        Span = parent.IsEmpty ? null : Spans.StartActivity("actors.entity", ActivityKind.Server, parent.Context);
        Span?.SetTag("actors.entity", entity).SetTag("actors.request", _request).DisplayName = $"{entity} {_request}";
    }

    public Activity? Span { get; }

    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(_start);

    /// <summary>The trace that the new messages, timers and effects continue.</summary>
    public StoredTrace Next => (_parent with { Context = Span?.Context ?? _parent.Context }).Next();

    public void End(AnswerKind kind)
    {
        var outcome = kind switch
        {
            AnswerKind.Replied => "ok",
            AnswerKind.Refused => "refused",
            AnswerKind.Threw or AnswerKind.Broken => "failed",
            _ => "unavailable",
        };
        if (Durations.Enabled)
            Durations.Record(Elapsed.TotalSeconds, new("entity", _entity), new("request", _request), new("outcome", outcome));
        if (kind is not (AnswerKind.Replied or AnswerKind.Refused))
            Span?.SetStatus(ActivityStatusCode.Error);
        Span?.SetTag("actors.outcome", outcome).Stop();
    }
}
