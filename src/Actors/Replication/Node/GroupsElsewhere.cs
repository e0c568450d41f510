using Actors.Membership;
using Actors.Storage;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>The groups that this node does not belong to. They have no replica here, and the node answers for them.</summary>
/// <remarks>
/// When an operator takes the node in, the group's leader sends it a message, and the node starts a replica. That message can get lost, and an idle group does not repeat it. So the node
/// also asks these groups, one after the other, whether it belongs to them by now.
/// </remarks>
internal sealed class GroupsElsewhere(ReplicationEnvironment environment, Func<GroupId, (int Level, bool RunsOnce)> machineOf)
{
    /// <summary>No group is asked more often.</summary>
    private static readonly TimeSpan AskInterval = TimeSpan.FromSeconds(10);

    private readonly SortedDictionary<GroupId, TimeSpan> _askedAt = [];

    /// <summary>The time until the next question. All groups are asked in a minute, but not more than one in a second.</summary>
    public TimeSpan Pause => TimeSpan.FromSeconds(Math.Clamp(60.0 / Math.Max(1, _askedAt.Count), 1, 10));

    /// <summary>The group that was asked first; null when there is none.</summary>
    public GroupId? AskedFirst => _askedAt.Count > 0 ? _askedAt.MinBy(group => group.Value).Key : null;

    public bool Contains(GroupId group) => _askedAt.ContainsKey(group);

    public void Asked(GroupId group, TimeSpan now) => _askedAt[group] = now;

    public bool MayAsk(GroupId group, TimeSpan now) => _askedAt.TryGetValue(group, out var askedAt) && now - askedAt >= AskInterval;

    public bool Remove(GroupId group) => _askedAt.Remove(group);

    /// <summary>Answers a client or an operator in the place of a replica.</summary>
    public void Answer(ReplicationMessage message)
    {
        switch (message)
        {
            case StatusRequest m:
                Reply(m.ReplyTo, new StatusReply(m.Group, m.Number, Status(m.Group)));
                break;
            case Requests m:
                Reply(m.ReplyTo, new Redirect(m.Group, environment.Node, default, m.Run == 0 ? m.Number : 0, false));      // an earlier replica here may have ordered a copy that names its run
                break;
            case AskChanges m:
                Reply(m.ReplyTo, Changes.Elsewhere(m));
                break;
            case HandOverRequest m:
                Reply(m.ReplyTo, Refusal(m.Group, m.Number));
                break;
            case ModeRequest m:
                Reply(m.ReplyTo, Refusal(m.Group, m.Number));
                break;
            case MembersRequest m:
                Reply(m.ReplyTo, Refusal(m.Group, m.Number));
                break;
        }
    }

    /// <summary>Tells a replica that looks for its group that the group is not here.</summary>
    public void AnswerEmpty(Probe m)
        => environment.Peers.Replica(m.Node, m.Group).Tell(new Probed(m.Group, environment.Cluster, environment.Node, environment.Incarnation, m.Round, default), ActorRefs.NoSender);

    private ReplicaStatus Status(GroupId group) =>
        new(group, environment.Node, ReplicaRole.Outside, default, 0, 0, 0, default, [], [], environment.DiskFault, environment.Labels)
        {
            Space = environment.Volume?.Space,
            SyncTime = environment.Syncs.At(environment.Clock.Elapsed)?.Median,
            Conditions = environment.DiskCondition,
            HighestLevel = environment.LevelKnown,
            HighestMachineLevel = machineOf(group).Level,
            MachineLevel = machineOf(group).Level,
            Execution = machineOf(group).RunsOnce ? Execution.AwaitsSwitch : Execution.Everywhere,
            WallClock = environment.Clock.UtcNow,
            Purge = new PurgeStatus(0, "", HasData: environment.Store.Get(Table.Meta, new GroupKeys(group).Genesis) is not null, 0),
        };

    private OperatorReply Refusal(GroupId group, long number) => new(group, number, $"{environment.Node} does not belong to group '{group}'");

    private void Reply(string to, ReplicationMessage message) => environment.Peers.Client(to).Tell(message, ActorRefs.NoSender);
}
