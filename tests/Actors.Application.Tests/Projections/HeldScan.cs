using System.Collections.Concurrent;
using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Akka.Actor;
using Akka.Persistence.Query;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests;

internal sealed record HandledEvent(string Id, long Number, object Event, bool IsErasure);

/// <summary>Stops the scan of a projection at an event. When it is resumed, it reads the journal again.</summary>
internal sealed class HeldScan
{
    public const string Name = "scanned";

    private readonly ConcurrentQueue<HandledEvent> _handled = [];
    private volatile Predicate<EventEnvelope> _fails = _ => false;

    public void Declare(ActorsBuilder app)
    {
        app.Services.Add(ServiceDescriptor.Singleton(this));
        app.AddProjection<Recorder>(Name, settings: new() { Order = EventOrder.PerId, ReadsErasures = true, Retries = 0 });
    }

    /// <summary>Rebuilds the projection, up to the event before this one.</summary>
    public async Task StopAtAsync(ActorSystem system, string persistenceId, long number)
    {
        var admin = system.GetProjections();
        await UntilAsync(admin, slice => slice.State is ProjectionState.Running);
        await admin.PauseAsync(Name);
        _fails = envelope => envelope.PersistenceId == persistenceId && envelope.SequenceNr == number;
        await admin.RebuildWithMessagesAsync(Name);
        await UntilAsync(admin, slice => slice.State is ProjectionState.Stopped && slice.Offset.Contains('/'));
    }

    public Task ResumeAsync(ActorSystem system)
    {
        _fails = _ => false;
        return system.GetProjections().ResumeAsync(Name);
    }

    /// <summary>Waits for the events of an id, and gives all that were handled since the rebuild.</summary>
    public async Task<List<HandledEvent>> EventsOfAsync(ActorSystem system, string persistenceId)
    {
        await system.WaitForProjectionAsync(Name, persistenceId, DiaryApp.Patience);
        return [.. _handled.Where(each => each.Id == persistenceId)];
    }

    private static Task UntilAsync(ProjectionAdmin admin, Func<SliceStatus, bool> holds) => Eventually.TrueAsync(
        "the scan is in the expected state", async () => (await admin.ListAsync()).SelectMany(each => each.Slices).Any(holds));

    private sealed class Recorder(HeldScan scan) : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            if (scan._fails(envelope))
                throw new InvalidOperationException("this event fails");
            scan._handled.Enqueue(new(envelope.PersistenceId, envelope.SequenceNr, envelope.Event, envelope.Event is EntityErased));
            return Task.CompletedTask;
        }

        protected override Task ClearAsync(CancellationToken cancellation)
        {
            scan._handled.Clear();
            return Task.CompletedTask;
        }
    }
}
