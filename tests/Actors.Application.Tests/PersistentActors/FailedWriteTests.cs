using Akka.Actor;
using Akka.Pattern;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Actors.Application.Tests;

public sealed class FailedWriteTests : JournalNode
{
    [Theory, Gate]
    [InlineData("")]
    [InlineData("circuit-breaker.max-failures = 1")]
    public async Task A_failing_event_adapter_stops_the_actor_and_leaves_no_gap(string breaker)
    {
        await StartAsync(settings: $$"""
            akka.persistence.journal.replicated {
              event-adapters.failing = "{{typeof(Failing).AssemblyQualifiedName}}"
              event-adapter-bindings { "{{typeof(Failing).FullName}}, Actors.Application.Tests" = failing }
              {{breaker}}
            }
            """);
        var actor = Sys.ActorOf<Writer>();
        Assert.Equal(1L, await PersistAsync(actor, "a"));

        Assert.Equal(nameof(FormatException), await PersistAsync(actor, "b", new Failing()));

        Assert.True(await actor.WatchAsync().WaitAsync(Limit));
        Assert.Equal(2L, await PersistAsync(Sys.ActorOf<Writer>(), "c"));
        Assert.Equal("a, c", await TextsAsync(Queries.CurrentEventsByPersistenceId("writer", 0, long.MaxValue)));
    }

    [Fact, Gate]
    public async Task A_circuit_breaker_in_the_settings_refuses_writes_after_its_failures()
    {
        await StartAsync(settings: "akka.persistence.journal.replicated.circuit-breaker { max-failures = 1, reset-timeout = 1 h }");
        var (stale, present) = (Sys.ActorOf<Writer>(), Sys.ActorOf<Writer>());
        await PersistAsync(stale);
        Assert.Equal(1L, await PersistAsync(present, "a"));

        Assert.IsType<string>(await PersistAsync(stale, "b"));

        Assert.Equal(nameof(OpenCircuitException), await PersistAsync(present, "c"));
    }

    /// <returns>The last sequence number, or the name of the failure.</returns>
    private static Task<object> PersistAsync(IActorRef actor, params object[] events) => actor.Ask<object>(events, Limit);

    public sealed class Failing : IWriteEventAdapter
    {
        public string Manifest(object evt) => "";

        public object ToJournal(object evt) => throw new FormatException("no form");
    }

    private sealed class Writer : ReceivePersistentActor
    {
        public Writer()
        {
            RecoverAny(_ => { });
            Command<object[]>(events =>
            {
                PersistAll(events, _ => { });
                DeferAsync("", _ => Sender.Tell(LastSequenceNr));
            });
        }

        public override string PersistenceId => "writer";

        protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => Sender.Tell(cause.GetType().Name);
    }
}
