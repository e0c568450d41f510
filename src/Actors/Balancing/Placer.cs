using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Akka.Event;

namespace Actors.Balancing;

/// <summary>The report of a group's replicas.</summary>
/// <param name="Answered">The nodes that have answered. A node with a stuck disk does not count.</param>
/// <param name="Conditions">Those of the leader.</param>
/// <param name="Bytes">The size of the leader's state.</param>
internal sealed record GroupSurvey(
    PlacedGroup Group, IReadOnlyList<NodeId> Answered, ReplicaCondition Conditions = default, long Bytes = 0);

/// <summary>Finds out where the copies of groups are, and takes the steps of a <see cref="Placement"/>.</summary>
/// <remarks>Two placers at once do no harm: the groups decide on their members, and the next survey shows their decisions.</remarks>
/// <param name="clientOf">The client of a group.</param>
/// <param name="log">Gets a line for each step, and for each new refusal.</param>
internal sealed class Placer(Func<GroupId, GroupHandle> clientOf, TimeProvider time, ILoggingAdapter log)
{
    /// <summary>How long a survey waits for the status of a replica.</summary>
    public static readonly TimeSpan StatusTimeout = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A node that has not begun to fetch the data by then cannot join at present.</summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<GroupId, (NodeId Node, long At)> _joining = [];     // the nodes that were asked to join
    private readonly Dictionary<GroupId, (string Why, long? At)> _refusals = [];    // of the last step

    /// <summary>Asks the replicas of groups with the same state machine. Only the first question goes to all nodes.</summary>
    public async Task<IReadOnlyList<GroupSurvey>> SurveyAsync(IReadOnlyList<GroupId> groups)
    {
        var questions = groups.Select((group, index) => clientOf(group).StatusAsync(StatusTimeout, asksAll: index == 0));
        var answers = await Task.WhenAll(questions).ConfigureAwait(false);
        var programs = answers.SelectMany(replicas => replicas).DistinctBy(each => (each.Node, each.HighestMachineLevel)).ToList();
        var full = answers.SelectMany(replicas => replicas).Where(each => each.HasAny(ReplicaCondition.DiskFull))
            .Select(each => each.Node).Distinct().ToList();
        lock (_lock)
            return [.. groups.Zip(answers, (group, replicas) => SurveyOf(group, replicas, programs, full))];
    }

    /// <summary>Takes the steps together. A later plan repeats those that fail.</summary>
    public Task TakeAsync(IEnumerable<PlacementStep> steps) => Task.WhenAll(steps.Select(TakeAsync));

    /// <summary>True when a node cannot run a group. Levels alone do not tell, because a release may switch without a new one.</summary>
    public static bool IsOutdated(ReplicaStatus node, ReplicaStatus leader)
    {
        var knowsProgram = node.HighestMachineLevel < byte.MaxValue;
        var lacksSwitch = knowsProgram && node.Execution is Execution.Everywhere && leader.Execution is not Execution.Everywhere;
        return lacksSwitch || node.HighestLevel < leader.Level || node.HighestMachineLevel < leader.MachineLevel;
    }

    private GroupSurvey SurveyOf(GroupId id, IReadOnlyList<ReplicaStatus> replicas, List<ReplicaStatus> programs, List<NodeId> full)
    {
        const ReplicaCondition Unfit = ReplicaCondition.DiskStuck | ReplicaCondition.DiskDamaged;
        List<NodeId> answered = [.. replicas.Where(replica => !replica.HasAny(Unfit)).Select(replica => replica.Node)];
        var leader = ReplicaStatus.LeaderIn(replicas);
        var members = leader?.Members ?? [];
        var isJoining = _joining.TryGetValue(id, out var join) && !members.Contains(join.Node)
            && time.GetElapsedTime(join.At) <= JoinTimeout;
        if (!isJoining)
            _joining.Remove(id);
        if (leader is null)
            return new GroupSurvey(new PlacedGroup(id, default, [], [], isJoining), answered);

        List<NodeId> learners = isJoining ? [.. leader.Learners.Union([join.Node])] : [.. leader.Learners];
        var isChanging = learners.Except(full).Any();       // a full learner may never catch up, and must not hold up other moves
        var outdated = programs.Where(node => IsOutdated(node, leader));
        var placed = new PlacedGroup(id, leader.Node, members, leader.Nodes.Count > 0 ? leader.Nodes : members, isChanging)
        {
            EntriesPerSecond = leader.EntriesPerSecond,
            Learners = learners,
            Trailing = leader.Trailing,
            Outdated = [.. outdated.Select(node => node.Node)],
            Full = full,
            RefusedAt = _refusals.GetValueOrDefault(id).At,
        };
        return new GroupSurvey(placed, answered, leader.Conditions, leader.StateBytes);
    }

    private async Task TakeAsync(PlacementStep step)
    {
        var group = clientOf(step.Group).Operator;
        try
        {
            if (step.Action is PlacementAction.Lead)
                await group.HandOverAsync(step.Node, StepTimeout, default).ConfigureAwait(false);
            else
                await group.ChangeMembersAsync(step.Node, step.Action is PlacementAction.Join, StepTimeout, default).ConfigureAwait(false);
            NoteTaken(step);
        }
        catch (OperationFailedException e)
        {
            NoteRefused(step, e.Message);
        }
    }

    private void NoteTaken(PlacementStep step)
    {
        log.Info("balance: {0} {1} {2}", step.Node, step.Verb, step.Group);
        lock (_lock)
        {
            _refusals.Remove(step.Group);
            if (step.Action is PlacementAction.Join)
                _joining[step.Group] = (step.Node, time.GetTimestamp());
            else if (_joining.GetValueOrDefault(step.Group).Node == step.Node)
                _joining.Remove(step.Group);
        }
    }

    private void NoteRefused(PlacementStep step, string refusal)
    {
        lock (_lock)
        {
            if (_refusals.GetValueOrDefault(step.Group).Why != refusal)
                log.Warning("balance: {0} does not change: {1}", step.Group, refusal);
            _refusals[step.Group] = (refusal, step.Action is PlacementAction.Lead ? null : time.GetTimestamp());
        }
    }
}
