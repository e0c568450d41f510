using System.Runtime.CompilerServices;
using Actors.Membership;
using Actors.Replication.StateTransfer;

namespace Actors.Replication;

/// <summary>A message of the replication protocols between nodes. Every message names its group.</summary>
internal abstract record ReplicationMessage(GroupId Group)
{
    /// <summary>The first epoch of the sender's mode; zero while the group has its configured mode.</summary>
    internal Epoch ModeSince { get; init; }

    /// <summary>True for the messages that carry <see cref="ModeSince"/>. The messages of a state transfer name an offer instead.</summary>
    internal bool NamesItsMode => this is (ReplicaMessage and not (FetchState or StateChunk)) or Probe or Probed or Join;
}

/// <summary>A message between replicas, which carries the sender's epoch. A receiver with a higher epoch answers with <see cref="Stale"/>. A receiver with a lower one first adopts the epoch durably.</summary>
internal abstract record ReplicaMessage(GroupId Group, Epoch Epoch, MemberId From) : ReplicationMessage(Group)
{
    /// <summary>
    /// The accepted losses that the sender knows, in a group that decides on its views itself. They show whether two replicas belong to the same group. Null from a version that does not
    /// send them.
    /// </summary>
    public IReadOnlyList<Loss>? Losses { get; init; } = [];
}

/// <summary>Primary → backup or learner: entries and the commit index. The message is also a heartbeat, and its answer confirms the epoch.</summary>
/// <param name="To">The member id that the message is meant for. Another incarnation of the node ignores it.</param>
/// <param name="Number">Grows with every message of this primary. An acknowledgement with this number proves that the epoch was still valid after the message was sent.</param>
/// <param name="Previous">The position before the first entry.</param>
/// <param name="PreviousHash">The hash of the entry there.</param>
/// <param name="Commit">The primary's commit index.</param>
/// <param name="Promise">The time from the receipt of the message for which the answer promises not to vote; zero asks for no promise.</param>
/// <param name="Entries">Consecutive entries, or none. They have at most <see cref="GroupSettings.MaxBatchBytes"/>, unless a single entry is larger.</param>
internal sealed record Append(
    GroupId Group,
    Epoch Epoch,
    MemberId From,
    MemberId To,
    long Number,
    LogPosition Previous,
    UInt128 PreviousHash,
    long Commit,
    TimeSpan Promise,
    IReadOnlyList<LogEntry> Entries) : ReplicaMessage(Group, Epoch, From)
{
    /// <summary>The primary's spans of traced entries in the message, by index.</summary>
    public IReadOnlyList<Traced> Traces { get; init; } = [];

    /// <summary>When it is not 0, the primary is about to go idle, and this is the run of its node under which the backup may do so too (see <see cref="NodeBeat"/>).</summary>
    public long IdleRun { get; init; }

    /// <summary>In a chain: the client that waits for each entry, as far as it is known. Empty when no client waits.</summary>
    public IReadOnlyList<Caller> Callers { get; init; } = [];

    /// <summary>In a chain: the end of the sender's log when it entered the view. Entries that earlier views have committed are not after it.</summary>
    public long Floor { get; init; }

    /// <summary>The last entry that the primary has applied. In a lossy group it has answered everything up to there, even if no other replica has it.</summary>
    public long Applied { get; init; }

    /// <summary>In place of entries: a part of the entry after <see cref="Previous"/>. Callers and traces belong to that entry.</summary>
    internal EntryPart? Part { get; init; }

    /// <summary>Every node of the group has the entries up to here, so a quiet replica may trim them.</summary>
    internal long HeldByAll { get; init; }

    /// <summary>No write after <see cref="Applied"/> was acknowledged before the confirmed time.</summary>
    /// <remarks>To a member of a chain it says less: all members before the receiver were still in the epoch then.</remarks>
    internal FreshnessStamps Stamps { get; init; }
}

