using Akka.Actor;
using Akka.Dispatch.MessageQueues;

namespace Actors.Persistence;

/// <summary>The queue of a plugin's actor. It encodes events and snapshots on the thread of their sender.</summary>
/// <remarks>When the plugin's actor takes a request, the persistent actor may have changed the objects in it already.</remarks>
internal sealed class EncodingQueue(IMessageQueue queue, Func<object, object> encode) : IMessageQueue
{
    public bool HasMessages => queue.HasMessages;

    public int Count => queue.Count;

    /// <summary>Call it in the plugin's constructor. A persistent actor writes only after the plugin has answered its recovery.</summary>
    /// <param name="encode">Returns the message to enqueue in place of its argument. It must be thread-safe, and must not throw.</param>
    public static void Install(IActorContext plugin, Func<object, object> encode)
    {
        var mailbox = ((ActorCell)plugin).Mailbox!;
        if (mailbox.MessageQueue is not EncodingQueue)     // a restarted actor keeps its mailbox
            MailboxQueues.Replace(mailbox, new EncodingQueue(mailbox.MessageQueue, encode));
    }

    public void Enqueue(IActorRef receiver, Envelope envelope) =>
        queue.Enqueue(receiver, new Envelope(encode(envelope.Message), envelope.Sender));

    public bool TryDequeue(out Envelope envelope) => queue.TryDequeue(out envelope);

    public void CleanUp(IActorRef owner, IMessageQueue deadletters) => queue.CleanUp(owner, deadletters);
}
