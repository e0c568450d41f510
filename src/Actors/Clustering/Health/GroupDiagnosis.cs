using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>What follows for one group from the answers of its replicas and from its record.</summary>
internal sealed class GroupDiagnosis
{
    private readonly GroupSettings _settings;
    private readonly LocalRoot? _root;
    private readonly PlaceRecord? _record;
    private readonly IReadOnlyList<ReplicaStatus> _answers;
    private readonly ReplicaStatus? _newest;
    private readonly List<NodeId> _missing;
    private readonly bool _isMinority;
    private readonly IEnumerable<NodeId> _running;

    /// <param name="isDirectoryStuck">True when no directed group can change its view.</param>
    /// <param name="isMinority">True for a <see cref="MinorityView"/>. No line advises a loss then.</param>
    /// <param name="running">The nodes that have answered for any group.</param>
    public GroupDiagnosis(
        GroupSettings settings, LocalRoot? root, IReadOnlyList<ReplicaStatus> answers, bool isDirectoryStuck, bool isMinority = false,
        IEnumerable<NodeId>? running = null)
    {
        _running = running ?? [];
        _isMinority = isMinority;
        _newest = answers.Where(replica => replica is { Members.Count: > 0, Role: not ReplicaRole.Outside })
            .MaxBy(replica => (ReplicaStatus.Leads(replica), replica.LastEpoch, replica.LastIndex, replica.Epoch));
        (_settings, _answers) = (_newest?.Mode?.ApplyTo(settings) ?? settings, answers);
        (_root, _record) = (root, root?.Copy.Group(settings.Id));
        _missing = [.. Members.Except(answers.Where(Votes).Select(replica => replica.Node)).Order()];
        Trouble = OfHistory() ?? (IsDirected ? OfDirected(isDirectoryStuck) : OfQuorum()) ?? OfService();
        if (Trouble is not null)
            Trouble = OfStateMachine(Name, answers) ?? OfDisks(Trouble) ?? Trouble;
    }

    /// <summary>Null while the group takes writes.</summary>
    public Trouble? Trouble { get; }

    /// <summary>Null until the group has begun.</summary>
    public GroupHealth? Health => Trouble?.Kind is TroubleKind.NotBegun
        ? null
        : new GroupHealth(Name, Trouble is null ? Math.Max(0, Working.Count(IsSpare) - Needed) : -1, Copies);

    /// <summary>True when the members with good disks can serve alone, and are more than one copy.</summary>
    public bool HasEnoughGoodDisks =>
        Trouble is null && Working.Count(replica => !replica.HasAny(DiskAdvice.Bad)) >= Math.Max(2, Needed);

    /// <summary>Null unless the group serves, but refuses more data.</summary>
    public Trouble? LackOfSpace
    {
        get
        {
            if (Trouble is not null || !_newest!.HasAny(ReplicaCondition.RefusesData))
                return null;
            var full = _newest.Nodes.Intersect(NodesWith(ReplicaCondition.DiskFull)).ToList();
            var place = full.Count > 0 ? $" on {Names(full)}" : "";
            return Stuck(TroubleKind.DiskFull, $"refuses writes that add data, for lack of space{place}: {DiskAdvice.MakeSpace}");
        }
    }

    public GroupId Name => _settings.Id.Name;

    private int Copies => _record is { Placing: not Placing.Members } ? _record.Copies : 0;

    private bool IsDirected => _settings.Authority is ViewAuthority.Directory;

    private bool HasLeader => _answers.Any(ReplicaStatus.Leads);

    private IReadOnlyList<NodeId> Members => _newest?.Members ?? [];

    private int Live => Members.Count - _missing.Count;

    private IEnumerable<ReplicaStatus> Working => _answers.Where(Votes).IntersectBy(Members, replica => replica.Node);

    // After an accepted loss, a group that decides itself serves with fewer members than min-in-view.
    private int Needed => IsDirected
        ? _settings.MinInViewAfterGrowth(_settings.MinInViewOn(_record?.First?.FirstView().Members.Count ?? 1), _newest?.Nodes.Count ?? 0)
        : Math.Max(Quorum.Majority(Members.Count), _settings.Commit is CommitRule.All ? Math.Min(_settings.MinInView, Members.Count) : 1);

    private string Command => $"actors accept-loss --group {Name}";

