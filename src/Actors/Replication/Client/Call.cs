using System.Diagnostics;
using Actors.Membership;
using Akka.Actor;

namespace Actors.Replication.Client;

/// <summary>Local → client: submit a command or an operation. <paramref name="Complete"/> is called once, on the client's thread, so it must only pass the reply on.</summary>
internal sealed record Submit(ReadOnlyMemory<byte> Command, ReadOnlyMemory<byte> Token, TimeSpan? Timeout, Action<GroupReply> Complete, bool IsOperation = false)
    : INoSerializationVerificationNeeded
{
    /// <summary>The caller's span, if a listener records it.</summary>
    public ActivityContext Trace { get; init; }

    /// <summary>Without a quorum, a command that may be in the log waits for its timeout, and does not end as unknown.</summary>
    public bool AwaitsQuorum { get; init; }
}

/// <summary>Local → client: end the session, if there is one. A later command opens another.</summary>
internal sealed record EndSession(TimeSpan Timeout, Action Complete) : INoSerializationVerificationNeeded;

/// <summary>Local → client: ask a query.</summary>
internal sealed record Query(ReadOnlyMemory<byte> Content, ReadMode Mode, TimeSpan? Timeout, Action<GroupReply> Complete) : INoSerializationVerificationNeeded;

/// <summary>Local → client: ask all replicas for their status. Completes with the replicas that answered in time.</summary>
internal sealed record CollectStatus(TimeSpan Timeout, Action<IReadOnlyList<ReplicaStatus>> Complete) : INoSerializationVerificationNeeded
{
    /// <summary>Asks every node, even in a large cluster.</summary>
    public bool AsksAll { get; init; }
}

/// <summary>Node → client: the present nodes, with those of the group first, and the nodes that a status asks first.</summary>
internal sealed record NodesChanged(IReadOnlyList<NodeId> Nodes, IReadOnlyList<NodeId> Asked) : INoSerializationVerificationNeeded
{
    /// <summary>Why a client node cannot reach the group; usually empty. Calls wait meanwhile, and fail with this text.</summary>
    public string WhyWaits { get; init; } = "";

    /// <summary>Ends the error of a call without an answer. It names the nodes that a client node does not reach.</summary>
    public string Unreached { get; init; } = "";

    /// <summary>How many of the first nodes are those of the group. 0 when that is unknown.</summary>
    public int Holders { get; init; }
}

/// <summary>Local → client: ask <paramref name="Primary"/> to hand over. Completes with an empty text when the hand-over has begun, or with the refusal.</summary>
internal sealed record Transfer(NodeId Primary, NodeId Target, Action<string> Complete) : INoSerializationVerificationNeeded;

/// <summary>Local → client: ask <paramref name="Primary"/> to take <paramref name="Node"/> into the group, or to remove it. Completes with an empty text when the change is committed, or with the refusal.</summary>
internal sealed record ChangeMembers(NodeId Primary, NodeId Node, bool Join, Action<string> Complete) : INoSerializationVerificationNeeded;

/// <summary>Local → client: ask <paramref name="Leader"/> to change the group's mode. Completes with an empty text when the directory has activated the change, or with the refusal.</summary>
internal sealed record ChangeMode(NodeId Leader, ModeChange Change, Action<string> Complete) : INoSerializationVerificationNeeded;

/// <summary>Local → client: ask <paramref name="Node"/> to accept a loss. Completes with an empty text, or with the refusal.</summary>
internal sealed record ContinueFrom(NodeId Node, LogPosition Last, Action<string> Complete) : INoSerializationVerificationNeeded;

/// <summary>Node → client: the client's node has a replica of the group from now on, or none any more.</summary>
internal sealed record HomeChanged(NodeId Home) : INoSerializationVerificationNeeded;

/// <summary>One request on its way through a client.</summary>
internal sealed class Call(RequestKind kind, ReadOnlyMemory<byte> token, ReadOnlyMemory<byte> payload, TimeSpan deadline, Action<GroupReply> complete)
{
    private bool _lastIsOpen;           // no replica has refused the last copy
    private List<long>? _earlierOpen;   // the numbers of earlier messages whose copies no replica has refused; usually there are none

    public RequestKind Kind { get; } = kind;

    /// <summary>True for a request that is applied in a session.</summary>
    public bool IsOrdered => Kind is RequestKind.Command or RequestKind.Operation;

    public ReadOnlyMemory<byte> Token { get; } = token;

    public ReadOnlyMemory<byte> Payload { get; } = payload;

    public TimeSpan Deadline { get; } = deadline;

    /// <summary>From then on, a command no longer waits for room in the client's window of bytes.</summary>
    public TimeSpan SendBy { get; init; } = deadline;

    public Action<GroupReply> Complete { get; } = complete;

    /// <summary>When a caller has submitted this command. Null for any other request.</summary>
    public TimeSpan? SubmittedAt { get; init; }

    /// <summary>The caller's span.</summary>
    public ActivityContext Trace { get; init; }

    /// <inheritdoc cref="Submit.AwaitsQuorum"/>
    public bool AwaitsQuorum { get; init; }

    /// <summary>For a read that is repeated: why the group has not answered it yet. See <see cref="Applied.AwaitsCatchUp"/>.</summary>
    public string? WhyRepeated { get; init; }

    public LogPosition Session { get; set; }

    public long Sequence { get; set; }

    public int Bytes => Token.Length + Payload.Length + 32;

    /// <summary>The number of the message with the last copy; 0 before the first one.</summary>
    public long Number { get; private set; }

    /// <summary>The number of copies that were sent.</summary>
    public int Sends { get; private set; }

    /// <summary>The number of copies that no replica has refused. Each of them may have been ordered.</summary>
    public int Open => (_lastIsOpen ? 1 : 0) + (_earlierOpen?.Count ?? 0);

    public TimeSpan SentAt { get; private set; }

    public TimeSpan RetryAt { get; set; }

    /// <summary>The replica that a stale read asks first, because it is near; none when that replica has answered or failed.</summary>
    public NodeId Near { get; set; }

    public void Sent(long number, TimeSpan now, TimeSpan retryAt)
    {
        if (_lastIsOpen)
            (_earlierOpen ??= []).Add(Number);
        (Number, SentAt, RetryAt, _lastIsOpen) = (number, now, retryAt, true);
        Sends++;
    }

    /// <summary>Notes that a replica did not order the copy in message <paramref name="number"/>. False when that was known, or when the message had no copy.</summary>
    public bool Refused(long number)
    {
        if (number != Number)
            return _earlierOpen?.Remove(number) ?? false;
        var wasOpen = _lastIsOpen;
        _lastIsOpen = false;
        return wasOpen;
    }
}