/// <summary>The client that waits for the reply to an entry. It is sent beside the entry, and is never part of the log.</summary>
/// <param name="ReplyTo">The return address of the client.</param>
/// <param name="Sequence">The number of its request.</param>
internal readonly record struct Caller(string ReplyTo, long Sequence)
{
    public bool IsNone => string.IsNullOrEmpty(ReplyTo);
}

/// <summary>Backup → primary: all entries up to <paramref name="Durable"/> are durable here and equal to the primary's.</summary>
internal sealed record Appended(GroupId Group, Epoch Epoch, MemberId From, long Number, long Durable) : ReplicaMessage(Group, Epoch, From)
{
    /// <summary>The highest index that the sender knows to be committed. In a chain, the other members learn of commits in this way, from the tail to the head.</summary>
    public long Commit { get; init; }

    /// <summary>The highest levels that are known to the sender and to every replica that takes entries through it.</summary>
    public KnownLevels LevelKnown { get; init; } = KnownLevels.First;

    /// <summary>In a chain, how long the sender and all later members wait for the lease of a removed link.</summary>
    internal TimeSpan Promise { get; init; }

    /// <summary>For the receiver's <see cref="DivergenceDetector"/>.</summary>
    internal AppliedHash Applied { get; init; }

    /// <summary>The sender's own disk.</summary>
    internal Storage.DiskReport? Disk { get; init; }

    /// <summary>Sent only together with <see cref="Disk"/>.</summary>
    internal SpaceReport Space { get; init; }

    /// <summary>The sender was still in the epoch at the confirmed time. Sent only together with <see cref="Disk"/>.</summary>
    /// <remarks>In a chain so were all later members, and no write after <see cref="Commit"/> was acknowledged before.</remarks>
    internal FreshnessStamps Stamps { get; init; }
}

/// <summary>Backup → primary: the entry at <see cref="Append.Previous"/> is missing here or is a different one. The logs may agree at or before <paramref name="Last"/>.</summary>
internal sealed record Mismatch(GroupId Group, Epoch Epoch, MemberId From, long Number, LogPosition Last)
    : ReplicaMessage(Group, Epoch, From)
{
    internal SpaceReport Space { get; init; }
}

/// <summary>Candidate → members: vote for me in <paramref name="Epoch"/>. With <paramref name="Pre"/> it only asks whether the member would vote, which changes nothing.</summary>
/// <param name="HandOver">True when the primary of the previous epoch has asked for the election. Promises to that primary and to earlier ones no longer count.</param>
/// <param name="Last">The candidate's last entry. A voter whose log is ahead refuses.</param>
internal sealed record RequestVote(GroupId Group, Epoch Epoch, MemberId From, bool Pre, bool HandOver, LogPosition Last) : ReplicaMessage(Group, Epoch, From);

/// <summary>The answer to <see cref="RequestVote"/>. <paramref name="Epoch"/> is the requested one when the vote is granted, and otherwise the voter's own.</summary>
internal sealed record Vote(GroupId Group, Epoch Epoch, MemberId From, bool Pre, bool Granted) : ReplicaMessage(Group, Epoch, From)
{
    /// <summary>In a lossy group: the last entry that the voter knows to have been answered. The voter need not hold it.</summary>
    public LogPosition HeardOf { get; init; }
}

/// <summary>Answers a message of a lower epoch: a later epoch exists.</summary>
internal sealed record Stale(GroupId Group, Epoch Epoch, MemberId From) : ReplicaMessage(Group, Epoch, From);

/// <summary>Backup → idle primary: the group is awake, so send heartbeats again. Leader → a node that belongs to the group and is not in its view: there is a group to join.</summary>
internal sealed record Awake(GroupId Group, Epoch Epoch, MemberId From) : ReplicaMessage(Group, Epoch, From);

/// <summary>Tells a sender that a committed view is without its member id or its node. The id never comes back, but the node may join under a new one, if it belongs to the group.</summary>
/// <param name="Removed">The member id that is out; none when the node does not belong to the group.</param>
/// <param name="View">The position of a committed view without it.</param>
internal sealed record NotMember(GroupId Group, Epoch Epoch, MemberId From, MemberId Removed, LogPosition View) : ReplicaMessage(Group, Epoch, From);

