using System.Globalization;

namespace Actors.Broadcast;

/// <summary>Which members deliver a message.</summary>
public enum Reliability
{
    /// <summary>If the sender does not crash, every correct member delivers the message. If it crashes, some members may deliver it and others not.</summary>
    BestEffort,

    /// <summary>A message that one correct member delivers is delivered by every correct member, even if the sender crashes.</summary>
    Reliable,

    /// <summary>A message that any member delivers is delivered by every correct member, even if the first one crashes right after its delivery.</summary>
    UniformReliable,

    /// <summary>Every member delivers with a high probability. Not available yet.</summary>
    Probabilistic,

    /// <summary>If a sender lies, no two correct members deliver different messages from it. Not available yet.</summary>
    ByzantineConsistent,

    /// <summary>As <see cref="ByzantineConsistent"/>, and either all correct members deliver or none. This is what <see cref="Reliable"/> means under <see cref="FaultModel.Byzantine"/>.</summary>
    ByzantineReliable,
}

/// <summary>The order in which members deliver. Total may be combined with Fifo and Causal.</summary>
[Flags]
public enum Ordering
{
    /// <summary>In any order.</summary>
    None = 0,

    /// <summary>Members deliver the messages of one sender in the order in which it sent them.</summary>
    Fifo = 1,

    /// <summary>Members deliver a message only after all messages that its sender had sent or delivered before it.</summary>
    Causal = 2,

    /// <summary>All members deliver all messages in the same order.</summary>
    Total = 4,
}

/// <summary>The faults that a group survives.</summary>
public enum FaultModel
{
    /// <summary>A member that crashes does not come back. Every crash is noticed, and no running member is suspected. Links lose nothing.</summary>
    CrashStop,

    /// <summary>
    /// As <see cref="Omission"/>, and crashed members come back with what they have on disk, even after all have crashed at once. Only for a total order that a
    /// log keeps.
    /// </summary>
    CrashRecovery,

    /// <summary>Members crash and do not come back, or pause. Links lose, duplicate, delay and reorder messages, and may be cut. Running members may be suspected.</summary>
    Omission,

    /// <summary>As <see cref="Omission"/>, and fewer than a third of the members may lie, also together. Needs <see cref="BroadcastSettings.Keys"/>.</summary>
    Byzantine,
}

/// <summary>Which members must have a message before a uniform broadcast delivers it.</summary>
public enum Acknowledgement
{
    /// <summary>More than half of the members. A minority may crash, and suspicions may be wrong.</summary>
    Majority,

    /// <summary>All members that have not crashed. Any number may crash, but every suspicion must be right.</summary>
    All,
}

/// <summary>What gives the messages of a total order their places.</summary>
public enum Orderer
{
    /// <summary>One member, in memory. Another member takes over when it crashes. Epochs fence the old one off.</summary>
    Sequencer,

    /// <summary>A replicated log on the disks of the members.</summary>
    Log,
}

/// <summary>How a message travels to the members.</summary>
/// <param name="Kind">The kind of dissemination.</param>
/// <param name="Degree">Tree: the number of children of an inner node. Gossip: the fan-out. Otherwise 0.</param>
public readonly record struct Dissemination(DisseminationKind Kind, int Degree = 0)
{
    /// <summary>The sender sends to all members. A member that learns from a digest that it lacks messages fetches them from a member that has them.</summary>
    public static Dissemination Direct => new(DisseminationKind.Direct);

    /// <summary>Every recipient sends the message on to all others once (Hadzilacos and Toueg's classic algorithm; "eager reliable broadcast").</summary>
    public static Dissemination Eager => new(DisseminationKind.Eager);

    /// <summary>For thousands of members: each member talks to five neighbors. Messages travel down trees, and gossip repairs the trees.</summary>
    /// <remarks>A sender is overloaded while its buffer is full of messages that are younger than ten digest intervals.</remarks>
    public static Dissemination Plumtree => new(DisseminationKind.Plumtree);

    /// <summary>The message travels down a tree with the sender at its root. An inner node has <paramref name="children"/> children, at least 1.</summary>
    public static Dissemination Tree(int children) => new(DisseminationKind.Tree, children);

    /// <inheritdoc/>
    public override string ToString() => Kind is DisseminationKind.Tree or DisseminationKind.Gossip
        ? string.Create(CultureInfo.InvariantCulture, $"{Kind.ToString().ToLowerInvariant()}({Degree})")
        : Kind.ToString().ToLowerInvariant();
}

/// <summary>The kinds of <see cref="Dissemination"/>.</summary>
public enum DisseminationKind
{
    /// <summary>See <see cref="Dissemination.Direct"/>.</summary>
    Direct,

    /// <summary>See <see cref="Dissemination.Eager"/>.</summary>
    Eager,