    /// <summary>Null unless the state machine stops a replica. That replica has its data, so an accepted loss would only harm.</summary>
    public static Trouble? OfStateMachine(GroupId group, IEnumerable<ReplicaStatus> answers)
    {
        var faults = answers.Where(replica => replica.HasAny(ReplicaCondition.MachineFault | ReplicaCondition.AwaitsContracts))
            .GroupBy(replica => replica.Fault, replica => replica.Node)
            .Select(nodes => $"on {Names(nodes)}, {nodes.Key}").ToList();
        return faults.Count == 0 ? null : new(group, TroubleKind.StateMachine, $"group {group} is stuck: {string.Join("; ", faults)}");
    }

    // A learner may have the name of a member that has lost its folder.
    private static bool Votes(ReplicaStatus replica) => replica.LastIndex > 0 && !replica.HasAny(DiskAdvice.Halted)
        && replica.Role is not (ReplicaRole.Joining or ReplicaRole.Learner or ReplicaRole.OutOfService or ReplicaRole.Outside);

    private static string Names(IEnumerable<NodeId> nodes) => string.Join(", ", nodes.Order());

    private bool IsSpare(ReplicaStatus member)
    {
        var isFarBehind = member.HasAny(ReplicaCondition.DiskSlow) && _newest!.CommitIndex - member.LastIndex > _settings.MaxLagEntries;
        return !DiskAdvice.MayBeExhausted(member) && !isFarBehind && !member.HasAny(ReplicaCondition.DiskDamaged);
    }

    private IEnumerable<NodeId> NodesWith(ReplicaCondition condition) =>
        _answers.Where(replica => replica.HasAny(condition)).Select(replica => replica.Node);

    // A member with a full or hanging disk still has its data, so an accepted loss would only harm.
    private Trouble? OfDisks(Trouble trouble)
    {
        var waiting = _answers.Where(DiskAdvice.WaitsForDisk).ToList();
        var returning = waiting.Count(replica => _missing.Contains(replica.Node));
        var isCause = trouble.Kind switch
        {
            TroubleKind.NoQuorum => IsDirected ? returning > 0 : Live + returning >= Quorum.Majority(Members.Count),
            TroubleKind.Waiting => waiting.Count > 0 && (Live < Needed || (IsDirected && returning > 0)),
            _ => false,
        };
        return isCause ? Stuck(TroubleKind.Waiting, $"waits, because {string.Join("; ", DiskAdvice.For(waiting))}") : null;
    }

    private Trouble? OfHistory()
    {
        if (_record?.Origin is GroupOrigin.Disputed || (!IsDirected && _answers.Any(replica => replica.Role is ReplicaRole.Sealed)))
            return Stuck(TroubleKind.Disputed, "has two histories" + LossAdvice($": choose one with '{Command} --from NODE'"));
        if (_newest is not null)
            return null;
        if (_record?.Origin is GroupOrigin.Lost)
        {
            var advice = LossAdvice($": '{Command}' begins it again, empty");
            return Stuck(TroubleKind.Lost, $"is lost, because only a dead node can have held it{advice}");
        }

        if (_answers.FirstOrDefault(replica => replica.Role is ReplicaRole.OutOfService) is { } broken)
            return Stuck(TroubleKind.Waiting, $"is out of service on {broken.Node}: {broken.Fault}");
        if (_record is { First: not null })
        {
            var advice = LatenessOf(_record.Nodes) ?? LossAdvice($"; if all are gone: {Command}");
            return Stuck(TroubleKind.Lost, $"has no copy that answers: it was on {Names(_record.Nodes)}{advice}");
        }

        var copy = _root?.Copy ?? RootCopy.Empty;
        if (GoneMembers.Prevent(_settings, copy))
            return Stuck(TroubleKind.NotBegun, GoneMembers.AdviceFor(_settings, copy));
        var founders = _root?.FoundersOf(_settings) ?? (_settings.Placing is Placing.Members ? _settings.InitialMembers : []);
        var absent = founders.Where(node => !copy.IsGone(node)).Except(_answers.Select(replica => replica.Node)).ToList();
        if (absent.Count > 0 && _settings.IsLossy && _record is not null)
            return Stuck(TroubleKind.Waiting, $"waits for {Names(absent)}; if a machine is gone: actors nodes decommission --dead NAME");
        return absent.Count > 0
            ? Stuck(TroubleKind.NotBegun, $"has not begun: start {Names(absent)} with this group in the settings")
            : Stuck(TroubleKind.NotBegun, $"has not begun: it needs {ReservedGroups.Root}, and enough nodes whose release has it");
    }

