using Actors.Typed.Messaging;

namespace Actors.Persistence.EntityStore;

/// <summary>Sends the messages and returns of an entity: straight into an inbox of the same group, or else through a channel.</summary>
internal static class EntityOutbox
{
    /// <summary>While so many messages of one entity wait for another one, a caller's request cannot send a further one.</summary>
    public const int Limit = 1_000;

    public static bool IsFull(EntitySpace sender, Parcel parcel)
    {
        var waiting = IsLocal(parcel) ? InboxOf(sender, parcel).CountFrom(parcel.From) : sender.CountAt(CountKeyOf(parcel));
        return waiting >= Limit;
    }

    public static void Send(EntitySpace sender, Parcel parcel)
    {
        if (IsLocal(parcel))
        {
            InboxOf(sender, parcel).Append(parcel, sender.Trace);
            return;
        }

        Outbox.Add(parcel.To.Group, parcel.To.PersistenceId, parcel.Encode(), sender);
        sender.ChangeCount(CountKeyOf(parcel), 1);
    }

    public static void OnSettled(EntitySpace sender, byte[] message) =>
        sender.ChangeCount(EntitySpace.Key(EntityRow.Leaving, RowKeys.ChannelOf(message)), -1);

    private static bool IsLocal(Parcel parcel) => parcel.From.Group == parcel.To.Group;

    private static Inbox InboxOf(EntitySpace sender, Parcel parcel) => new(EntitySpace.Of(sender.Journal, parcel.To.Key));

    private static byte[] CountKeyOf(Parcel parcel) =>
        EntitySpace.Key(EntityRow.Leaving, RowKeys.Channel(parcel.To.Group, parcel.To.PersistenceId));
}