    /// <summary>See <see cref="Dissemination.Tree"/>.</summary>
    Tree,

    /// <summary>See <see cref="Dissemination.Plumtree"/>.</summary>
    Plumtree,

    /// <summary>Each recipient sends the message on to some members drawn at random. Not available yet.</summary>
    Gossip,
}

/// <summary>A property by its textbook name (Cachin, Guerraoui and Rodrigues, Introduction to Reliable and Secure Distributed Programming).</summary>
/// <param name="Name">Such as <c>RB4</c>.</param>
/// <param name="Meaning">Such as <c>agreement</c>.</param>
public sealed record Guarantee(string Name, string Meaning)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Name} {Meaning}";
}

/// <summary>What one broadcast costs while nothing fails. Digests and heartbeats are not included.</summary>
/// <param name="Messages">Messages between members, with the acknowledgements.</param>
/// <param name="Steps">How many messages follow one another until the last member delivers.</param>
/// <param name="Bytes">The most bytes in one message that identify and order the broadcast, without the names of nodes.</param>
public sealed record BroadcastCost(long Messages, int Steps, int Bytes);

/// <summary>
/// What a broadcast group promises, which faults it survives, and how it works. Each choice is independent. The constructor refuses combinations that cannot
/// work.
/// </summary>
public sealed record BroadcastSpec
{
    private const int IdBytes = 16;     // incarnation and sequence number
    private const int OrderBytes = 16;  // epoch and index
    private const int LogBytes = 98;    // the header of a log entry, the place, and the number of places kept

    /// <summary>Combines the choices.</summary>
    /// <exception cref="ArgumentException">The choices contradict each other, or one is not available yet. The message is one line that says why.</exception>
    public BroadcastSpec(
        Reliability reliability = Reliability.Reliable,
        Ordering ordering = Ordering.Fifo,
        FaultModel faults = FaultModel.Omission,
        Dissemination dissemination = default,
        Acknowledgement acknowledgement = Acknowledgement.Majority,
        Orderer orderedBy = Orderer.Sequencer)
    {
        (Reliability, Ordering, Faults, Dissemination, Acknowledgement, OrderedBy) = (reliability, ordering, faults, dissemination, acknowledgement, orderedBy);
        if (Refusal() is not { } reason)
            return;
        BroadcastMetrics.Refused(default, "a specification that cannot be kept");
        throw new ArgumentException(reason);
    }

    /// <summary>Default <see cref="Reliability.Reliable"/>.</summary>
    public Reliability Reliability { get; }

    /// <summary>Default <see cref="Ordering.Fifo"/>.</summary>
    public Ordering Ordering { get; }

    /// <summary>Default <see cref="FaultModel.Omission"/>.</summary>
    public FaultModel Faults { get; }

    /// <summary>Default <see cref="Dissemination.Direct"/>.</summary>
    public Dissemination Dissemination { get; }

    /// <summary>For uniform reliability: default <see cref="Acknowledgement.Majority"/>.</summary>
    public Acknowledgement Acknowledgement { get; }

    /// <summary>For total order: default <see cref="Orderer.Sequencer"/>.</summary>
    public Orderer OrderedBy { get; }

    /// <summary>The properties that hold, by their textbook names.</summary>
    public IReadOnlyList<Guarantee> Guarantees => [.. Named()];

    internal bool IsTotal => Ordering.HasFlag(Ordering.Total);

    internal bool IsByzantine => Faults is FaultModel.Byzantine;

    internal bool IsPlumtree => Dissemination.Kind is DisseminationKind.Plumtree;

    internal bool IsUniform => Reliability is Reliability.UniformReliable;

