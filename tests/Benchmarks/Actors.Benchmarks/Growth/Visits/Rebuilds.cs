using System.Diagnostics;
using Actors.Benchmarks.Journals;
using Actors.Benchmarks.Systems;
using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Akka.Hosting;
using Akka.Persistence.Query;

namespace Actors.Benchmarks.Growth.Visits;

/// <summary>Times the rebuilds of projections that only count. They run on the first node, and are paused in between.</summary>
internal sealed class Rebuilds(ProjectionAdmin admin, CancellationToken cancellation)
{
    public const string TagInCommitOrder = "tag-by-commits";
    public const string TagPerId = "tag-per-id";
    public const string AllPerId = "all-per-id";

    private const string Idle = "idle";

    private static readonly string[] Names = [TagInCommitOrder, TagPerId, AllPerId, Idle];
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private static volatile Tally? Current;

    public static void Declare(AkkaConfigurationBuilder akka, JournalOrder order)
    {
        var perId = new ProjectionSettings { Order = EventOrder.PerId };
        var tag = Source.Tag(OrderEvent.TagOf(0));
        if (order.Node > 1)
        {
            akka.WithProjectionPart<Counter>(Idle, Source.Tag("unused"));     // so the node has a copy of the group with the offsets
            return;
        }

        akka.WithProjectionPart<Counter>(TagInCommitOrder, tag)
            .WithProjectionPart<Counter>(TagPerId, tag, perId)
            .WithProjectionPart<Counter>(AllPerId, Source.All, perId);
    }

    public Task PauseAllAsync() => Wait.ForAsync<ProjectionStatus[]>(
        "the projections: not paused", [], async () => await Task.WhenAll(Names.Select(name => admin.PauseAsync(name, cancellation))),
        cancellation);

    /// <summary>The time runs from the first event to the last of <paramref name="events"/>.</summary>
    public async Task<StepResult> RunAsync(string name, int events)
    {
        var tally = new Tally(events);
        Current = tally;
        await admin.RebuildWithMessagesAsync(name, cancellation);
        var time = await tally.Time.WaitAsync(Limit, cancellation);
        await admin.PauseAsync(name, cancellation);
        return new StepResult(events, time.TotalSeconds);
    }

    private sealed class Tally(int wanted)
    {
        private readonly TaskCompletionSource<TimeSpan> _time = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private long _start;
        private int _count;

        public Task<TimeSpan> Time => _time.Task;

        public void Add()
        {
            if (++_count == 1)
                _start = Stopwatch.GetTimestamp();
            if (_count == wanted)
                _time.SetResult(Stopwatch.GetElapsedTime(_start));
        }
    }

    private sealed class Counter : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            Current?.Add();
            return Task.CompletedTask;
        }
    }
}
