using System.Reflection;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace Actors.Persistence;

/// <summary>Wraps the queue of a running actor, whichever mailbox the application has chosen for it.</summary>
internal static class MailboxQueues
{
    private static readonly FieldInfo? Queue =
        typeof(Mailbox).GetField($"<{nameof(Mailbox.MessageQueue)}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic);

    /// <summary>False when this version of Akka lacks the field. <see cref="Replace"/> does nothing then.</summary>
    public static bool CanReplace => Queue is not null;

    /// <param name="wrapper">It must use the present queue, because a sender or a stash may still have that.</param>
    public static void Replace(Mailbox mailbox, IMessageQueue wrapper) => Queue?.SetValue(mailbox, wrapper);
}
