using Akka.Actor;

namespace Actors.Delivery;

/// <summary>Producer → sender: deliver this message and tell me the result. A producer may also send the bare message. Then it gets only the consumer's reply.</summary>
/// <param name="Message">A message that the sender's codec takes.</param>
/// <param name="Tag">Returned in each <see cref="DeliveryOutcome"/>.</param>
public sealed record Send(object Message, object? Tag = null) : INoSerializationVerificationNeeded;

/// <summary>The result of a message.</summary>
public enum DeliveryStatus : byte
{
    /// <summary>At most once: the message was sent. No other result follows.</summary>
    Sent,

    /// <summary>The message is in the durable outbox, and survives a crash of the sender. Another result follows.</summary>
    Stored,

    /// <summary>The receiver has the message.</summary>
    Received,

    /// <summary>The message is in the consumer's mailbox.</summary>
    Delivered,

    /// <summary>The consumer has confirmed the message. <see cref="DeliveryOutcome.Reply"/> has its reply, if there is one.</summary>
    Processed,

    /// <summary>The consumer did not confirm the message in time. It may or may not have processed it.</summary>
    DeadLettered,

    /// <summary>The message was refused: by the sender, which did not send it, or by the receiver's codec, which could not read it.</summary>
    Refused,

    /// <summary>The sender's buffer was full, and the message was dropped.</summary>
    Dropped,

    /// <summary>The link ended before the message was acknowledged. It may or may not arrive.</summary>
    Unknown,
}

/// <summary>Sender → producer: the result of a <see cref="Send"/>.</summary>
/// <param name="Tag">The tag of the <see cref="Send"/>.</param>
/// <param name="Id">The id of the message. Default when it got none.</param>
/// <param name="Status">The result.</param>
/// <param name="Reply">The consumer's reply, or null.</param>
/// <param name="Reason">One line that explains the result, or null.</param>
public sealed record DeliveryOutcome(object? Tag, MessageId Id, DeliveryStatus Status, object? Reply = null, string? Reason = null) : INoSerializationVerificationNeeded;

/// <summary>Sender → producer (<see cref="Overflow.Backpressure"/>): the buffer is more than half full. Wait for <see cref="GoOn"/>.</summary>
public sealed class SlowDown : INoSerializationVerificationNeeded
{
    /// <summary>The one instance.</summary>
    public static readonly SlowDown Instance = new();

    private SlowDown()
    {
    }
}

/// <summary>Sender → producer: there is room again.</summary>
public sealed class GoOn : INoSerializationVerificationNeeded
{
    /// <summary>The one instance.</summary>
    public static readonly GoOn Instance = new();

    private GoOn()
    {
    }
}

/// <summary>Consumer → the <c>Sender</c> of a message: I have processed the message, and send no reply.</summary>
public sealed class Confirm : INoSerializationVerificationNeeded
{
    /// <summary>The one instance.</summary>
    public static readonly Confirm Instance = new();

    private Confirm()
    {
    }
}

/// <summary>Consumer → the <c>Sender</c> of a message: I have processed the message, and these are the changes to my state.</summary>
/// <param name="Writes">Stored together with the result, so a crash keeps both or neither. Needs a receiver with a store, and keys from
/// <see cref="ReliableDelivery.StateKey"/>.</param>
/// <param name="Reply">The reply for the producer. Null for none.</param>
public sealed record Processed(Storage.WriteSet Writes, object? Reply = null) : INoSerializationVerificationNeeded;

/// <summary>Receiver → consumer: the changes in its <see cref="Processed"/> were not stored. Read the stored state again.</summary>
/// <remarks>It goes to the actor that sent the reply, or to the consumer if the reply had no sender.</remarks>
/// <param name="Message">The message that the consumer had processed.</param>
/// <param name="Reason">One line that says why.</param>
public sealed record NotStored(object Message, string Reason) : INoSerializationVerificationNeeded;
