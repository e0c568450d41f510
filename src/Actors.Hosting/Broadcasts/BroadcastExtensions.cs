using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

// This file is not beside the protocols, because they must not know the outcomes of replication.
namespace Actors.Broadcast;

/// <summary>The calls of broadcast groups that throw on a failure, or take a cancellation token or a name as a string.</summary>
/// <remarks>A cancellation ends the waiting. A message that was already sent may still be delivered.</remarks>
public static class BroadcastExtensions
{
    /// <inheritdoc cref="IBroadcast.Group"/>
    public static IBroadcastGroup Group(this IBroadcast broadcast, string name) => broadcast.Group(new GroupId(name));

    /// <summary>Sends a message to all members, including this one. Returns its id when this member has delivered it.</summary>
    /// <inheritdoc cref="IBroadcastGroup.TryBroadcastAsync"/>
    /// <exception cref="OperationFailedException">The message was refused, or it is not known whether it will be delivered.</exception>
    public static async Task<MessageId> BroadcastAsync(
        this IBroadcastGroup group, ReadOnlyMemory<byte> payload, CancellationToken cancellation = default) =>
        (await group.TryBroadcastAsync(payload, cancellation).ConfigureAwait(false)).EnsureSuccess();

    /// <inheritdoc cref="IBroadcastGroup.TryBroadcastAsync"/>
    public static Task<(BroadcastResult Result, MessageId Id)> TryBroadcastAsync(
        this IBroadcastGroup group, ReadOnlyMemory<byte> payload, CancellationToken cancellation) =>
        Cancellable.RunAsync(() => group.TryBroadcastAsync(payload), cancellation);

    /// <inheritdoc cref="IBroadcastGroup.MembersAsync"/>
    public static Task<BroadcastView> MembersAsync(this IBroadcastGroup group, CancellationToken cancellation) =>
        Cancellable.RunAsync(group.MembersAsync, cancellation);

    /// <summary>Returns the id of the message when this member has delivered it.</summary>
    /// <exception cref="OperationFailedException">The broadcast had another result.</exception>
    public static MessageId EnsureSuccess(this (BroadcastResult Result, MessageId Id) sent) => sent.Result switch
    {
        BroadcastResult.Delivered => sent.Id,
        BroadcastResult.Overloaded => throw NotSent(Outcome.Overloaded, "too many messages are on their way; try again later"),
        BroadcastResult.TooLong => throw NotSent(Outcome.TooLarge, "it is longer than max-message-bytes"),
        BroadcastResult.NotAMember => throw NotSent(Outcome.Unavailable, "this node is not a member of the group"),
        _ => throw new OperationFailedException(Outcome.Unknown, "the message may be delivered: this member has stopped or was removed"),
    };

    private static OperationFailedException NotSent(Outcome outcome, string reason) => new(outcome, $"the message was not sent: {reason}");
}
