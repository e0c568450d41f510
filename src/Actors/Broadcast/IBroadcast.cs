using System.ComponentModel;
using System.Globalization;
using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>The broadcast groups of this node, for the application.</summary>
public interface IBroadcast
{
    /// <summary>This node's name.</summary>
    NodeId Node { get; }

    /// <summary>The configured groups.</summary>
    IReadOnlyCollection<GroupId> Groups { get; }

    /// <summary>Returns a group. It is the same object on every call.</summary>
    /// <exception cref="KeyNotFoundException">No group with this name is configured.</exception>
    IBroadcastGroup Group(GroupId id);
}

/// <summary>This node's member of one broadcast group.</summary>
public interface IBroadcastGroup
{
    /// <summary>The group's settings. <see cref="BroadcastSettings.Spec"/> says what the group promises and what a broadcast costs.</summary>
    BroadcastSettings Settings { get; }

    /// <summary>Sends a message to all members, including this one. The task completes when this member has delivered or refused the message.</summary>
    /// <remarks>A message that was not refused is sent for as long as this process runs. A caller that stops waiting does not learn the result.</remarks>
    /// <param name="payload">The call copies it, so the caller may reuse its memory at once.</param>
    Task<(BroadcastResult Result, MessageId Id)> TryBroadcastAsync(ReadOnlyMemory<byte> payload);

    /// <summary>The messages that this member delivers, in order. Each gap is an item with <see cref="Delivered.Missed"/>.</summary>
    /// <remarks>
    /// A reader that is too slow, or whose cursor is too old or of another run, gets such an item, and then the oldest kept delivery.
    /// After a cursor of another run, messages may come again. The stream ends with the actor system, and at once on a node that can
    /// never be a member. Without a cursor, the first loop begins at this call, and each later one at its own start. Such a loop begins
    /// with a gap if the member was still reading its log. A stream holds no messages until its loop begins.
    /// </remarks>
    /// <param name="after">A <see cref="Delivered.Cursor"/>, or <see cref="BroadcastCursor.Start"/>. Null: from this call on.</param>
    /// <param name="cancellation">Ends the subscription.</param>
    IAsyncEnumerable<Delivered> SubscribeAsync(BroadcastCursor? after = null, CancellationToken cancellation = default) =>
        ListenAsync(after?.Position, cancellation);

    /// <summary>As <see cref="SubscribeAsync"/>, but it throws when the reader falls behind, and its position knows no run.</summary>
    /// <param name="after">Start after this <see cref="Delivered.Position"/>. 0: with the first delivery. Null: from this call on.</param>
    /// <param name="cancellation">Ends the listening.</param>
    /// <exception cref="NotKeptException">
    /// The messages after <paramref name="after"/> are not all kept any more, the reader was too slow, or the participant has restarted.
    /// </exception>
    IAsyncEnumerable<Delivered> ListenAsync(long? after = null, CancellationToken cancellation = default);

    /// <summary>The members, as this node knows them.</summary>
    Task<BroadcastView> MembersAsync();

    /// <summary>Adds a node to the group, or replaces a member's earlier incarnation after a restart. Only for a group with <see cref="BroadcastSettings.MayJoin"/>.</summary>
    /// <remarks>
    /// A new node joins only when the view is complete: when each member has all messages that any member had when the view began.
    /// </remarks>
    /// <returns>Empty when the node is a member now. Otherwise one line that says why not.</returns>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<string> JoinAsync(NodeId node);

    /// <summary>Removes a member from the group: this node or another one, running or not.</summary>
    /// <remarks>
    /// Until the view is complete again, only as many members may go as may crash, or they could take the last copy of a message along.
    /// A removed member that has not heard of its removal delivers its own later messages alone, unless the group is uniform.
    /// </remarks>
    /// <returns>Empty when the node is no longer a member. Otherwise one line that says why not.</returns>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<string> RemoveAsync(NodeId node);
}

/// <summary>A listener asked for deliveries that this member no longer keeps, or read too slowly.</summary>
public sealed class NotKeptException : Exception
{
    /// <summary>Creates the exception with the lowest and the highest position after which a listener may start.</summary>
    public NotKeptException(long completeAfter, long last)
        : base(string.Create(CultureInfo.InvariantCulture, $"this node does not keep the deliveries that were asked for: listen after a position from {completeAfter} to {last}"))
    {
        CompleteAfter = completeAfter;
        Last = last;
    }

    internal long Last { get; }

    /// <summary>All deliveries after this position are kept.</summary>
    public long CompleteAfter { get; }
}
