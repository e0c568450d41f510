using System.Collections;
using System.Reflection;
using Akka.Actor;
using Akka.Event;
using static Actors.Wire.AkkaInternals;

namespace Actors.Calls;

/// <summary>Makes dead letters of the messages that a shard or a region still holds at its stop. Akka forgets them silently.</summary>
internal static class ForgottenBuffers
{
    /// <summary>A shard holds the messages of its passivating entities.</summary>
    public static void WatchShard(ActorRefWithCell? shard) =>
        _ = ReportAtStopAsync(shard, HeldMessages.OfShard, HeldMessages.InShard, "its shard has moved");

    /// <summary>A region holds the messages of shards without a home, until the time of its graceful shutdown is over.</summary>
    public static void WatchRegion(ActorRefWithCell region) =>
        _ = ReportAtStopAsync(region, HeldMessages.OfRegion, HeldMessages.InRegion, "its region has stopped");

    private static async Task ReportAtStopAsync(ActorRefWithCell? owner, FieldInfo? map, PropertyInfo? value, string reason)
    {
        var actor = HeldMessages.Use.IsComplete && owner?.Underlying is ActorCell cell ? HeldMessages.Actor!.GetValue(cell) : null;
        if (owner is null || actor is null || map!.GetValue(actor) is not IEnumerable buffers)
            return;
        await owner.WatchAsync().ConfigureAwait(false);
        foreach (var entry in buffers)
        {
            var buffer = value!.GetValue(entry) as IEnumerable<(object, IActorRef)>;
            foreach (var (message, sender) in buffer ?? [])
                owner.Provider.DeadLetters.Tell(new Dropped(message, reason, sender, owner), ActorRefs.NoSender);
        }
    }
}
