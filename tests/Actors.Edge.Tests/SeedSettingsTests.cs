using Actors.Edge.Hosting;
using Actors.Edge.Settings;
using Actors.Hosting;
using Actors.Replication;
using Akka.Configuration;

namespace Actors.Edge.Tests;

/// <summary>The settings of a node in a network with seeds.</summary>
public sealed class SeedSettingsTests
{
    private const string Seeds = "seeds = [\"127.0.0.1:4051\"], initial-nodes = [n1, n2, n3], address = \"127.0.0.1:4054\", zone = eu/a";
    private const string Edge = "viewers = \"127.0.0.1:8090\", peers = \"127.0.0.1:8191\"";

    [Theory]
    [InlineData("e1", "", true)]
    [InlineData("n1", "", false)]
    [InlineData("e1", "control = [e1, n2, n3]", false)]
    [InlineData("n1", "control = [n2]", true)]
    public void An_edge_holds_copies_only_if_it_is_named_for_the_control_group(string name, string control, bool holdsNone)
    {
        var (node, network) = Read($"{Seeds}, node = {name}, edges {{ {Edge}\n{control} }}");

        Assert.Equal((holdsNone, "eu"), (node.Joining.IsEdge, network.Self!.Region));
        Assert.Equal(control.Length > 0 ? Placing.Members : Placing.Copies, Assert.Single(node.Groups).Placing);
    }

    [Fact]
    public void A_node_may_name_regions_whose_edges_have_not_joined()
    {
        var (node, network) = Read($$"""
            {{Seeds}}, edges { networks.us = ["192.0.2.0/24"], distributions.a { origin = "http://a", shield = us } }
            """);

        Assert.Null(network.Self);
        Assert.Equal("", node.Joining.EdgeAddresses);
    }

    [Theory]
    [InlineData(Seeds + ", edges.viewers = \"127.0.0.1:8090\"", "actors.edges.peers is missing")]
    [InlineData(Seeds + ", edges { " + Edge + ", peers = \"127.0.0.1:4054\" }", "uses 127.0.0.1:4054, which another listener has too")]
    [InlineData(Seeds + ", edges { " + Edge + ", peers = \"192.0.2.1:8191\" }", "actors.edges.peers")]
    [InlineData(Seeds + ", edges { " + Edge + ", nodes.e1 { " + Edge + " } }", "both give the addresses of this edge")]
    [InlineData(Seeds + ", edges.memory = 1 GiB, broadcast.edges.dissemination = plumtree", "edges with seeds use no broadcast")]
    [InlineData("nodes.e1 = \"127.0.0.1:4054\", edges { control = [e1], " + Edge + " }", "actors.edges.viewers needs actors.seeds")]
    public void A_wrong_setting_is_refused_by_its_name(string settings, string error) =>
        Assert.Contains(error, Assert.Throws<ConfigurationException>(() => Read(settings)).Message, StringComparison.Ordinal);

    private static (NodeSettings Node, NetworkSettings Network) Read(string settings) => NetworkService.Read(
        ConfigurationFactory.ParseString($"actors {{ cluster = test, node = e1, data-directory = data\n{settings}\n}}"), null);
}
