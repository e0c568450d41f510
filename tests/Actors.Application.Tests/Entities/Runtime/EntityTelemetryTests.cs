using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Actors.Persistence.Projections;
using Actors.Replication;
using Akka.Persistence.Query;
using Activity = System.Diagnostics.Activity;

namespace Actors.Application.Tests.Durable;

[Gate]
public sealed class EntityTelemetryTests : NotebookTest
{
    [Fact]
    public async Task One_trace_leads_through_the_write_to_a_message_a_timer_an_effect_and_a_projection()
    {
        await StartAsync(app => AddErrands(app.AddProjection<Copies>("copies")));
        ConcurrentQueue<Activity> spans = [];
        using var request = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Tracing.SourceName,
            Sample = (ref span) => span.Parent.TraceId == request.TraceId ? ActivitySamplingResult.AllDataAndRecorded : default,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);

        await RunAsync("send bob soon timer emit key record end");

        await Eventually.TrueAsync("the projection has a span", () => Named("actors.projection").Count > 0);
        await Eventually.TrueAsync("the handlers have ended", () => AncestorsOf(Named("actors.projection")[0]).Count() == 4);
        Assert.All(AncestorsOf(Named("actors.projection")[0]), span => Assert.Equal("books Script", span.DisplayName));
        Assert.NotEmpty(Named("actors.effect"));
        Assert.Contains(Named("actors.submit"), write => AncestorsOf(write).Count() == 1);

        List<Activity> Named(string name) => [.. spans.Where(span => span.OperationName == name && span.TraceId == request.TraceId)];

        IEnumerable<Activity> AncestorsOf(Activity span) =>
            spans.FirstOrDefault(each => each.SpanId == span.ParentSpanId) is { } parent ? AncestorsOf(parent).Append(parent) : [];
    }

    [Fact]
    public async Task A_metric_has_the_time_and_the_outcome_of_each_type_of_entity_and_request()
    {
        await StartAsync(app => app.AddEntity<Archive>("measured"));
        ConcurrentQueue<(string Labels, TimeSpan Duration)> measured = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument is { Name: "actors.entity.duration", Unit: "s" })
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, seconds, tags, _) =>
            measured.Enqueue(($"{tags[0].Value} {tags[1].Value} {tags[2].Value}", TimeSpan.FromSeconds(seconds))));
        listener.Start();

        foreach (var (steps, outcome) in ((string, string)[])[("record a", "ok"), ("reject", "refused"), ("throw", "failed")])
        {
            Knobs.Seen.Clear();
            var call = Stopwatch.StartNew();
            await Record.ExceptionAsync(() => App.Get<Entities<Archive>>()["ann"].Ask(new Script($"take 50; {steps}")));

            // A slow call is sent again, and the answer from its receipt has a short time of its own.
            var duration = measured.Where(each => each.Labels == $"measured Script {outcome}").Max(each => each.Duration);
            Assert.InRange(duration, (TimeSpan)Knobs.Seen.First(), call.Elapsed);
        }
    }

    [Fact]
    public async Task A_caller_waits_until_a_projection_has_its_write()
    {
        await StartAsync(app => app.AddProjection<Copies>("copies"));
        await RunAsync("record a");

        await Book().WaitForProjectionAsync("copies", DiaryApp.Patience);

        Assert.Contains(new Jotted("a"), Knobs.Seen);
    }

    [KeepsNoPersonalData]
    private sealed class Copies(Knobs knobs) : AtLeastOnceProjection
    {
        protected override async Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            await Task.Delay(100, cancellation);
            knobs.Seen.Enqueue(envelope.Event);
        }
    }
}
