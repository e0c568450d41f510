using System.Collections;
using System.Reflection;
using Actors.Persistence.Failover;
using Akka.Actor;
using Akka.Event;

namespace Actors.Calls;

/// <summary>Makes dead letters of the messages that a shard or a region still holds at its stop. Akka forgets them silently.</summary>
internal static class ForgottenBuffers
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    /// <summary>A shard holds the messages of its passivating entities.</summary>
    public static void WatchShard(ActorRefWithCell? shard) => _ = ReportAtStopAsync(shard, "_messageBuffers", "its shard has moved");

    /// <summary>A region holds the messages of shards without a home, until the time of its graceful shutdown is over.</summary>
    public static void WatchRegion(ActorRefWithCell region) => _ = ReportAtStopAsync(region, "_shardBuffers", "its region has stopped");

    private static async Task ReportAtStopAsync(ActorRefWithCell? owner, string field, string reason)
    {
        var actor = owner?.Underlying is ActorCell cell ? ActorTree.ActorIn(cell) : null;
        if (owner is null || actor?.GetType().GetField(field, Private)?.GetValue(actor) is not IEnumerable buffers)
            return;
        await owner.WatchAsync().ConfigureAwait(false);
        foreach (var entry in buffers)
        {
            var buffer = entry.GetType().GetProperty("Value")?.GetValue(entry) as IEnumerable<(object, IActorRef)>;
            foreach (var (message, sender) in buffer ?? [])
                owner.Provider.DeadLetters.Tell(new Dropped(message, reason, sender, owner), ActorRefs.NoSender);
        }
    }
}