/// <summary>Primary → the member that should take over: your log is complete, so ask for votes now.</summary>
internal sealed record TakeOver(GroupId Group, Epoch Epoch, MemberId From, MemberId To) : ReplicaMessage(Group, Epoch, From);

/// <summary>Member of a chain → its successor: linearizable reads on their way to the tail. They are not logged. Each member passes them on if it is still in the epoch.</summary>
/// <param name="Batch">The number of the batch, which the head counts.</param>
/// <param name="Floor"><see cref="Append.Floor"/> of the head. The tail answers when it has committed everything up to it.</param>
internal sealed record PassReads(GroupId Group, Epoch Epoch, MemberId From, MemberId To, long Batch, long Floor, IReadOnlyList<CallerRead> Items) : ReplicaMessage(Group, Epoch, From);

/// <summary>One read in <see cref="PassReads"/>: the client that waits for it, the client's number for it, and the query.</summary>
internal readonly record struct CallerRead(string ReplyTo, long Sequence, ReadOnlyMemory<byte> Query)
{
    public TimeSpan Timeout { get; init; } = ClientSettings.DefaultTimeout;

    public Request ToRequest() => new(RequestKind.BarrierRead, Sequence, Request.TokenOfRead(Timeout), Query);
}

/// <summary>Tail → head: the batch is answered, and the next one may come.</summary>
internal sealed record ReadsPassed(GroupId Group, Epoch Epoch, MemberId From, long Batch) : ReplicaMessage(Group, Epoch, From);

/// <summary>Link → tail: which entries are committed? The link has reads that an entry in flight may change.</summary>
internal sealed record AskVersion(GroupId Group, Epoch Epoch, MemberId From, long Number) : ReplicaMessage(Group, Epoch, From);

/// <summary>Tail → link: answers <see cref="AskVersion"/>.</summary>
internal sealed record CommittedVersion(GroupId Group, Epoch Epoch, MemberId From, long Number, long Commit) : ReplicaMessage(Group, Epoch, From);

/// <summary>
/// Tail → a middle member, <paramref name="To"/>: offer your state to the learner behind me, if it is at <paramref name="AtLeast"/> or later. Every heartbeat repeats this until the learner
/// has the state.
/// </summary>
internal sealed record LendState(GroupId Group, Epoch Epoch, MemberId From, MemberId To, MemberId Learner, long AtLeast) : ReplicaMessage(Group, Epoch, From);

/// <summary>A replica → the members of a view: the record of the group, as the authority has sent it. The receiver could also have asked the authority itself.</summary>
internal sealed record ViewChanged(GroupId Group, Epoch Epoch, MemberId From, GroupRecord Record) : ReplicaMessage(Group, Epoch, From);

/// <summary>Primary → member or learner: the entries that you need are cut here, so fetch the state at <paramref name="Position"/>.</summary>
/// <param name="To">The member id that the offer is meant for.</param>
/// <param name="Position">The last entry that the state contains.</param>
/// <param name="Genesis">The frame of the group's first entry. A replica without the beginning of the log does not have it.</param>
internal sealed record StateOffer(GroupId Group, Epoch Epoch, MemberId From, MemberId To, LogPosition Position, ReadOnlyMemory<byte> Genesis)
    : ReplicaMessage(Group, Epoch, From)
{
    /// <summary>The group's level. Above the first level the message has another letter, so that a program that knows no levels refuses it.</summary>
    public int Level { get; init; } = GroupLevel.First;
}

/// <summary>Receiver → primary: send the next chunks of the offered state. The message names their place, so a repetition does no harm.</summary>
/// <param name="Position">The position of the offered state.</param>
/// <param name="At">The place where the chunks should begin.</param>
/// <param name="Held">A range that the receiver has from an earlier transfer. If the offered state has the same range, the answer is a chunk without pieces.</param>
internal sealed record FetchState(GroupId Group, Epoch Epoch, MemberId From, LogPosition Position, StateCursor At, HeldRange? Held)
    : ReplicaMessage(Group, Epoch, From)
{
    /// <summary>True when the receiver reads <see cref="StateChunk.Compressed"/>.</summary>
    internal bool ReadsCompressed { get; init; }

    /// <summary>The most chunks that the receiver wants.</summary>
    internal byte Chunks { get; init; }
}

