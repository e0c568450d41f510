using System.Collections.Concurrent;
using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Persistence.Query;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests;

/// <summary>Event 3 of the id "a" fails during an outage.</summary>
public sealed class ProjectionRecoveryTests : ProjectionNode
{
    private readonly Outage _outage = new();

    public ProjectionRecoveryTests() => Services = services => services.AddSingleton(_outage).AddLogging().AddHealthChecks();

    [Fact, Gate]
    public async Task A_state_machine_continues_by_itself_and_its_stop_degrades_a_check_that_is_not_for_readiness()
    {
        More = akka => akka.WithProjectionPart<Totals>(Name, Source.All, Hasty).WithProjectionPart<EventCounter>("other", Source.All);
        var stopped = await StopAsync();

        Assert.Equal(("event 3 of 'a' has failed: no route to the secret host", true), (stopped.Error, stopped.WillRetry));
        var check = await CheckAsync();
        Assert.Equal((HealthStatus.Degraded, "stopped: counts; 'actors projections' says why"), (check.Status, check.Description));
        Assert.DoesNotContain("ready", check.Tags);
        _outage.IsOver = true;

        await Sys.WaitForProjectionAsync(Name, "a", Limit);
        await UntilAsync(CheckAsync, check => check.Status is HealthStatus.Healthy);
    }

    [Fact, Gate]
    public async Task A_handler_that_may_retry_outlasts_the_outage_and_repeats_only_the_failing_event()
    {
        More = akka => akka.WithProjectionPart<Mails>(Name, Source.All, Hasty with { OnFailure = OnFailure.Retry });
        await StopAsync();
        var failures = _outage.Failures;
        await Eventually.TrueAsync("it has tried twice more", () => _outage.Failures >= failures + 2);
        Assert.Equal(ProjectionState.Stopped, (await Admin.StatusAsync(Name)).Slices[0].State);

        _outage.IsOver = true;

        await SliceAsync(slice => slice is { State: ProjectionState.Running, Offset: "5", Error: "", WillRetry: false });
        Assert.Equal([1, 2, 3, 4, 5], _outage.Mails);
    }

    [Fact, Gate]
    public async Task A_slice_runs_again_when_its_failing_event_has_left_the_journal()
    {
        More = akka => akka.WithProjectionPart<Totals>(Name, Source.All, Hasty);
        await StopAsync(events: 3);

        await (await JournalAsync("a")).MarkAsync("a", 3, isSkipped: true, "by", "reason");

        await SliceAsync(slice => slice is { State: ProjectionState.Running, Offset: "2" });
    }

    [Fact, Gate]
    public async Task An_operator_skips_an_event_for_one_projection_until_its_rebuild()
    {
        More = akka => akka.WithProjectionPart<Mails>(Name, Source.All, Hasty).WithProjectionPart<Totals>("other", Source.All, Hasty);
        await StopAsync();

        await Admin.SkipAsync(Name, "a", 5);
        await Admin.SkipAsync(Name, "a", 3);

        var slice = await SliceAsync(slice => slice.Offset == "5");
        Assert.Equal((2, "event 5 of 'a' was skipped by an operator"), (slice.Skipped, slice.Error));
        Assert.Equal([1, 2, 4], _outage.Mails);
        var late = await Assert.ThrowsAsync<OperationFailedException>(
            () => Sys.WaitForProjectionAsync("other", "a", TimeSpan.FromSeconds(1)));
        Assert.Equal("projection 'other' has not caught up within 1 s: 'actors projections' shows its lag", late.Message);
        _outage.IsOver = true;
        await Admin.RebuildWithMessagesAsync(Name);
        await Sys.WaitForProjectionAsync(Name, "a", Limit);
        Assert.Equal([1, 2, 4, 1, 2, 3, 4, 5], _outage.Mails);
    }

    private async Task<SliceStatus> StopAsync(int events = 5)
    {
        await StartAsync();
        await WriteAsync("a", 1, events);
        await SliceAsync(slice => slice.State is ProjectionState.Stopped);
        return (await UntilAsync(() => Admin.StatusAsync(Name), status => status.Slices[0].State is ProjectionState.Stopped)).Slices[0];
    }

    private async Task<HealthReportEntry> CheckAsync()
    {
        var report = await Provider.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Name == "projections");
        return report.Entries.Single().Value;
    }

    private sealed class Outage
    {
        private int _failures;

        public bool IsOver { get; set; }

        public int Failures => _failures;

        public ConcurrentQueue<long> Mails { get; } = [];

        public void Pass(EventEnvelope envelope)
        {
            if (IsOver || envelope.SequenceNr != 3)
                return;
            Interlocked.Increment(ref _failures);
            throw new InvalidOperationException("see the inner exception", new IOException("no route to the secret host"));
        }
    }

    private sealed class Totals(Outage outage) : StateMachine<string, long>, IProjection<string>
    {
        public string? CommandOf(EventEnvelope envelope)
        {
            outage.Pass(envelope);
            return "count";
        }

        protected override long Apply(string command) => Counter("events").Add(1);
    }

    private sealed class Mails(Outage outage) : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            outage.Pass(envelope);
            outage.Mails.Enqueue(envelope.SequenceNr);
            return Task.CompletedTask;
        }
    }
}
