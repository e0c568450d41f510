using Actors.Membership;
using Akka.Actor;

namespace Actors.Broadcast;

/// <summary>One incarnation of a member. A participant that restarts gets a new id.</summary>
/// <param name="Node">The member.</param>
/// <param name="Incarnation">When the participant started, in ticks of the wall clock. A later incarnation has a higher number.</param>
public readonly record struct ParticipantId(NodeId Node, long Incarnation) : IComparable<ParticipantId>
{
    /// <inheritdoc/>
    public int CompareTo(ParticipantId other) => Node.CompareTo(other.Node) is not 0 and var byNode ? byNode : Incarnation.CompareTo(other.Incarnation);

    /// <inheritdoc/>
    public override string ToString() => $"{Node}~{Incarnation}";
}

/// <summary>Identifies a message. Its content cannot, because two messages may have the same.</summary>
/// <param name="Origin">The participant that broadcast the message.</param>
/// <param name="Sequence">Consecutive, from 1 in each incarnation.</param>
public readonly record struct MessageId(ParticipantId Origin, long Sequence) : IComparable<MessageId>
{
    /// <inheritdoc/>
    public int CompareTo(MessageId other) => Origin.CompareTo(other.Origin) is not 0 and var byOrigin ? byOrigin : Sequence.CompareTo(other.Sequence);

    /// <inheritdoc/>
    public override string ToString() => $"{Origin}/{Sequence}";
}

/// <summary>A broadcast message.</summary>
/// <param name="After">Causal order: the messages that this one directly depends on. Otherwise empty.</param>
internal sealed record Item(MessageId Id, IReadOnlyList<MessageId> After, ReadOnlyMemory<byte> Payload)
{
    /// <summary>True for a placeholder: no member has the message any more. It is never sent.</summary>
    public bool IsLost { get; init; }
}

/// <summary>How much a member has of one incarnation's messages: everything up to <paramref name="UpTo"/>. The highest that it has is <paramref name="Top"/>.</summary>
internal readonly record struct Extent(ParticipantId Origin, long UpTo, long Top);

/// <summary>The base of all messages between the nodes of a broadcast group. Each names its group and the participant that sent it.</summary>
internal abstract record BroadcastMessage(GroupId Group, ParticipantId From)
{
    /// <summary>Groups that may change their members: the number of the sender's view. 0 in a greeting, and in other groups.</summary>
    public long InView { get; init; }
}

/// <summary>A greeting: the sender is running.</summary>
/// <param name="Asks">True when the receiver must answer with its own greeting.</param>
/// <param name="View">The members, as the sender knows them. Null before the group is founded.</param>
/// <param name="Founders">The incarnations with which the sender would found the group, or found it again. Empty while it cannot, and in groups whose members a
/// register holds.</param>
/// <param name="Last">Total order: the last place in the sender's order.</param>
internal sealed record Hello(GroupId Group, ParticipantId From, bool Asks, GroupView? View, IReadOnlyList<ParticipantId> Founders, LogPosition Last) : BroadcastMessage(Group, From);

/// <summary>Lists everything that the sender has, in a new view.</summary>
/// <param name="HasAll">True when the sender has all messages that the other members had when they entered the view.</param>
/// <param name="Asks">True when the receiver must answer with its own list.</param>
/// <param name="Extents">As in <see cref="Digest"/>.</param>
/// <param name="BehindGaps">Messages that the sender has although it lacks an earlier one.</param>
internal sealed record Present(GroupId Group, ParticipantId From, bool HasAll, bool Asks, IReadOnlyList<Extent> Extents, IReadOnlyList<MessageId> BehindGaps) : BroadcastMessage(Group, From);

/// <summary>Messages, from their origin or passed on.</summary>
/// <param name="Again">True for an answer to <see cref="Pull"/>. The receiver does not pass these messages on.</param>
internal sealed record Data(GroupId Group, ParticipantId From, bool Again, IReadOnlyList<Item> Items) : BroadcastMessage(Group, From);

/// <summary>The sender has these messages.</summary>
internal sealed record Received(GroupId Group, ParticipantId From, IReadOnlyList<MessageId> Ids) : BroadcastMessage(Group, From);

/// <summary>Which messages the sender has. The receivers learn what they lack, and which messages every member has.</summary>
/// <param name="Asks">True when the receiver must answer with its own digest.</param>
internal sealed record Digest(GroupId Group, ParticipantId From, bool Asks, IReadOnlyList<Extent> Extents) : BroadcastMessage(Group, From);

/// <summary>Asks for messages of one incarnation. The receiver sends those that it has.</summary>
internal sealed record Pull(GroupId Group, ParticipantId From, ParticipantId Origin, IReadOnlyList<long> Sequences) : BroadcastMessage(Group, From);

