using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>The settings of one broadcast group, the same on every member.</summary>
public sealed record BroadcastSettings
{
    /// <summary>The upper limit of <see cref="MaxMessageBytes"/>. A message of this length fits Akka.Remote's frame of 128,000 bytes with its header.</summary>
    public const int MaxMessageBytesLimit = 64 << 10;

    /// <summary>The largest number of members in a group, except with <see cref="Dissemination.Plumtree"/>.</summary>
    public const int MaxMembers = 64;

    /// <summary>The largest number of members with <see cref="Dissemination.Plumtree"/>.</summary>
    public const int MaxPlumtreeMembers = 10_000;

    /// <summary>The group's name.</summary>
    public required GroupId Id { get; init; }

    /// <summary>The nodes that form the group, or found it if members may join later: 1 to 64, or to 10,000 with Plumtree, the same on each node.</summary>
    public required IReadOnlyList<NodeId> Members { get; init; }

    /// <summary>
    /// Nodes that may join while the group works, in addition to <see cref="Members"/>. The list may be empty. Both lists together name at most 64 nodes.
    /// Members may then also be removed, and the nodes agree on the list of members. Null, the default: the members never change. Needs at least reliable, and
    /// an order that is not total.
    /// </summary>
    public IReadOnlyList<NodeId>? MayJoin { get; init; }

    /// <summary>True to make all nodes of the cluster members, as they come and go. Leave <see cref="Members"/> as it is then.</summary>
    /// <remarks>
    /// A total order is then kept by a replicated log, whichever orderer <see cref="Spec"/> names. Other groups need at least reliable,
    /// and take in at most 64 nodes.
    /// </remarks>
    public bool AllNodes { get; init; }

    /// <summary>What the group promises. Default: reliable, FIFO, omission, direct.</summary>
    public BroadcastSpec Spec { get; init; } = new();

    /// <summary>The longest message in bytes: from 1 to 65,536. Default 65,536.</summary>
    public int MaxMessageBytes { get; init; } = MaxMessageBytesLimit;

    /// <summary>
    /// How many messages of one sender may be on their way at a time, and how far a received message may be ahead of the known ones. A power of two from 64 to
    /// 65,536. Default 4,096.
    /// </summary>
    public int Window { get; init; } = 4096;

    /// <summary>How many bytes a member keeps for members that may still lack them. Above it, the slowest member is cut off. At least 1 MiB. Default 64 MiB.</summary>
    /// <remarks>
    /// It also bounds the kept deliveries, those that one listener has not read, and own messages that are not delivered yet. For these
    /// three, the limit is at most the group's equal part of a quarter of <c>actors.memory</c>.
    /// </remarks>
    public long MaxBufferedBytes { get; init; } = 64 << 20;

    /// <summary>
    /// How often a member tells another one, drawn at random, which messages it has. A lost end of a burst is noticed after this time. At least 10 ms. Default
    /// 1 s.
    /// </summary>
    public TimeSpan DigestInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long the others keep messages for a silent member. After that it is cut off, and continues later from the messages that are left. At least
    /// <see cref="DigestInterval"/>. Default 30 s.
    /// </summary>
    public TimeSpan StabilityTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long messages wait to travel together: at most 10 s. Default 0. In total order, messages to the sequencer do not wait.</summary>
    public TimeSpan BatchDelay { get; init; }

