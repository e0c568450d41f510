using Actors.Membership;
using Actors.Replication;

namespace Actors.Tests.ReplicationTests;

/// <summary>A primary without trouble, until a test sets some.</summary>
internal sealed class ScriptedProtocol : ICommitState, IFollowerProgress, IClientRouting, IMemberReports, IOrderingState, IProtocolStatus
{
    public long CommitIndex { get; set; }

    public long KeptFrom { get; set; } = long.MaxValue;

    public long HeldByAllNodes { get; set; }

    public bool MayOrder { get; set; } = true;

    public string WhyNotOrdered { get; set; } = "";

    public bool HasLatest { get; set; } = true;

    public IReadOnlyList<Loss> LossesInLog => [];

    public long HeldByFollowers => long.MaxValue;

    public long HeldByLiveFollowers => long.MaxValue;

    public NodeId Leader => new("n1");

    public NodeId KnownLeader => Leader;

    public bool IsCutOff => false;

    public TimeSpan Age => TimeSpan.Zero;

    public bool ReadsHere => false;

    public IReadOnlyList<NodeId> Readers => [];

    public ReplicaRole Role => ReplicaRole.Primary;

    public bool IsLeader => true;

    public View View => Entries.View("n1", "n2");

    public ReadOnlySpan<Progress> Followers => [];

    public Progress? NextLink => null;

    public bool KnowsReplies => true;

    public bool HasPendingTerms => false;

    public bool LacksTerms => false;

    public long NextTimestamp => 0;

    public ProtocolDetails Details => new(null, false, ReplicaCondition.None, [], [], Execution.Everywhere, 1, null);

    public bool CanAcknowledge(Progress follower) => true;

    public TimeSpan ForDisks(TimeSpan timeout) => timeout;
}