/// <summary>Answers a <see cref="Pull"/> for forgotten messages: the receiver must go on after <paramref name="Extents"/>.</summary>
/// <param name="Forgotten">The sender has forgotten the first stream up to this number. A receiver that has these messages by now ignores the cut.</param>
/// <param name="Extents">First the stream that was asked for. Causal order: then everything that the sender has delivered, so that no message in the set
/// depends on one outside it.</param>
internal sealed record Cut(GroupId Group, ParticipantId From, long Forgotten, IReadOnlyList<Extent> Extents) : BroadcastMessage(Group, From);

/// <summary>Answers a <see cref="Pull"/> for messages of an incarnation that has ended: the sender does not have them, and has not forgotten them.</summary>
/// <param name="Lives">The incarnations of all members, as the sender knows them. It takes messages from no others.</param>
internal sealed record Lacking(GroupId Group, ParticipantId From, ParticipantId Origin, IReadOnlyList<long> Sequences, IReadOnlyList<ParticipantId> Lives) : BroadcastMessage(Group, From);

/// <summary>Asks for the application's state, from <paramref name="Offset"/> on. Offset 0 asks for a new copy.</summary>
/// <param name="Transfer">The asking member's number for this copy.</param>
/// <param name="MaxOrderBytes">The longest <see cref="KeptOrder"/> that may follow the state. The first release sends no such field, and takes no order.</param>
internal sealed record AskState(GroupId Group, ParticipantId From, long Transfer, int Offset, int MaxOrderBytes = 0) : BroadcastMessage(Group, From);

/// <summary>Answers with a part of the state.</summary>
/// <param name="At">Total order: the last place that the state includes.</param>
/// <param name="Delivered">In the first part: the messages that the state includes.</param>
/// <param name="Total">The length of all parts in bytes. -1: the sender has no state to give.</param>
/// <param name="OrderBytes">So many bytes at the end of the parts are a <see cref="KeptOrder"/>, and not the state.</param>
internal sealed record StatePart(
    GroupId Group, ParticipantId From, long Transfer, LogPosition At, IReadOnlyList<Extent> Delivered, int Total, int Offset, ReadOnlyMemory<byte> Bytes, int OrderBytes = 0)
    : BroadcastMessage(Group, From);

/// <summary>
/// Total order: the last places that a state includes, as far back as the giver keeps them. Other members may still lack these places. The taker can send them
/// when it becomes the sequencer.
/// </summary>
/// <param name="Epoch">The epoch of the giver. An earlier sequencer may have given the places to other messages.</param>
/// <param name="Base">The place before the first one.</param>
/// <param name="OrderedAtBase">The messages that have places up to <paramref name="Base"/>.</param>
internal sealed record KeptOrder(Epoch Epoch, LogPosition Base, IReadOnlyList<Extent> OrderedAtBase, IReadOnlyList<Place> Places);

/// <summary>Total order: a message that belongs to an epoch. Each epoch has one sequencer.</summary>
internal abstract record OrderMessage(GroupId Group, ParticipantId From, Epoch Epoch) : BroadcastMessage(Group, From);

/// <summary>Member → sequencer: give these messages places. They are consecutive.</summary>
internal sealed record Submit(GroupId Group, ParticipantId From, Epoch Epoch, IReadOnlyList<Item> Items) : OrderMessage(Group, From, Epoch);

/// <summary>Sequencer → member: consecutive places of the order. May be empty.</summary>
/// <param name="Previous">The place before the first one. The receiver's order must match the sequencer's up to there.</param>
/// <param name="Committed">A majority has the order up to this place.</param>
/// <param name="Forgotten">All members have delivered up to this place, except those that were silent for too long.</param>
internal sealed record Ordered(GroupId Group, ParticipantId From, Epoch Epoch, LogPosition Previous, long Committed, long Forgotten, IReadOnlyList<Place> Places)
    : OrderMessage(Group, From, Epoch);

/// <summary>One place of the order: the epoch in which it was given, and its message. The first place of an epoch has no message.</summary>
internal readonly record struct Place(Epoch Epoch, Item? Item);

/// <summary>
/// Sequencer → member: the places that you lack up to <paramref name="At"/> are forgotten, so go on after it. <paramref name="Extents"/>: the messages that
/// have places up to there.
/// </summary>
internal sealed record Resume(GroupId Group, ParticipantId From, Epoch Epoch, LogPosition At, IReadOnlyList<Extent> Extents) : OrderMessage(Group, From, Epoch);

/// <summary>Member → sequencer: my order matches yours up to <paramref name="UpTo"/>, and I have delivered up to <paramref name="Delivered"/>.</summary>
/// <param name="Matches">False when my order lacks <see cref="Ordered.Previous"/>: send the places after <paramref name="UpTo"/> again.</param>
internal sealed record OrderAck(GroupId Group, ParticipantId From, Epoch Epoch, bool Matches, long UpTo, long Delivered) : OrderMessage(Group, From, Epoch);

/// <summary>Member → all: make me the sequencer of this epoch. My order ends with <paramref name="Last"/>.</summary>
internal sealed record Propose(GroupId Group, ParticipantId From, Epoch Epoch, LogPosition Last) : OrderMessage(Group, From, Epoch);