    /// <summary>Total order: how often the sequencer sends a heartbeat. At least 1 ms. Default 50 ms.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Total order: how long the sequencer may be silent before the members choose another one. At least three heartbeats. Default 500 ms.</summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The shortest time before a member asks or sends again, however short the measured round trips are. At least 1 ms. Default 50 ms.</summary>
    public TimeSpan MinRetransmit { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>How many delivered messages a member keeps for listeners that resume. At least 1. Default 10,000.</summary>
    /// <remarks><see cref="MaxBufferedBytes"/> bounds their bytes.</remarks>
    public int DeliveredKept { get; init; } = 10_000;

    /// <summary>
    /// Creates the application's state for each incarnation of this member. A member that joins late or was cut off then takes the state of another member. Set
    /// it on all members or on none. Null: such a member continues without the forgotten messages, and its listeners are told how many are missing. Needs an
    /// order, at least reliable, and a group that no log orders.
    /// </summary>
    public Func<IBroadcastState>? State { get; init; }

    /// <summary>This node's private key and the public keys of all members. <see cref="FaultModel.Byzantine"/> needs them, and other fault models refuse them.</summary>
    public IMemberKeys? Keys { get; init; }

    /// <summary>True for a topic. If a log orders it, each message is stored with its time.</summary>
    internal bool HasRetention { get; init; }

    /// <summary>With agreed views: any node of the cluster may join, whichever nodes <see cref="MayJoin"/> names.</summary>
    internal bool IsOpen { get; init; }

    /// <summary>True when <paramref name="node"/> is a member or may become one.</summary>
    internal bool Includes(NodeId node) => IsOpenToAll || Members.Contains(node) || MayJoin?.Contains(node) is true;

    internal bool HasFixedMembers => MayJoin is null && !AllNodes;

    private bool IsOpenToAll => AllNodes || (IsOpen && MayJoin is not null);

    /// <summary>Checks every value and combination. The result also has the settings that follow from <see cref="AllNodes"/>.</summary>
    /// <exception cref="ArgumentException">A value is out of range. The message names the setting as in HOCON, and the allowed range.</exception>
    public BroadcastSettings Validated() => (AllNodes ? ForAllNodes() : this).Checked();

    private BroadcastSettings ForAllNodes()
    {
        Require(!Spec.IsByzantine, "all-nodes", "is refused with faults = byzantine, where each member has a key: name the members");
        Require(!Spec.IsPlumtree, "all-nodes", "is refused with plumtree, because its views are partial: name the members");
        Require(Spec.Reliability is not Reliability.BestEffort, "all-nodes", "needs at least reliability = reliable");
        Require(MayJoin is null or [], "all-nodes", "lets each node join: leave out MayJoin");
        IReadOnlyList<NodeId> first = [.. Members.Take(MaxMembers)];
        if (!Spec.IsTotal)
            return this with { Members = first, MayJoin = [], IsOpen = true };
        var byLog = new BroadcastSpec(Reliability.UniformReliable, Spec.Ordering, Spec.Faults, orderedBy: Orderer.Log);
        return this with { Members = first, MayJoin = null, Spec = byLog };
    }

    private BroadcastSettings Checked()
    {
        var most = Spec.IsPlumtree ? MaxPlumtreeMembers : MaxMembers;
        Require(Members.Count > 0 && Members.Count <= most, "members", $"must name 1 to {most} nodes, names {Members.Count}{(Members.Count > most && !Spec.IsPlumtree ? ": more need dissemination = plumtree" : "")}");
        Require(Members.Distinct().Count() == Members.Count, "members", "names a node twice");
        try
        {
            if (!AllNodes)      // a cluster has two nodes on its way to three
                Spec.RequireMembers(Members.Count);
        }
        catch (ArgumentException e)
        {
            Require(false, "members:", e.Message);
        }

        if (Spec.IsByzantine)
        {
            Require(MayJoin is null, "views", "= agreed is refused with faults = byzantine: the group that stores the views trusts its members");
            Require(State is null, "state", "is refused with faults = byzantine: a member could take the state of a liar");
            Require(Keys is not null, "keys", "is missing: faults = byzantine needs a key for each member, such as 'actors certs keys DIR' makes");
        }

        if (Spec.IsPlumtree)
        {
            Require(MayJoin is null, "views", "= agreed is refused with plumtree, because its views are partial: name all nodes in members, and start each one when it is needed");
            Require(State is null, "state", "is not available with plumtree");
        }

        Require(Keys is null || Spec.IsByzantine, "keys", "would protect nothing: only faults = byzantine uses them");
        if (MayJoin is not null)
        {
            Require(IsOpen || Members.Concat(MayJoin).Distinct().Count() == Members.Count + MayJoin.Count, "views",
                "name a node twice: a node that may join must not be in 'members' too");
            Require(IsOpen || Members.Count + MayJoin.Count <= MaxMembers, "views",
                $"may have at most {MaxMembers} nodes, members included, and have {Members.Count + MayJoin.Count}");
            Require(Spec.Reliability is not Reliability.BestEffort, "views", "= agreed needs at least reliable: with best effort, a member drops the messages of a node that it does not know yet");
            Require(!Spec.IsTotal, "views", "= agreed is not available with a total order yet: set all-nodes = on");
        }

        Require(MaxMessageBytes is > 0 and <= MaxMessageBytesLimit, "max-message-bytes", $"must be from 1 to {MaxMessageBytesLimit}, is {MaxMessageBytes}");
        Require(Window is >= 64 and <= 65_536 && System.Numerics.BitOperations.IsPow2(Window), "window", $"must be a power of two from 64 to 65536, is {Window}");
        Require(MaxBufferedBytes >= 1 << 20, "max-buffered-bytes", $"must be at least {1 << 20}, is {MaxBufferedBytes}");
        Require(DigestInterval >= TimeSpan.FromMilliseconds(10), "digest-interval", "must be at least 10 ms");
        Require(StabilityTimeout >= DigestInterval, "stability-timeout", $"must be at least digest-interval ({DigestInterval.TotalMilliseconds} ms), is {StabilityTimeout.TotalMilliseconds} ms");
        Require(BatchDelay >= TimeSpan.Zero && BatchDelay <= TimeSpan.FromSeconds(10), "batch-delay", "must be from 0 ms to 10 s");
        Require(HeartbeatInterval >= TimeSpan.FromMilliseconds(1), "heartbeat-interval", "must be at least 1 ms");
        Require(ElectionTimeout >= 3 * HeartbeatInterval, "election-timeout", $"must be at least three times heartbeat-interval ({HeartbeatInterval.TotalMilliseconds} ms), is {ElectionTimeout.TotalMilliseconds} ms");
        Require(MinRetransmit >= TimeSpan.FromMilliseconds(1), "min-retransmit", "must be at least 1 ms");
        Require(DeliveredKept > 0, "delivered-kept", "must be above 0");
        if (State is not null)
        {
            Require(Spec.Ordering is not Ordering.None, "state", "needs an ordering, at least fifo: without one, a member cannot say which messages its state includes");
            Require(Spec.Reliability is not Reliability.BestEffort, "state", "needs at least reliable: with best effort, members may have delivered different messages");
            Require(Spec.OrderedBy is not Orderer.Log, "state", "is not available for a group that a log orders: use a replicated group (AddGroup), which has a state machine and sends its state");
        }

        return this;
    }

    private void Require(bool condition, string setting, string rule)
    {
        if (condition)
            return;
        BroadcastMetrics.Refused(Id, "a setting");
        throw new ArgumentException($"broadcast group '{Id}': {setting} {rule}");
    }
}
