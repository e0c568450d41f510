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

    /// <param name="isDirectoryStuck">True when no directed group can change its view.</param>
    public GroupDiagnosis(GroupSettings settings, LocalRoot? root, IReadOnlyList<ReplicaStatus> answers, bool isDirectoryStuck)
    {
        _newest = answers.Where(replica => replica is { Members.Count: > 0, Role: not ReplicaRole.Outside })
            .MaxBy(replica => (ReplicaStatus.Leads(replica), replica.LastEpoch, replica.LastIndex, replica.Epoch));
        (_settings, _answers) = (_newest?.Mode?.ApplyTo(settings) ?? settings, answers);
        (_root, _record) = (root, root?.Copy.Group(settings.Id));
        _missing = [.. Members.Except(answers.Where(Votes).Select(replica => replica.Node)).Order()];
        Trouble = OfHistory() ?? (IsDirected ? OfDirected(isDirectoryStuck) : OfQuorum()) ?? OfService();
        if (Trouble is not null)
            Trouble = OfStateMachine(Name, answers) ?? Trouble;
    }

    /// <summary>Null while the group takes writes.</summary>
    public Trouble? Trouble { get; }

    /// <summary>Null until the group has begun.</summary>
    public GroupHealth? Health => Trouble?.Kind is TroubleKind.NotBegun
        ? null
        : new GroupHealth(Name, Trouble is null ? Live - Needed : -1, Copies);

    private int Copies => _record is { Placing: not Placing.Members } ? _record.Copies : 0;

    private GroupId Name => _settings.Id.Name;

    private bool IsDirected => _settings.Authority is ViewAuthority.Directory;

    private bool HasLeader => _answers.Any(ReplicaStatus.Leads);

    private IReadOnlyList<NodeId> Members => _newest?.Members ?? [];

    private int Live => Members.Count - _missing.Count;

    // After an accepted loss, a group that decides itself serves with fewer members than min-in-view.
    private int Needed => IsDirected
        ? _settings.MinInViewOn(_record?.First?.FirstView().Members.Count ?? 1)
        : Math.Max(Quorum.Majority(Members.Count), _settings.Commit is CommitRule.All ? Math.Min(_settings.MinInView, Members.Count) : 1);

    private string Command => $"actors accept-loss --group {Name}";

    /// <summary>Null unless the state machine stops a replica. That replica has its data, so an accepted loss would only harm.</summary>
    public static Trouble? OfStateMachine(GroupId group, IEnumerable<ReplicaStatus> answers)
    {
        var faults = answers.Where(replica => replica.HasAny(ReplicaCondition.MachineFault))
            .GroupBy(replica => replica.Fault, replica => replica.Node)
            .Select(nodes => $"on {Names(nodes)}, {nodes.Key}").ToList();
        return faults.Count == 0 ? null : new(group, TroubleKind.StateMachine, $"group {group} is stuck: {string.Join("; ", faults)}");
    }

    // A learner may have the name of a member that has lost its folder.
    private static bool Votes(ReplicaStatus replica) => replica.LastIndex > 0
        && replica.Role is not (ReplicaRole.Joining or ReplicaRole.Learner or ReplicaRole.OutOfService or ReplicaRole.Outside);

    private static string Names(IEnumerable<NodeId> nodes) => string.Join(", ", nodes.Order());

    private Trouble? OfHistory()
    {
        if (_record?.Origin is GroupOrigin.Disputed || (!IsDirected && _answers.Any(replica => replica.Role is ReplicaRole.Sealed)))
            return Stuck(TroubleKind.Disputed, $"has two histories: choose one with '{Command} --from NODE'");
        if (_newest is not null)
            return null;
        if (_record?.Origin is GroupOrigin.Lost)
            return Stuck(TroubleKind.Lost, $"is lost, because only a dead node can have held it: '{Command}' begins it again, empty");
        if (_answers.FirstOrDefault(replica => replica.Role is ReplicaRole.OutOfService) is { } broken)
            return Stuck(TroubleKind.Waiting, $"is out of service on {broken.Node}: {broken.Fault}");
        if (_record is { First: not null })
            return Stuck(TroubleKind.Lost, $"has no copy that answers: it was on {Names(_record.Nodes)}; if all are gone: {Command}");

        var copy = _root?.Copy ?? RootCopy.Empty;
        if (GoneMembers.Prevent(_settings, copy))
            return Stuck(TroubleKind.NotBegun, GoneMembers.AdviceFor(_settings, copy));
        var founders = _root?.FoundersOf(_settings) ?? (_settings.Placing is Placing.Members ? _settings.InitialMembers : []);
        var absent = founders.Where(node => !copy.IsGone(node)).Except(_answers.Select(replica => replica.Node)).ToList();
        if (absent.Count > 0 && _settings.IsLossy && _record is not null)
            return Stuck(TroubleKind.Waiting, $"waits for {Names(absent)}; if a machine is gone: actors nodes decommission --dead NAME");
        return absent.Count > 0
            ? Stuck(TroubleKind.NotBegun, $"has not begun: start {Names(absent)} with this group in the settings")
            : Stuck(TroubleKind.NotBegun, $"has not begun: it needs {ReservedGroups.Root}, and enough nodes with it in their settings");
    }

    private Trouble? OfQuorum() => Live < Quorum.Majority(Members.Count) ? NoQuorum() : null;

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
        return HasLeader
            ? null
            : Stuck(TroubleKind.Waiting, $"has no leader yet: if that lasts, check the network between {Names(Members)}");
    }

    // The newest view may not be committed, so a node that it leaves out may help too.
    private Trouble NoQuorum()
    {
        var absent = _newest!.Nodes.Except(_answers.Select(replica => replica.Node)).Union(_missing);
        return Stuck(TroubleKind.NoQuorum, $"has no quorum: bring back {Names(absent)}; if that is impossible: {Command}");
    }

    private Trouble Stuck(TroubleKind kind, string words) => new(Name, kind, $"group {Name} {words}");
}
