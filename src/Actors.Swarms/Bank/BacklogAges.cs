using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Storage;

namespace Actors.Swarms;

/// <summary>Checks that the age in a leader's status covers the true time since its oldest message was first applied anywhere.</summary>
internal sealed class BacklogAges
{
    private const string Waited = "a status had a message that had waited for a second";

    /// <summary>Between two polls, the leader continues the group's time by its own clock, which may drift.</summary>
    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(0.5);

    private readonly Simulation _simulation;
    private readonly Dictionary<byte[], TimeSpan> _appliedAt = new(BytesComparer.Instance);     // by the key in the index
    private readonly Dictionary<(NodeId Node, GroupId Group), (long Index, TimeSpan? OldestAt)> _states = [];
    private readonly Dictionary<(NodeId To, GroupId Group, NodeId From), Life> _clockReports = [];

    public BacklogAges(Simulation simulation)
    {
        _simulation = simulation;
        simulation.Sometimes(Waited);
        simulation.Network.Arrived += (_, to, message) =>
        {
            if (message is ClockReport report)
                _clockReports[(to.Node.Id, report.Group.Name, report.From)] = to;
        };
    }

    /// <summary>False in a run with a clock that jumps ahead. In a view of two, it dates messages in the future.</summary>
    public bool IsOn { get; set; }

    public NodeParts Watch(NodeParts parts) => parts with
    {
        Environment = shipped =>
        {
            var environment = parts.Environment(shipped);
            return environment with { StateReached = environment.StateReached + ((applier, _) => Note(parts.Node, applier)) };
        },
    };

    /// <summary>Called when a replica sends its status.</summary>
    public void Check(ReplicaStatus status)
    {
        var (index, oldestAt) = _states.GetValueOrDefault((status.Node, status.Group.Name));
        if (!IsOn || status.Backlog is not { Age: var age } || index != status.AppliedIndex || !KnowsTime(status))
            return;
        var waited = _simulation.Now - oldestAt;
        if (waited > 2 * Slack)
            _simulation.Reached(Waited);
        if (waited > age + Slack)
            _simulation.World.Fail("Backlogs Know Their Age", $"{status.Node} reports {age} for {status.Group}, and not {waited}");
    }

    // A new leader has only its own clock until the other members have answered.
    private bool KnowsTime(ReplicaStatus status)
    {
        var isClockRight = _simulation.Node(status.Node).Clock.WallOffset == TimeSpan.Zero;
        return isClockRight || status.Members.Where(member => member != status.Node).All(HasReported);

        bool HasReported(NodeId member) => _clockReports.GetValueOrDefault((status.Node, status.Group.Name, member)) is { IsDead: false };
    }

    private void Note(NodeId node, Applier applier)
    {
        var space = (StateSpace)applier.State;
        if (!IsOn || space.IsOverlay)
            return;
        const byte List = (byte)BacklogList.Messages;
        var keys = space.ScanFull([StateSpace.BacklogSpace, List], [StateSpace.BacklogSpace, List + 1]).Select(row => row.Key).ToList();
        keys.ForEach(key => _appliedAt.TryAdd(key, _simulation.Now));
        _states[(node, applier.Group.Name)] = (applier.Position.Index, keys.Min(key => (TimeSpan?)_appliedAt[key]));
    }
}
