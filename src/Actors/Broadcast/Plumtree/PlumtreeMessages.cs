using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>A message of <see cref="HyParView"/>.</summary>
internal abstract record OverlayMessage(GroupId Group, ParticipantId From) : BroadcastMessage(Group, From);

/// <summary>The sender has no neighbor. The receiver takes it, and announces it to the overlay.</summary>
internal sealed record JoinOverlay(GroupId Group, ParticipantId From) : OverlayMessage(Group, From);

/// <summary>Announces a new member on a random walk with <paramref name="Steps"/> more steps. The last member of the walk becomes its neighbor.</summary>
internal sealed record ForwardJoin(GroupId Group, ParticipantId From, NodeId Node, byte Steps) : OverlayMessage(Group, From);

/// <summary>Asks to become a neighbor, or agrees.</summary>
/// <param name="Urgent">True when a receiver without room must drop another neighbor.</param>
internal sealed record Neighbor(GroupId Group, ParticipantId From, bool Asks, bool Urgent) : OverlayMessage(Group, From);

/// <summary>The receiver is not a neighbor of the sender.</summary>
internal sealed record Disconnect(GroupId Group, ParticipantId From) : OverlayMessage(Group, From);

/// <summary>Carries members that <paramref name="Origin"/> knows on a random walk. The last member of the walk answers with members that it knows.</summary>
internal sealed record Shuffle(GroupId Group, ParticipantId From, NodeId Origin, byte Steps, IReadOnlyList<NodeId> Nodes) : OverlayMessage(Group, From);

/// <summary>Answers <see cref="Shuffle"/>.</summary>
internal sealed record ShuffleReply(GroupId Group, ParticipantId From, IReadOnlyList<NodeId> Nodes) : OverlayMessage(Group, From);

/// <summary>Consecutive messages of one origin, from <paramref name="First"/> on.</summary>
/// <param name="Depth">The sender's depth in the tree of the origin.</param>
/// <param name="Skips">True when the sender has forgotten the earlier messages that the receiver asked for.</param>
/// <param name="More">True when the sender has more messages, which the receiver must ask for.</param>
internal sealed record Gossip(GroupId Group, ParticipantId From, MessageId First, byte Depth, bool Skips, bool More, IReadOnlyList<ReadOnlyMemory<byte>> Payloads) : BroadcastMessage(Group, From);

/// <summary>A member has the messages of one origin up to <paramref name="Last"/>, and is so deep in the tree of that origin.</summary>
internal readonly record struct Announcement(MessageId Last, byte Depth);

/// <summary>Announces messages without their bodies. An empty list is a heartbeat.</summary>
/// <param name="Asks">True when the receiver must answer how far it is with these origins.</param>
internal sealed record IHave(GroupId Group, ParticipantId From, bool Asks, IReadOnlyList<Announcement> Announcements) : BroadcastMessage(Group, From);

/// <summary>Makes the receiver the sender's parent in the tree of <paramref name="Origin"/>, and asks for the messages after a number.</summary>
internal sealed record Graft(GroupId Group, ParticipantId From, ParticipantId Origin, long After) : BroadcastMessage(Group, From);

/// <summary>The sender has another parent in the tree of <paramref name="Origin"/>, and wants only <see cref="IHave"/> from the receiver.</summary>
internal sealed record Prune(GroupId Group, ParticipantId From, ParticipantId Origin) : BroadcastMessage(Group, From);
