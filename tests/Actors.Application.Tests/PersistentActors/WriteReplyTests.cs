using Akka.Actor;
using Akka.Persistence;

namespace Actors.Application.Tests;

[Collection(nameof(Node))]
public sealed class WriteReplyTests(Node node)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Fact]
    public Task Many_actors_get_their_events_and_deferred_calls_in_order() => Task.WhenAll(Enumerable.Range(0, 50).Select(async _ =>
    {
        var actor = node.System.ActorOf<Writer>();
        for (var i = 0; i < 300; i++)
            actor.Tell(i);
        Assert.Equal(Enumerable.Range(0, 300), await actor.Ask<int[]>("show", Limit));
    }));

    private sealed class Writer : ReceivePersistentActor
    {
        public Writer()
        {
            var seen = new List<int>();
            Command<int>(number => number % 3 == 0, number => DeferAsync(number, seen.Add));
            Command<int>(number => PersistAsync(number, seen.Add));
            Command<string>(show => DeferAsync(show, _ => Sender.Tell(seen.ToArray())));
        }

        public override string PersistenceId { get; } = Guid.NewGuid().ToString("n");
    }
}