/// <summary>Answers <see cref="Propose"/> with yes or no. The epoch may be higher than the proposed one.</summary>
internal sealed record Promised(GroupId Group, ParticipantId From, Epoch Epoch, bool Granted) : OrderMessage(Group, From, Epoch);

/// <summary>The result of a broadcast.</summary>
public enum BroadcastResult
{
    /// <summary>This member has delivered the message. With uniform reliability, every correct member will deliver it.</summary>
    Delivered,

    /// <summary>Not sent: too many messages are on their way, or a member is too far behind.</summary>
    Overloaded,

    /// <summary>Not sent: the message is longer than <see cref="BroadcastSettings.MaxMessageBytes"/>.</summary>
    TooLong,

    /// <summary>The participant stopped, or was removed from the group, before it knew the result.</summary>
    Unknown,

    /// <summary>Not sent: this node is not a member of the group, or its actor system has ended.</summary>
    NotAMember,
}

/// <summary>The members of a broadcast group, as one node knows them.</summary>
/// <param name="Number">Each change adds 1. 0 before the group is founded.</param>
/// <param name="Members">The members, each with the incarnation that counts.</param>
/// <param name="IsWhole">True when each member is known to have all messages that the others had when the view began. Only then may a node join.</param>
public sealed record BroadcastView(long Number, IReadOnlyList<ParticipantId> Members, bool IsWhole);

/// <summary>A message that this member has delivered.</summary>
/// <param name="Position">Consecutive, from 1 in each incarnation of the member. If a log orders the group, the message's place in the log.</param>
/// <param name="Id">The id of the message.</param>
/// <param name="Payload">The bytes of the message.</param>
public sealed record Delivered(long Position, MessageId Id, ReadOnlyMemory<byte> Payload)
{
    /// <summary>
    /// 0 for a message. Otherwise a marker: this member lacks so many messages of <see cref="MessageId.Origin"/>, up to <see cref="MessageId.Sequence"/>. It
    /// came late, was away for too long, or all members that had the messages crashed.
    /// </summary>
    /// <remarks>
    /// With the sequence 0, it is a subscriber that lacks so many deliveries of this member, from any senders. If the subscriber's cursor
    /// is of another run, the number is unknown, and this is at least 1.
    /// </remarks>
    public long Missed { get; init; }

    /// <summary>The place to resume after, with <see cref="IBroadcastGroup.SubscribeAsync"/>.</summary>
    public BroadcastCursor Cursor => new(Run, Position);

    /// <summary>See <see cref="BroadcastCursor.Run"/>.</summary>
    internal long Run { get; init; }
}

/// <summary>Local → participant: broadcast this message. The participant calls <paramref name="Done"/> once.</summary>
internal sealed record BroadcastRequest(ReadOnlyMemory<byte> Payload, Action<BroadcastResult, MessageId> Done) : INoSerializationVerificationNeeded;

/// <summary>Local → participant: add or remove <paramref name="Node"/>. <paramref name="Done"/> gets an empty line on success, otherwise the reason.</summary>
internal sealed record ChangeMembers(NodeId Node, bool Joins, Action<string> Done) : INoSerializationVerificationNeeded;

/// <summary>Local → participant: take the next step that replaces leaving, restarted and missing members.</summary>
/// <param name="Dead">The nodes that are gone for good, also those that have left long ago.</param>
/// <param name="Done">Gets the reason why the group waits. Empty after a step, and when this node has none to take.</param>
internal sealed record MoveMembers(
    IReadOnlyList<NodeId> Leaving, IReadOnlyList<NodeId> Dead, IReadOnlyList<NodeId> Candidates, Action<string> Done)
    : INoSerializationVerificationNeeded;

/// <summary>Local → participant: a listener has read all deliveries and ended, as it does before a graceful shutdown.</summary>
internal sealed record ListenerDone : INoSerializationVerificationNeeded;

/// <summary>Local → participant: asks for the members.</summary>
internal sealed record AskMembers(Action<BroadcastView> Answer) : INoSerializationVerificationNeeded;

/// <summary>Local → participant: call <paramref name="Listener"/> with every delivery after <paramref name="After"/> (null: from now on), until it returns false.</summary>
/// <param name="Refused">Called instead when the participant does not have these deliveries. It gets the lowest and the highest possible position.</param>
internal sealed record Listen(long? After, Func<Delivered, bool> Listener, Action<long, long> Refused) : INoSerializationVerificationNeeded
{
    /// <summary>True to get a marker in place of deliveries that are not kept. Then only a restart refuses the listener.</summary>
    public bool ReportsGaps { get; init; }

    /// <summary>True when the listener has named no place, and <see cref="After"/> is from the <see cref="DeliveryCounter"/>.</summary>
    public bool IsFromCounter { get; init; }

    /// <summary>The run that counted <see cref="After"/>. See <see cref="BroadcastCursor.Run"/>.</summary>
    public long Run { get; init; }
}
