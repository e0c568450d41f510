using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.ReplicationTests;

/// <summary>The cluster's own groups are founded by the first nodes. New nodes may take the place of all founders among these.</summary>
public sealed class GrowingClusterTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly NodeId[] Old = [new("n1"), new("n2"), new("n3")];
    private static readonly NodeId[] New = [new("a1"), new("a2"), new("a3")];

    private readonly Simulation _simulation;
    private readonly HashSet<NodeId> _primaries = [];
    private NodeId[] _nodes = Old;

    public GrowingClusterTests()
    {
        var options = new SimGroupOptions { Observer = message => _primaries.UnionWith(message is Append append ? [append.From.Node] : []) };
        _simulation = new Simulation(seed: 1, options.Apply());
    }

    public void Dispose() => _simulation.Dispose();

    [Fact]
    public void New_first_nodes_use_the_group_on_the_old_nodes_although_these_answer_late()
    {
        Grow();

        Assert.Equal("old", ValueAt(New[0]));
        Assert.Empty(_primaries.Intersect(New));
    }

    [Fact]
    public void New_first_nodes_that_have_heard_of_the_group_found_none_when_they_restart_alone()
    {
        Grow();

        foreach (var node in _nodes)
            _simulation.Node(node).Crash();
        foreach (var node in New)
            _simulation.Node(node).Restart();
        _simulation.RunFor(TimeSpan.FromMinutes(3));

        Assert.Empty(_primaries.Intersect(New));
    }

    [Theory]
    [InlineData(true, 0, 2)]
    [InlineData(false, 3, 5)]
    public void The_founder_waits_only_for_a_further_node_that_is_silent(bool isRunning, int atLeastSeconds, int atMostSeconds)
    {
        _nodes = [.. Old, new("n4")];
        Add(_nodes);
        if (!isRunning)
            _simulation.Node(_nodes[^1]).Crash();

        _simulation.RunUntil(() => _primaries.Count > 0, Patience);

        Assert.InRange(_simulation.Now.TotalSeconds, atLeastSeconds, atMostSeconds);
    }

    /// <summary>The old nodes found the group and write a register. Then they restart with the new nodes in their settings, and the new nodes start.</summary>
    private void Grow()
    {
        Add(Old);
        RegisterOutcome? written = null;
        RegisterAt(Old[0]).Write(new GroupId("register"), 0, "old"u8.ToArray(), (outcome, _) => written = outcome);
        _simulation.RunUntil(() => written is not null, Patience);
        Assert.Equal(RegisterOutcome.Written, written);

        _nodes = [.. New, .. Old];
        foreach (var node in Old)
        {
            _simulation.Node(node).Crash();
            _simulation.Node(node).Restart();
        }

        Add(New);
        _simulation.Network.Partition(Old);
        _simulation.RunFor(TimeSpan.FromSeconds(2));
        _simulation.Heal();
        _simulation.RunFor(TimeSpan.FromSeconds(5));
    }

    private void Add(NodeId[] nodes)
    {
        _simulation.Network.ReplicaName = _ => ReplicationNode.Name;
        foreach (var node in nodes)
        {
            _simulation.AddNode(node.Value, context => SimGroup.Run(
                _simulation, context, _nodes, [ReplicatedRegister.GroupOn(ReplicatedRegister.Views, _nodes[..3]) with { HasDefaultMembers = true }], GroupLevel.Newest));
        }
    }

    private string ValueAt(NodeId node)
    {
        string? value = null;
        RegisterAt(node).Read(new GroupId("register"), read => value = read is { } found ? System.Text.Encoding.UTF8.GetString(found.Value.Span) : "no answer");
        _simulation.RunUntil(() => value is not null, Patience);
        return value!;
    }

    private ReplicatedRegister RegisterAt(NodeId node) => new(_simulation.Node(node).Actor(ReplicationNode.Name), ReplicatedRegister.Views);
}
