using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Actors.Persistence.Tests;

[Collection(nameof(Node))]
public sealed class WriteReplyTests(Node node)
{
    public static readonly string Adapter = $$"""
        akka.persistence.journal.replicated {
          event-adapters.failing = "{{typeof(Failing).AssemblyQualifiedName}}"
          event-adapter-bindings { "{{typeof(Failing).FullName}}, Actors.Persistence.Tests" = failing }
        }
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Fact]
    public Task Many_actors_get_their_events_and_deferred_calls_in_order() => Task.WhenAll(Enumerable.Range(0, 50).Select(async _ =>
    {
        var actor = node.System.ActorOf<Writer>();
        for (var i = 0; i < 300; i++)
            actor.Tell(i);
        Assert.Equal(Enumerable.Range(0, 300), await actor.Ask<int[]>("show", Limit));
    }));

    [Fact]
    public async Task A_failing_event_adapter_rejects_the_event_and_the_actor_lives_on()
    {
        var actor = node.System.ActorOf<Writer>();
        Assert.Equal("no form", await actor.Ask<string>(new Failing(), Limit));
        Assert.Empty(await actor.Ask<int[]>("show", Limit));
    }

    public sealed class Failing : IWriteEventAdapter
    {
        public string Manifest(object evt) => "";

        public object ToJournal(object evt) => throw new FormatException("no form");
    }

    private sealed class Writer : ReceivePersistentActor
    {
        public Writer()
        {
            var seen = new List<int>();
            Command<int>(number => number % 3 == 0, number => DeferAsync(number, seen.Add));
            Command<int>(number => PersistAsync(number, seen.Add));
            Command<Failing>(failing => Persist(failing, _ => Sender.Tell("stored")));
            Command<string>(show => DeferAsync(show, _ => Sender.Tell(seen.ToArray())));
        }

        public override string PersistenceId { get; } = Guid.NewGuid().ToString("n");

        protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => Sender.Tell(cause.Message);
    }
}
