using System.Collections;
using System.Reflection;
using Actors.Persistence;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Dispatch.MessageQueues;
using Akka.Event;

namespace Actors.Calls;

/// <summary>Stands between a region's mailbox and its actor, so that the move of a shard loses and reorders no message.</summary>
/// <remarks>
/// The coordinator sends <c>BeginHandOff</c> to all regions, and after their answers <c>HandOff</c> to the shard's region. That region
/// would drop what arrives between the two. So it gets both together, and the others answer only when their requests have arrived.
/// </remarks>
internal sealed class HandOffQueue(IMessageQueue inner, ActorRefWithCell region, CallPeers peers) : IMessageQueue, IQueueWrapper
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly ShardMessage Begin = new("BeginHandOff");
    private static readonly ShardMessage Ack = new("BeginHandOffAck");
    private static readonly ShardMessage HandOff = new("HandOff");

    private Envelope? _handOff;

    public static bool IsPossible => MailboxQueues.CanReplace && Begin.Exists && Ack.Exists && HandOff.Exists;

    public IMessageQueue Inner => inner;

    public bool HasMessages => _handOff is not null || inner.HasMessages;

    public int Count => inner.Count;

    public static void Wrap(IActorRef region, CallPeers peers)
    {
        if (region is ActorRefWithCell { Underlying: ActorCell { Mailbox: { } mailbox } } actor)
            MailboxQueues.Replace(mailbox, new HandOffQueue(mailbox.MessageQueue, actor, peers));
    }

    public void Enqueue(IActorRef receiver, Envelope envelope) => inner.Enqueue(receiver, envelope);

    public bool TryDequeue(out Envelope envelope)
    {
        if (_handOff is { } due)
        {
            envelope = due;
            _handOff = null;
            return true;
        }

        while (inner.TryDequeue(out envelope))
        {
            if (Begin.ShardIn(envelope.Message) is { } moving)
            {
                _ = AcknowledgeAsync(moving, envelope.Sender);
                if (ChildFor(moving) is not null)
                    continue;
                envelope = new Envelope(envelope.Message, ActorRefs.Nobody);
            }
            else if (HandOff.ShardIn(envelope.Message) is { } leaving)
            {
                _ = ReportBuffersAsync(ChildFor(leaving));
                _handOff = envelope;
                envelope = new Envelope(Begin.For(leaving), ActorRefs.Nobody);
            }

            return true;
        }

        return false;
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters) => inner.CleanUp(owner, deadletters);

    // A shard keeps the messages of a passivating entity, and forgets them at its stop.
    private static async Task ReportBuffersAsync(ActorRefWithCell? shard)
    {
        var actor = shard?.Underlying is ActorCell cell ? typeof(ActorCell).GetProperty("Actor", Private)?.GetValue(cell) : null;
        if (shard is null || actor?.GetType().GetField("_messageBuffers", Private)?.GetValue(actor) is not IEnumerable buffers)
            return;
        await shard.WatchAsync().ConfigureAwait(false);
        foreach (var entry in buffers)
        {
            var buffer = entry.GetType().GetProperty("Value")?.GetValue(entry) as IEnumerable<(object, IActorRef)>;
            foreach (var (message, sender) in buffer ?? [])
                shard.Provider.DeadLetters.Tell(new Dropped(message, "its shard has moved", sender, shard), ActorRefs.NoSender);
        }
    }

    private ActorRefWithCell? ChildFor(string shard) => region.GetSingleChild(Uri.EscapeDataString(shard)) as ActorRefWithCell;

    private async Task AcknowledgeAsync(string shard, IActorRef worker)
    {
        await peers.FlushAsync().ConfigureAwait(false);
        worker.Tell(Ack.For(shard), region);
    }

    /// <summary>A private message of Akka's coordinator that names one shard.</summary>
    private sealed class ShardMessage(string name)
    {
        private readonly Type? _type = typeof(ShardRegion).Assembly.GetType($"Akka.Cluster.Sharding.ShardCoordinator+{name}");

        public bool Exists => _type?.GetConstructor([typeof(string)]) is not null && _type.GetField("Shard") is not null;

        public object For(string shard) => Activator.CreateInstance(_type!, shard)!;

        public string? ShardIn(object message) => message.GetType() == _type ? (string?)_type.GetField("Shard")!.GetValue(message) : null;
    }
}
