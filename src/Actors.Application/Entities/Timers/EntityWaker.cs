using Actors.Persistence;
using Akka.Actor;
using Akka.Cluster.Sharding;

namespace Actors.EntityRuntime;

/// <summary>Tells the entities of one class to read their inboxes. Thread-safe.</summary>
internal sealed class EntityWaker(CallTable calls, IActorRef region)
{
    /// <summary>The answer only paces the wakes. While none comes, a window of entities is woken in this time.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly DueWindow _window = new(DueWindow.DefaultPlaces);

    public Task WakeAsync(string id, CancellationToken stop)
    {
        var wake = new ShardingEnvelope(id, WakeEntity.Instance);
        return new OpenCall<EntityAnswer>(calls) { Recipient = region, Request = wake, Repeats = false }.RunAsync(Timeout, stop);
    }

    /// <summary>For the sender of a message that is in the inbox. While the window is full, the <see cref="DueFeed"/> does it.</summary>
    public void TryWake(string id)
    {
        lock (_window)
        {
            if (_window.HasPlace())
                _window.Add(WakeAsync(id, CancellationToken.None), CancellationToken.None);
        }
    }
}
