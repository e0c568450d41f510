using System.Collections.Concurrent;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Persistence.Query;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests;

/// <summary>The handler of a projection calls a group, and that call fails.</summary>
public sealed class BusyGroupTests : ProjectionNode
{
    [Fact]
    public async Task A_projection_skips_no_event_after_an_outcome_that_is_safe_to_retry()
    {
        var calls = new Calls();
        var settings = new ProjectionSettings { Retries = 0, BatchSize = 1, OnFailure = OnFailure.Skip };
        Services = services => services.AddSingleton(calls);
        More = akka => akka.WithProjectionPart<Caller>(Name, Source.All, settings);
        calls.Failures[1] = Outcome.Overloaded;
        calls.Failures[2] = Outcome.Expired;
        calls.Failures[3] = Outcome.Unavailable;
        calls.Failures[4] = Outcome.Failed;
        calls.Failures[5] = Outcome.Unknown;
        await StartAsync();

        await WriteAsync("a", 1, 6);

        await SliceAsync(slice => slice.Offset == "6");
        Assert.Equal([1, 2, 3, 6], calls.Handled);
    }

    private sealed class Calls
    {
        /// <summary>By sequence number. Each happens once.</summary>
        public ConcurrentDictionary<long, Outcome> Failures { get; } = [];

        public List<long> Handled { get; } = [];
    }

    private sealed class Caller(Calls calls) : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            if (calls.Failures.TryRemove(envelope.SequenceNr, out var outcome))
                throw new OperationFailedException(outcome, "the call has failed");
            calls.Handled.Add(envelope.SequenceNr);
            return Task.CompletedTask;
        }
    }
}
