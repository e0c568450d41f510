using System.Collections.Concurrent;
using System.Diagnostics;
using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Akka.Actor;
using Akka.Persistence;

namespace Actors.Application.Tests;

/// <summary>A listener hears the spans of the whole process, so these tests run alone.</summary>
[CollectionDefinition(nameof(PersistTraceTests), DisableParallelization = true)]
[Collection(nameof(PersistTraceTests))]
public sealed class PersistTraceTests : ProjectionNode
{
    private readonly ConcurrentQueue<Activity> _spans = [];

    [Fact, Gate]
    public async Task A_trace_follows_each_request_through_its_actor_to_the_commit_also_when_writes_share_commands()
    {
        await StartAsync();
        var carts = Enumerable.Range(0, 20).Select(number => Sys.ActorOf(Props.Create(() => new Cart($"secret-{number}")))).ToList();
        await Task.WhenAll(carts.Select(cart => cart.Ask(new Add(null), Limit)));
        using var listener = Listen();

        var requests = await Task.WhenAll(carts.Concat(carts).Select(async cart =>
        {
            using var request = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();
            await cart.Ask(new Add(request.Id), Limit);
            return request;
        }));

        await Eventually.TrueAsync("all commits have ended", () => Count("actors.commit") == Count("actors.submit"));
        foreach (var request in requests)
        {
            var persist = ChildOf(request.SpanId, "actors.persist");
            Assert.Equal(request.TraceId, persist.TraceId);
            var carrier = persist.Links.Select(link => link.Context.SpanId).DefaultIfEmpty(persist.SpanId).Single();
            Assert.Equal("persistence", ChildOf(ChildOf(carrier, "actors.submit").SpanId, "actors.commit").GetTagItem("actors.group"));
        }

        Assert.DoesNotContain("secret", string.Concat(_spans.SelectMany(span => span.TagObjects)), StringComparison.Ordinal);

        int Count(string name) => _spans.Count(span => span.OperationName == name);
    }

    [Fact]
    public async Task A_failed_write_has_a_span_without_the_text_of_its_error()
    {
        await StartAsync();
        var cart = Sys.ActorOf(Props.Create(() => new Cart("secret")));
        await cart.Ask(new Add(null), Limit);
        await WriteAsync("secret", 2, 1);
        using var listener = Listen();
        using var request = new Activity("request").Start();

        cart.Tell(new Add(request.Id));

        await Eventually.TrueAsync("the write has failed", () => _spans.Any(span => span.ParentSpanId == request.SpanId));
        var persist = ChildOf(request.SpanId, "actors.persist");
        Assert.Equal((ActivityStatusCode.Error, null), (persist.Status, persist.StatusDescription));
    }

    [Fact, Gate]
    public async Task The_own_work_of_projections_makes_no_spans()
    {
        More = akka => akka.WithProjectionPart<EventCounter>(Name, Source.All, new() { Slices = 2 });
        await StartAsync(settings: "akka.persistence.journal.replicated.keep-deleted-events = 1 s");
        await WriteTenAsync(1, 2);
        await Task.WhenAll(Enumerable.Range(0, 10).Select(id => Sys.WaitForProjectionAsync(Name, $"{id}", Limit)));
        using var listener = Listen();
        var before = await EntriesAsync();

        await Admin.PauseAsync(Name);       // the only call of a user; the slices then report their new turns
        await UntilAsync(EntriesAsync, entries => entries >= before + 3);

        // A node that has just started still records itself in the root.
        var traces = _spans.Where(span => span.GetTagItem("actors.group") is not "actors.cluster").Select(span => span.TraceId);
        Assert.Single(traces.Distinct());

        async Task<long> EntriesAsync() => (await Replication.StatusAsync(ProjectionControl.Group, Limit))[0].LastIndex;
    }

    private Activity ChildOf(ActivitySpanId parent, string name) =>
        Assert.Single(_spans, span => span.ParentSpanId == parent && span.OperationName == name);

    private ActivityListener Listen()
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Actors",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = _spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private sealed record Add(string? TraceParent);

    private sealed record Added;

    private sealed class Cart : ReceivePersistentActor
    {
        public Cart(string id)
        {
            PersistenceId = id;
            Command<Add>(add => Persist(PersistTrace.Attach(new Added(), add.TraceParent), added => Sender.Tell(added)));
        }

        public override string PersistenceId { get; }
    }
}