    private Trouble? OfQuorum() => Live < Quorum.Majority(Members.Count) ? OfPair() ?? NoQuorum() : null;

    // Each member of a view of two has all answered writes. With the root's word and a third node, it replaces the other one.
    private Trouble? OfPair()
    {
        if (Members.Count != 2 || _missing is not [var lost] || _settings.IsLossy)
            return null;
        if (ReplicaStatus.Leads(_newest!) && _newest!.HasAny(ReplicaCondition.WritesWait))
            return Stuck(TroubleKind.Waiting, $"waits: {_newest.Condition}");

        var hasRoot = Name != ReservedGroups.Root && _root is { IsCurrent: true, Copy.Cluster.IsSettled: true };
        var able = _answers.Where(replica => replica.Role is not ReplicaRole.OutOfService).Select(replica => replica.Node);
        var hasSubstitute = _newest!.Nodes.Except(Members).Intersect(able).Any();
        if (!hasRoot || !hasSubstitute || _answers.Any(replica => replica.Node == lost))
            return null;
        var advice = _root!.Copy.IsGone(lost)
            ? $"another node takes the place of {lost}"
            : $"start {lost}; if its machine is gone: actors nodes decommission --dead {lost}";
        var line = $"has no quorum, but {Names(Members.Except(_missing))} has every write: {advice}";
        return Stuck(TroubleKind.NoQuorum, line) with { HasAllWrites = true };
    }

    // One member with all writes is enough, but only the directory can leave the others out.
    private Trouble? OfDirected(bool isDirectoryStuck) =>
        isDirectoryStuck && (_missing.Count > 0 || !HasLeader)
            ? Stuck(TroubleKind.Waiting, $"cannot change its view until group {GroupSettings.Directory} continues")
        : _missing.Count == 0 ? null
        : HasLeader ? Stuck(TroubleKind.Waiting, $"waits for a view without {Names(_missing)}")
        : NoQuorum();

    private Trouble? OfService()
    {
        if (Live < Needed)
        {
            var absent = _newest!.Nodes.Except(Members).Union(_missing).ToList();
            return Stuck(TroubleKind.Waiting, $"has {Live} of at least {Needed} members (min-in-view): "
                + (absent.Count > 0 ? $"start {Names(absent)}" : $"actors join NODE --group {Name}"));
        }

        if (_newest!.HasAny(ReplicaCondition.Blocking))
            return Stuck(TroubleKind.Waiting, $"waits: {_newest.Condition}");
        if (HasLeader)
            return null;
        var slow = _answers.Where(replica => Members.Contains(replica.Node) && DiskAdvice.IsSlow(replica));
        return DiskAdvice.For(slow) is [_, ..] advice
            ? Stuck(TroubleKind.Waiting, $"has no leader yet, and {string.Join("; ", advice)}")
            : Stuck(TroubleKind.Waiting, $"has no leader yet: if that lasts, check the network between {Names(Members)}");
    }

    // The newest view may not be committed, so a node that it leaves out may help too.
    private Trouble NoQuorum()
    {
        var absent = _newest!.Nodes.Except(_answers.Select(replica => replica.Node)).Union(_missing);
        var advice = LatenessOf(_missing) ?? LossAdvice($"; if that is impossible: {Command}");
        return Stuck(TroubleKind.NoQuorum, $"has no quorum: bring back {Names(absent)}{advice}");
    }

    // On a busy node, the answer of one replica may come too late. Its group may serve meanwhile.
    private string? LatenessOf(IEnumerable<NodeId> holders) =>
        holders.Intersect(_running).Except(_answers.Select(replica => replica.Node)).ToList() is [_, ..] late
            ? $"; only other groups have answered on {Names(late)}, so ask again, and see Recovery in the manual if that lasts"
            : null;

    private string LossAdvice(string advice) => _isMinority ? "" : advice;

    private Trouble Stuck(TroubleKind kind, string words) => new(Name, kind, $"group {Name} {words}");
}
