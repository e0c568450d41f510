using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Actors.Hosting;
using Actors.Replication;

namespace Actors.Application.Tests.Transactions;

[Gate]
public sealed class TransactionOperatorTests : DealTest
{
    [Fact]
    public async Task The_view_of_an_entity_names_its_holder()
    {
        await StartAsync(groups: 1);
        await RunAsync("record 1", id: "a");
        var view = HostParts.Of(App.System).EntityViews.Find(Group)!;

        var deal = DealAsync("ask a record 2; doze");
        await Eventually.TrueAsync("the entity is held", () => !Knobs.Seen.IsEmpty);

        Assert.StartsWith("a transaction of Dealer 'dan', for ", (await view.ShowAsync("books", "a", default))!.Holder);
        Knobs.Go.SetResult();
        await deal;
        await RunAsync(id: "a");
        Assert.Null((await view.ShowAsync("books", "a", default))!.Holder);
    }

    [Fact]
    public async Task Metrics_count_a_conflict_and_the_time_of_a_hold()
    {
        await StartAsync(groups: 1);
        ConcurrentQueue<string> measured = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Name.StartsWith("actors.transaction.", StringComparison.Ordinal))
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((metric, _, tags, _) =>
            measured.Enqueue($"{metric.Name} {tags[0].Value} {tags[1].Value}"));
        listener.SetMeasurementEventCallback<double>((metric, _, tags, _) => measured.Enqueue($"{metric.Name} {tags[0].Value}"));
        listener.Start();

        var deal = DealAsync("copy a; doze; ask b record 1");
        await Eventually.TrueAsync("the handler has read", () => !Knobs.Seen.IsEmpty);
        await RunAsync("record new", id: "a");
        Knobs.Go.SetResult();
        await deal;

        Assert.Contains("actors.transaction.conflicts dealers outdated", measured);
        await Eventually.TrueAsync("a hold is measured", () => measured.Contains("actors.transaction.hold.duration books"));
    }

    [Fact]
    public async Task A_trace_shows_it_as_one_tree()
    {
        await StartAsync(groups: 1);
        ConcurrentQueue<Activity> spans = [];
        using var request = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Tracing.SourceName,
            Sample = (ref span) => span.Parent.TraceId == request.TraceId ? ActivitySamplingResult.AllDataAndRecorded : default,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);

        await DealAsync("ask a ask b record 1");

        await Eventually.TrueAsync(
            "all handlers have a span", () => spans.Any(span => PathOf(span) == "/dealers Deal/books Script/books Script"));
        Assert.Contains(spans, span => span.OperationName == "actors.submit" && ParentOf(span)?.DisplayName == "dealers Deal");

        Activity? ParentOf(Activity span) => spans.FirstOrDefault(each => each.SpanId == span.ParentSpanId);

        string PathOf(Activity? span) => span is null ? "" : $"{PathOf(ParentOf(span))}/{span.DisplayName}";
    }
}
