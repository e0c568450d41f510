using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence;

/// <summary>A queue in front of another one. Senders and stashes that still have the inner queue fill the same one.</summary>
internal interface IQueueWrapper
{
    IMessageQueue Inner { get; }
}

/// <summary>Wraps the queue of an existing mailbox, so that the actor keeps the type of mailbox that it has asked for.</summary>
internal static class MailboxQueues
{
    private static readonly Lock Wrapping = new();

    public static bool CanReplace => MailboxAccess.Use.IsComplete;

    /// <summary>The wrapper must use the present queue. It does nothing unless <see cref="CanReplace"/>.</summary>
    public static void Replace(Mailbox mailbox, IMessageQueue wrapper) => MailboxAccess.Queue?.SetValue(mailbox, wrapper);

    /// <summary>For a mailbox that several threads wrap. It does nothing if the mailbox has such a wrapper.</summary>
    public static void WrapOnce<TQueue>(Mailbox mailbox, Func<IMessageQueue, TQueue> wrap) where TQueue : class, IMessageQueue
    {
        lock (Wrapping)
        {
            if (Find<TQueue>(mailbox) is null)
                Replace(mailbox, wrap(mailbox.MessageQueue));
        }
    }

    /// <summary>The queue of a type, at any depth of wrappers.</summary>
    public static TQueue? Find<TQueue>(Mailbox? mailbox) where TQueue : class
    {
        var queue = mailbox?.MessageQueue;
        while (queue is IQueueWrapper wrapper and not TQueue)
            queue = wrapper.Inner;
        return queue as TQueue;
    }
}
