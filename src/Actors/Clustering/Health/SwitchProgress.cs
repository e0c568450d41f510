using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>How far a group or keyspace is in its switch to running once.</summary>
/// <param name="Name">The group or keyspace.</param>
/// <param name="IsDone">True when no replica will apply an earlier entry again. From then on, a release may change the logic.</param>
/// <param name="Outdated">The nodes that need the version that runs once.</param>
/// <param name="Absent">The nodes that do not answer, or that are out of service.</param>
public sealed record SwitchProgress(string Name, bool IsDone, IReadOnlyList<NodeId> Outdated, IReadOnlyList<NodeId> Absent)
{
    /// <summary>One line for a person, with what helps.</summary>
    public string Line => this switch
    {
        { IsDone: true } => $"{Name}: only the leader runs its code",
        { Outdated.Count: > 0 } => $"{Name}: some followers still run its code: upgrade {string.Join(", ", Outdated)}",
        { Absent.Count: > 0 } => $"{Name}: before you change its logic, bring back {string.Join(", ", Absent)}",
        _ => $"{Name}: some followers still run its code: wait until each replica has switched",
    };

    /// <param name="groups">The groups that have begun. A shard that gives no answer is not done.</param>
    internal static List<SwitchProgress> In(IEnumerable<ReplicaStatus> answers, IEnumerable<GroupId> groups)
    {
        var byGroup = answers.ToLookup(replica => replica.Group);
        return
        [
            .. from id in groups.Union(byGroup.Select(replicas => replicas.Key))
               let keyspace = ShardNames.OwnerOf(id).Keyspace
               group byGroup[id] by keyspace.Length > 0 ? keyspace : id.Name.Value into same
               where same.SelectMany(replicas => replicas).Any(replica => replica.Execution is not Execution.Everywhere)
               select Of(same.Key, same),
        ];
    }

    private static SwitchProgress Of(string name, IEnumerable<IEnumerable<ReplicaStatus>> groups)
    {
        var isDone = true;
        var outdated = new SortedSet<NodeId>();
        var absent = new SortedSet<NodeId>();
        foreach (var answers in groups)
        {
            var working = answers.Where(replica => replica.Role is not (ReplicaRole.OutOfService or ReplicaRole.Outside)).ToList();
            var nodes = working.MaxBy(replica => replica.LastIndex)?.Nodes ?? [];
            var own = working.FindAll(replica => nodes.Contains(replica.Node));
            isDone &= nodes.Count > 0 && own.Count(replica => replica.Execution is Execution.Once) == nodes.Count;
            outdated.UnionWith(own.Where(replica => replica.Execution is Execution.Everywhere).Select(replica => replica.Node));
            absent.UnionWith(nodes.Except(own.Select(replica => replica.Node)));
        }

        return new SwitchProgress(name, isDone, [.. outdated], [.. absent]);
    }
}
