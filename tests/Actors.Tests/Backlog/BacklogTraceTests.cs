using System.Collections.Concurrent;
using System.Diagnostics;
using Actors.Replication;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BacklogTests;

public sealed class BacklogTraceTests : EffectStory
{
    [Fact]
    public void One_trace_follows_a_request_through_a_message_a_timer_a_restart_an_effect_and_its_result()
    {
        Failing.Add("secret");
        BeginWithHandlers();

        var spans = Trace(() =>
        {
            Do("near", "send erika after 30 call order 0 tell chain emit secret");
            Activity.Current = null;
            Cluster.Wait(5);
            RestartAll();
            Cluster.Wait(10.5);
        });

        var steps = spans.Where(span => span.Kind is ActivityKind.Consumer);
        Assert.Equal(
            ["actors.message", "actors.timer", "actors.effect", "actors.message", "actors.effect"],
            steps.Select(span => span.OperationName));
        Assert.Contains(spans, span => span.OperationName is "actors.commit");
        Assert.All(Calls, call => Assert.Equal("actors.effect", call.Span));
        var shown = string.Concat(spans.Select(span => $"{span.DisplayName} {span.StatusDescription} {string.Concat(span.TagObjects)}"));
        Assert.Contains("InvalidOperationException", shown);
        Assert.DoesNotMatch("erika|order|secret|outer|declined", shown);
    }

    [Fact, Gate]
    public void The_trace_of_a_timer_that_sets_itself_again_ends()
    {
        BeginWithHandlers();

        var spans = Trace(() =>
        {
            Do("near", "tick");
            Activity.Current = null;
            Cluster.Wait(60);
        });

        Assert.Equal(StoredTrace.MostHops, spans.Count(span => span.OperationName is "actors.timer"));
    }

    private static List<Activity> Trace(Action request)
    {
        var (trace, spans) = (ActivityTraceId.CreateRandom(), new ConcurrentQueue<Activity>());
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Tracing.SourceName,
            Sample = (ref options) => options.Parent.TraceId == trace ? ActivitySamplingResult.AllDataAndRecorded : default,
            ActivityStopped = span =>
            {
                if (span.TraceId == trace)
                    spans.Enqueue(span);
            },
        };
        ActivitySource.AddActivityListener(listener);
        using var caller = new Activity("request");
        caller.SetParentId(trace, ActivitySpanId.CreateRandom(), ActivityTraceFlags.Recorded).Start();
        request();
        return [.. spans];
    }
}