/// <summary>Primary → receiver: the state from <paramref name="At"/> to <paramref name="Next"/>. There are no other pairs in between.</summary>
/// <param name="Left">The number of chunks of the same fetch that follow.</param>
/// <param name="Next">The place where the next chunk begins; null at the end of the state.</param>
/// <param name="SameAs">The hash of the range that the receiver already holds, when the state has the same range. There are no pieces then.</param>
/// <param name="Pieces">The pieces have at most <see cref="GroupSettings.TransferChunkBytes"/>, unless a single key is longer.</param>
/// <param name="Checksum">See <see cref="StateRange.Checksum"/>.</param>
internal sealed record StateChunk(
    GroupId Group, Epoch Epoch, MemberId From, MemberId To, LogPosition Position, int Left, StateCursor At, StateCursor? Next, UInt128? SameAs,
    IReadOnlyList<StatePiece> Pieces, UInt128 Checksum) : ReplicaMessage(Group, Epoch, From)
{
    /// <summary>Travels in place of the pieces, unless it is null.</summary>
    internal CompressedPieces? Compressed { get; init; }
}

/// <summary>A replica without a membership → all nodes: are you empty, or is there a group?</summary>
/// <param name="Cluster">The cluster of the asking node. Nodes of another cluster ignore the message.</param>
/// <param name="Node">The asking node.</param>
/// <param name="Incarnation">The incarnation of its data folder.</param>
/// <param name="Round">The number of the question, which the answer repeats. The asking replica ignores answers to earlier rounds.</param>
internal sealed record Probe(GroupId Group, string Cluster, NodeId Node, Incarnation Incarnation, long Round) : ReplicationMessage(Group);

/// <summary>The answer to <see cref="Probe"/>: the group's first entry, or nothing when this replica is empty too.</summary>
/// <param name="Round">The round of the question.</param>
/// <param name="Genesis">The frame of the entry at index 1; empty when this replica is empty.</param>
internal sealed record Probed(GroupId Group, string Cluster, NodeId Node, Incarnation Incarnation, long Round, ReadOnlyMemory<byte> Genesis) : ReplicationMessage(Group)
{
    /// <summary>In a lossy group: the highest epoch that the node has promised in any run, and the last index that its log had reached.</summary>
    public LogPosition Past { get; init; }
}

/// <summary>A node without a membership → all nodes: take me into the group. Only the primary acts on it.</summary>
internal sealed record Join(GroupId Group, string Cluster, NodeId Node, Incarnation Incarnation) : ReplicationMessage(Group);

/// <summary>The kind of a client's request.</summary>
internal enum RequestKind : byte
{
    /// <summary>Apply a command within a session.</summary>
    Command = 1,

    /// <summary>Open a session; the reply's <see cref="Reply.Session"/> is its id.</summary>
    Register = 2,

    /// <summary>A linearizable query.</summary>
    BarrierRead = 3,

    /// <summary>A query of the replica's present state.</summary>
    StaleRead = 4,

    /// <summary>A linearizable query, confirmed as the group's settings say. The reply has the kind <see cref="BarrierRead"/> when there was no valid lease.</summary>
    Read = 5,

    /// <summary>Apply an operation within a session; see <see cref="Operations.Operation"/>.</summary>
    Operation = 6,
}

/// <summary>One request of a client. <paramref name="Sequence"/> is the number of a command in its session. For the other kinds it only connects the reply with the request.</summary>
internal readonly record struct Request(RequestKind Kind, long Sequence, ReadOnlyMemory<byte> Token, ReadOnlyMemory<byte> Payload)
{
    /// <summary>How long the client of a read waits. It travels in place of the token.</summary>
    internal TimeSpan ReadTimeout =>
        Token.Length == sizeof(int) ? TimeSpan.FromMilliseconds(BitConverter.ToInt32(Token.Span)) : ClientSettings.DefaultTimeout;

    public static byte[] TokenOfRead(TimeSpan timeout) => BitConverter.GetBytes((int)Math.Min(timeout.TotalMilliseconds, int.MaxValue));
}

