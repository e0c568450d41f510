using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Tests.HostingTests;

/// <summary>The health of a node while a rolling restart adds a group.</summary>
public sealed class AddedGroupHealthTests
{
    private static readonly GroupId Old = new("old"), Added = new("added");

    [Fact]
    public void A_new_group_is_degraded_while_serving_nodes_do_not_know_it()
    {
        var health = Health(Serving(Old, "n1"), Serving(Old, "n2"), Serving(Old, "n3"), Empty(Added, "n1"), Empty(Added, "n2"));

        Assert.Equal((HealthStatus.Degraded, "added: not founded until it starts on n3"), (health?.Status, health?.Description));
    }

    [Fact]
    public void A_group_is_not_excused_when_it_exists_elsewhere_or_its_nodes_are_down()
    {
        Assert.Null(Health(Serving(Old, "n1"), Serving(Old, "n2"), Serving(Old, "n3"), Empty(Added, "n1"), Serving(Added, "n2")));
        Assert.Null(Health(Serving(Old, "n1"), Empty(Added, "n1")));
        Assert.Null(Health(Serving(Old, "n1")));
    }

    private static HealthCheckResult? Health(params ReplicaStatus[] answers)
        => ReplicationHealth.OfAddedGroup(Added, answers.ToLookup(status => status.Group));

    private static ReplicaStatus Empty(GroupId group, string node)
        => new(group, new NodeId(node), ReplicaRole.Joining, default, 0, 0, 0, default, [], [], "", new Dictionary<string, string>());

    private static ReplicaStatus Serving(GroupId group, string node)
        => Empty(group, node) with { Role = ReplicaRole.Backup, LastIndex = 5, Primary = new NodeId("n2"), Members = [new NodeId(node)] };
}