    /// <summary>
    /// What one broadcast costs among <paramref name="members"/> members while nothing fails. The sender is assumed to be neither the sequencer nor the primary
    /// of the log. For Plumtree, the trees are stable, announcements are not included, and the steps are those of the flattest possible tree.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="members"/> is below 1.</exception>
    public BroadcastCost Cost(int members)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(members, 1);
        if (members == 1)
            return new BroadcastCost(0, 0, 0);
        long n = members;
        if (IsByzantine)
            return new BroadcastCost((n - 1) * (2 * n + 1), 3, IdBytes + BodyHash.Bytes + AuthenticatedLinks.TagBytes);
        if (OrderedBy is Orderer.Log)
            return new BroadcastCost(2 * n, 4, IdBytes + LogBytes);     // the commit index travels with the next entry or heartbeat
        if (IsTotal)
            return IsUniform ? new BroadcastCost(3 * n - 2, 4, IdBytes + OrderBytes) : new BroadcastCost(n, 2, IdBytes + OrderBytes);
        var bytes = IdBytes + (Ordering.HasFlag(Ordering.Causal) ? IdBytes * (members - 1) : 0);
        var depth = IsPlumtree ? HyParView.LeastDepth(members) : Dissemination.Kind is DisseminationKind.Tree ? TreeDepth(members) : 1;
        if (IsUniform)
            return new BroadcastCost(n * (n - 1), depth + 1, bytes);
        if (Reliability is Reliability.BestEffort)
            return new BroadcastCost(Faults is FaultModel.CrashStop ? n - 1 : 2 * (n - 1), 1, bytes);
        return new BroadcastCost(Dissemination.Kind is DisseminationKind.Eager ? (n - 1) * (n - 1) : n - 1, depth, bytes);
    }

    /// <summary>Checks that a group of <paramref name="members"/> members can keep the promise.</summary>
    /// <exception cref="ArgumentException">The group cannot keep it. The message is one line that says why.</exception>
    internal void RequireMembers(int members)
    {
        if (IsByzantine && members < 4)
            throw new ArgumentException($"a group of {members} survives no liar, because f liars need 3f + 1 members: name at least 4");
        if (NeedsMajority && members == 2)
            throw new ArgumentException("a majority of 2 members is both of them, so the group would stop when one crashes: name at least 3 members, or only 1");
    }

    /// <summary>True when a minority must not deliver or order messages alone.</summary>
    internal bool NeedsMajority => IsUniform && (IsTotal || Acknowledgement is Acknowledgement.Majority);

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Reliability} {Ordering} {Faults} {Dissemination}" + (IsUniform && !IsTotal ? $" acknowledged by {(Acknowledgement is Acknowledgement.All ? "all" : "a majority")}" : "") + (OrderedBy is Orderer.Log ? " ordered by a log" : "");

    /// <summary>All legal combinations for members that know and trust each other, with trees of <paramref name="treeDegree"/> children.</summary>
    internal static IEnumerable<BroadcastSpec> Legal(int treeDegree = 2)
    {
        Ordering[] orderings = [Ordering.None, Ordering.Fifo, Ordering.Causal, Ordering.Total, Ordering.Total | Ordering.Fifo, Ordering.Total | Ordering.Causal];
        return from reliability in Enum.GetValues<Reliability>()
               from ordering in orderings
               from faults in Enum.GetValues<FaultModel>()
               from dissemination in new[] { Dissemination.Direct, Dissemination.Eager, Dissemination.Tree(treeDegree) }
               from acknowledgement in Enum.GetValues<Acknowledgement>()
               where reliability is Reliability.UniformReliable || acknowledgement is Acknowledgement.Majority
               from orderedBy in Enum.GetValues<Orderer>()
               let spec = TryCreate(reliability, ordering, faults, dissemination, acknowledgement, orderedBy)
               where spec is { IsByzantine: false }
               select spec;
    }

    private static BroadcastSpec? TryCreate(Reliability reliability, Ordering ordering, FaultModel faults, Dissemination dissemination, Acknowledgement acknowledgement, Orderer orderedBy)
    {
        try
        {
            return new BroadcastSpec(reliability, ordering, faults, dissemination, acknowledgement, orderedBy);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Why the choices cannot be combined. Null when they can.</summary>
    private string? Refusal()
    {
        if (Reliability is Reliability.Probabilistic or Reliability.ByzantineConsistent)
            return $"reliability {Reliability} is not available yet: there are BestEffort, Reliable, UniformReliable and ByzantineReliable";
        if (Dissemination.Kind is DisseminationKind.Gossip)
            return $"dissemination {Dissemination.Kind} is not available yet: there are Direct, Eager, Tree and Plumtree";
        if (!Enum.IsDefined(Reliability) || !Enum.IsDefined(Faults) || !Enum.IsDefined(Dissemination.Kind) || !Enum.IsDefined(Acknowledgement) || !Enum.IsDefined(OrderedBy) || ((int)Ordering & ~7) != 0)
            return "a choice has a value that is not defined";
        if (Dissemination.Kind is DisseminationKind.Tree && Dissemination.Degree < 1)
            return $"a tree with {Dissemination.Degree} children cannot reach anybody: it must have at least 1";
        if (IsByzantine && ByzantineRefusal() is { } byzantine)
            return byzantine;
        if (Reliability is Reliability.ByzantineReliable && !IsByzantine)
            return $"reliability ByzantineReliable is refused under {Faults}, where no member lies: take the fault model Byzantine, or Reliable";
        if (Reliability is Reliability.BestEffort && Ordering.HasFlag(Ordering.Causal))
            return "causal order over best effort is refused: a member that misses a message could never deliver the messages that depend on it; take Reliable";
        if (Reliability is Reliability.BestEffort && IsTotal)
            return "total order over best effort is refused: a member that misses a message could never deliver a later one; take UniformReliable";
        if (Reliability is Reliability.BestEffort && Dissemination.Kind is not DisseminationKind.Direct)
            return $"dissemination {Dissemination} of best effort is refused: {(Dissemination.Kind is DisseminationKind.Eager ? "sending every message on makes it reliable" : "when an inner member of the tree crashes, the members below it get no messages")}; take Reliable";
        if (IsTotal && Dissemination.Kind is not DisseminationKind.Direct)
            return $"dissemination {Dissemination} of total order is refused: the sequencer sends to everybody itself; take Direct";
        if (IsPlumtree && IsUniform)
            return "uniform reliability over plumtree is refused: a member hears only its neighbors, so it cannot count a majority; take Reliable";
        if (IsPlumtree && Ordering.HasFlag(Ordering.Causal))
            return "causal order over plumtree is refused: a message might have to name thousands of others that it depends on; take Fifo";
        if (OrderedBy is Orderer.Log && !IsTotal)
            return $"a log gives a total order, which ordering {Ordering} does not need: take Total, or no log";
        if (OrderedBy is Orderer.Log && !IsUniform)
            return $"{Reliability} total order by a log is refused: no crash removes an entry of the log, so uniform order costs the same; take UniformReliable";
        if (Faults is FaultModel.CrashRecovery && OrderedBy is not Orderer.Log)
            return $"fault model CrashRecovery without a log is refused: {(IsTotal ? "the sequencer keeps the order" : "members keep messages")} only in memory; take UniformReliable and Total, ordered by a Log";
        if (IsTotal && Reliability is Reliability.Reliable && Faults is not FaultModel.CrashStop)
            return $"total order that is not uniform is refused under {Faults}: a sequencer that is cut off would go on ordering for the members on its side; take UniformReliable";
        if (IsUniform && Acknowledgement is Acknowledgement.All && Faults is not FaultModel.CrashStop)
            return $"acknowledgement by all is refused under {Faults}: it does not wait for suspected members, and a suspicion may be wrong; take Majority";
        if (IsUniform && Acknowledgement is Acknowledgement.All && IsTotal)
            return "acknowledgement by all of total order is refused: a new sequencer is chosen by a majority, so a majority must know the order; take Majority";
        return null;
    }

    private string? ByzantineRefusal() => this switch
    {
        { Reliability: Reliability.BestEffort } => "best effort is refused under Byzantine: a sender could give each member another message; take Reliable",
        { IsUniform: true } => "uniform reliability is refused under Byzantine: a liar can deliver anything, so its deliveries cannot bind the others; take Reliable",
        { IsTotal: true } or { OrderedBy: Orderer.Log } => "total order is refused under Byzantine: a sequencer or the primary of a log could give each member another order; take Fifo",
        { Ordering: not (Ordering.None or Ordering.Fifo) } => "causal order is refused under Byzantine: a liar can hide which messages it has delivered; take Fifo",
        { Dissemination.Kind: not DisseminationKind.Direct } => $"dissemination {Dissemination} is refused under Byzantine: a liar could change or drop the messages that it passes on; take Direct",
        { Acknowledgement: Acknowledgement.All } => "acknowledgement by all is refused under Byzantine: one silent liar would stop the group; leave it out",
        _ => null,
    };

    private IEnumerable<Guarantee> Named()
    {
        var level = (Reliability, IsTotal) switch
        {
            (_, true) => IsUniform ? "UTOB" : "TOB",
            _ when IsByzantine => "BRB",
            (Reliability.BestEffort, _) => "BEB",
            (Reliability.Reliable, _) => "RB",
            _ => "URB",
        };
        yield return new Guarantee(level + "1", "validity");
        yield return new Guarantee(level + "2", "no duplication");
        yield return new Guarantee(level + "3", IsByzantine ? "integrity" : "no creation");
        if (Reliability is not Reliability.BestEffort)
            yield return new Guarantee(level + "4", IsByzantine ? "consistency" : IsUniform ? "uniform agreement" : "agreement");
        if (IsByzantine)
            yield return new Guarantee(level + "5", "totality");
        if (IsTotal)
            yield return new Guarantee(level + "5", IsUniform ? "uniform total order" : "total order");
        // The sequencer orders each sender's messages as they were sent, and never a message before one that it depends on.
        if (IsTotal || Ordering.HasFlag(Ordering.Fifo) || Ordering.HasFlag(Ordering.Causal))
            yield return new Guarantee("FRB5", "FIFO delivery");
        if (IsTotal || Ordering.HasFlag(Ordering.Causal))
            yield return new Guarantee("CRB5", "causal delivery");
    }

    private int TreeDepth(int members)
    {
        var depth = 0;
        for (var last = members - 1; last > 0; last = (last - 1) / Dissemination.Degree)
            depth++;
        return depth;
    }
}