/// <summary>Client → replica: requests, in order.</summary>
/// <param name="ReplyTo">The client's return address (see <see cref="IPeers.AddressOf"/>).</param>
/// <param name="Number">Grows with every message of this client to this replica. A copy, or a message that arrives after a later one, is dropped.</param>
/// <param name="Session">The client's session; zero while it has none.</param>
/// <param name="Lowest">The lowest command number that the client still waits for.</param>
internal sealed record Requests(GroupId Group, string ReplyTo, long Number, LogPosition Session, long Lowest, IReadOnlyList<Request> Items) : ReplicationMessage(Group)
{
    /// <summary>The run of the receiver that may order the commands (see <see cref="ReplicationEnvironment.Run"/>). With 0 no run may, because the client does not know the receiver's run.</summary>
    public long Run { get; init; }

    /// <summary>The client's spans of traced commands in the message, by their place.</summary>
    public IReadOnlyList<Traced> Traces { get; init; } = [];
}

/// <summary>The reply to one request.</summary>
/// <param name="Session">The session of the request. For Register it is the new session.</param>
internal readonly record struct Reply(RequestKind Kind, long Sequence, LogPosition Session, long AgeMs, Applied Result)
{
    /// <summary>The request of a read that is to be parked. Such a reply never leaves its replica.</summary>
    internal StrongBox<Request>? Unread { get; init; }
}

/// <summary>Replica → client: replies. Each names the kind and number of its request.</summary>
/// <param name="Number">The number of the message whose requests are answered at once. A refusal applies only to the copies in that message. 0 for replies to requests that were ordered or had to wait.</param>
internal sealed record Replies(GroupId Group, NodeId From, long Number, IReadOnlyList<Reply> Items) : ReplicationMessage(Group)
{
    /// <summary>The run of the sender, which later commands to it must name.</summary>
    public long Run { get; init; }

    /// <summary>True when the sender answers <see cref="RequestKind.Read"/> at once, so that clients should send such reads to it. It need not be the replica that takes commands.</summary>
    public bool ReadsHere { get; init; }

    /// <summary>With <see cref="ReadGuard.Any"/>: the links that answer reads, with the tail last. Otherwise empty.</summary>
    public IReadOnlyList<NodeId> Readers { get; init; } = [];

    /// <summary>See <see cref="GroupReply.IsLossy"/>.</summary>
    public bool IsLossy { get; init; }

    /// <summary>See <see cref="GroupReply.SyncsSlowly"/>.</summary>
    internal bool SyncsSlowly { get; init; }
}

/// <summary>Replica → client: this replica is not the primary. Send the requests of yours that it has not answered elsewhere.</summary>
/// <param name="Primary">The primary, if the sender knows it; none otherwise.</param>
/// <param name="Number">The message that is answered. No copy of its requests was ordered by the sender. 0 when the sender cannot be sure of that.</param>
/// <param name="NoQuorum">True when the sender has tried to reach a quorum and failed. No replica on its side of a partition can serve.</param>
internal sealed record Redirect(GroupId Group, NodeId From, NodeId Primary, long Number, bool NoQuorum) : ReplicationMessage(Group)
{
    /// <summary>The run of the sender. When <see cref="Primary"/> is the sender itself, it takes commands that name this run.</summary>
    public long Run { get; init; }
}

/// <summary>Client → replica: report your status.</summary>
internal sealed record StatusRequest(GroupId Group, string ReplyTo, long Number) : ReplicationMessage(Group);

/// <summary>The answer to <see cref="StatusRequest"/>.</summary>
internal sealed record StatusReply(GroupId Group, long Number, ReplicaStatus Status) : ReplicationMessage(Group);

