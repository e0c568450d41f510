using System.Text;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>
/// Writes, reads and asks for the status through the group's own nodes. Each call runs the simulation until it has its result.
/// </summary>
/// <param name="property">The property that is broken when a wait takes too long.</param>
internal sealed class SwarmClient(Simulation simulation, SimGroup group, string property)
{
    /// <summary>The time between two looks at the group.</summary>
    public static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, string> _kept = [];

    /// <summary>Repeats a write until it is answered. The value must stay.</summary>
    public void Write(NodeId at, string key, string value)
    {
        Until(() => TryWrite(at, key, value, Patience));
        _kept[key] = value;
    }

    /// <summary>Repeats a deletion until it is answered.</summary>
    public void Delete(NodeId at, string key)
    {
        var command = KeyValueCodec.WriteCommand(new KeyValueCommand { Op = KeyValueOp.Delete, Key = Encoding.UTF8.GetBytes(key) });
        Until(() => Ask(at, complete => new Submit(command, default, Patience, complete), Patience) is { Outcome: Outcome.Ok });
        _kept.Remove(key);
    }

    /// <summary>Reads each key of <see cref="Write"/> at a node that <paramref name="at"/> chooses.</summary>
    public void RequireKept(Func<NodeId> at, string rule)
    {
        foreach (var (key, value) in _kept)
        {
            if (Read(at(), key) is var found && found != value)
                simulation.Fail(rule, $"{key} is '{found}', but '{value}' was answered");
        }
    }

    public bool TryWrite(NodeId at, string key, string value, TimeSpan limit)
    {
        var put = new KeyValueCommand { Op = KeyValueOp.Put, Key = Encoding.UTF8.GetBytes(key), Value = Encoding.UTF8.GetBytes(value) };
        var command = KeyValueCodec.WriteCommand(put);
        return Ask(at, complete => new Submit(command, default, limit, complete), limit) is { Outcome: Outcome.Ok };
    }

    private string? Read(NodeId at, string key)
    {
        GroupReply? answer = null;
        var query = KeyValueCodec.WriteQuery(new KeyValueQuery { Op = KeyValueOp.Get, Key = Encoding.UTF8.GetBytes(key) });
        Until(() => (answer = Ask(at, done => new Query(query, ReadMode.Barrier, Patience, done), Patience)) is { Outcome: Outcome.Ok });
        return AppliedHistory.ReadValue(answer!.Value);
    }

    // Null when the node does not answer, because it is paused or down.
    private GroupReply? Ask(NodeId at, Func<Action<GroupReply>, object> request, TimeSpan limit)
    {
        GroupReply? answer = null;
        group.ClientOn(at)(request(reply => answer = reply));
        var until = simulation.Now + 2 * limit;
        simulation.RunUntil(() => answer is not null || simulation.Now >= until, 3 * limit);
        return answer;
    }

    /// <summary>Hands a message to a node's replica, past the network. It does not run the simulation.</summary>
    public void Deliver(NodeId to, ReplicationMessage message)
    {
        if (simulation.Node(to) is { IsUp: true } node)
            node.Actor(ReplicationNode.Name).Tell(message, ActorRefs.NoSender);
    }

    public ReplicaStatus? Own(NodeId node) => Statuses(node).FirstOrDefault(status => status.Node == node);

    private IReadOnlyList<ReplicaStatus> Statuses(NodeId at)
    {
        IReadOnlyList<ReplicaStatus>? statuses = null;
        group.ClientOn(at)(new CollectStatus(Moment, s => statuses = s));
        simulation.RunFor(2 * Moment);
        return statuses ?? [];
    }

    public bool IsWhole()
    {
        var statuses = Statuses(group.Nodes[0]);
        foreach (var retired in statuses.Where(s => s.Role is ReplicaRole.OutOfService))
            simulation.Fail("No Replica Leaves Service", $"{retired.Node}: {retired.Fault}");
        return statuses.Count == group.Nodes.Count && statuses.Count(ReplicaStatus.Leads) == 1
            && statuses.All(s => s.Members.Count == group.Nodes.Count)
            && statuses.All(s => s.CommitIndex == statuses[0].CommitIndex && s.Epoch == statuses[0].Epoch);
    }

    public void Until(Func<bool> holds)
    {
        for (var until = simulation.Now + Limit; !holds(); simulation.RunFor(Moment))
        {
            if (simulation.Now >= until)
                simulation.Fail(property, string.Join("; ", group.Nodes.Select(Describe)));
        }

        string Describe(NodeId node) => $"{node} {Own(node)?.Role} {Own(node)?.Condition}";
    }
}