/// <summary>A place among the published changes: after all changes up to index <paramref name="After"/>, and the first <paramref name="Taken"/> that were asked for of the next.</summary>
internal readonly record struct EventCursor(long After, int Taken)
{
    /// <summary>After all changes that the asked replica has.</summary>
    public static readonly EventCursor Present = new(-1, 0);
}

/// <summary>Watch on another node → replica: send the changes after <paramref name="Seen"/> to keys with this prefix, each as soon as it is there.</summary>
/// <param name="Number">Grows with every question of the watch. The answers repeat it.</param>
internal sealed record AskChanges(GroupId Group, string ReplyTo, long Number, ReadOnlyMemory<byte> Prefix, EventCursor Seen) : ReplicationMessage(Group);

/// <summary>An answer to <see cref="AskChanges"/>. Others follow.</summary>
/// <param name="CompleteAfter">The lowest index after which the replica has every change.</param>
/// <param name="Seen">The place where the next answer begins, or from which the next question should ask.</param>
/// <param name="Items">The next changes, or none when there were none for a while.</param>
internal sealed record Changes(GroupId Group, long Number, long CompleteAfter, EventCursor Seen, IReadOnlyList<GroupEvent> Items) : ReplicationMessage(Group)
{
    /// <summary>The place where this answer begins. When the watch has seen less, an answer was lost.</summary>
    public EventCursor From { get; init; }

    /// <summary>True when no other answer to the question follows.</summary>
    public bool IsLast { get; init; }

    /// <summary>True when the asked node has no replica that knows the changes.</summary>
    public bool IsElsewhere { get; init; }

    /// <summary>The answer of a node without such a replica.</summary>
    public static Changes Elsewhere(AskChanges question) => new(question.Group, question.Number, 0, question.Seen, []) { IsElsewhere = true };
}

/// <summary>Client → replica: hand over to <paramref name="Target"/>. When that is none, hand over to the member with the most complete log.</summary>
internal sealed record HandOverRequest(GroupId Group, string ReplyTo, long Number, NodeId Target) : ReplicationMessage(Group)
{
    /// <summary>A member whose node stops, and that asks for a view without it; otherwise none.</summary>
    /// <remarks>The target is then the primary itself. So a program that does not know this field changes nothing, and answers.</remarks>
    public MemberId Leaving { get; init; }
}

/// <summary>Client → primary or a member of a chain: take <paramref name="Node"/> into the group (<paramref name="Join"/>), or remove it.</summary>
internal sealed record MembersRequest(GroupId Group, string ReplyTo, long Number, NodeId Node, bool Join) : ReplicationMessage(Group);

/// <summary>Client → primary or head: change the group's mode.</summary>
internal sealed record ModeRequest(GroupId Group, string ReplyTo, long Number, ModeChange Change) : ReplicationMessage(Group);

/// <summary>Operator → node: let the group continue from your replica alone, if its log still ends at <paramref name="Last"/>.</summary>
internal sealed record LossRequest(GroupId Group, string ReplyTo, long Number, LogPosition Last) : ReplicationMessage(Group);

/// <summary>Replica → replica: the directory has activated this change.</summary>
internal sealed record ModeChanged(GroupId Group, ModeRecord Change) : ReplicationMessage(Group);

/// <summary>The answer to <see cref="HandOverRequest"/>, <see cref="ModeRequest"/> and <see cref="MembersRequest"/>. <paramref name="Refusal"/> is empty when the hand-over has begun or the change is committed.</summary>
internal sealed record OperatorReply(GroupId Group, long Number, string Refusal) : ReplicationMessage(Group);

/// <summary>Leader → member, from <see cref="GroupLevel.Backlogs"/> on: asks for the wall clock. It wakes no idle group.</summary>
internal sealed record AskClock(GroupId Group, NodeId From, long Run, Backlog.ClockReading Asked) : ReplicationMessage(Group);

/// <summary>The answer to <see cref="AskClock"/>, with the member's wall clock in ticks.</summary>
internal sealed record ClockReport(GroupId Group, NodeId From, long Run, Backlog.ClockReading Asked, long Wall) : ReplicationMessage(Group);
