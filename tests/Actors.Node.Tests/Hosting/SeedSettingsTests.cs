using Actors.Hosting;
using Actors.Replication;
using Akka.Configuration;

namespace Actors.Tests.HostingTests;

public sealed class SeedSettingsTests
{
    private const string Seeds = "seeds = [\"127.0.0.1:1\"]\ninitial-nodes = [n1, n2, n3]\n";
    private const string Listed = "nodes { n1 = \"127.0.0.1:1\", n2 = \"127.0.0.1:2\", n4 = \"127.0.0.1:4\" }\n";

    [Theory]
    [InlineData("seeds = [\"127.0.0.1:1\"]", "actors.initial-nodes is missing")]
    [InlineData("initial-nodes = [n1, n1]", "actors.initial-nodes names n1 twice")]
    [InlineData("initial-nodes = [\"127.0.0.1:1\"]", "is not the name of a node")]
    [InlineData("initial-nodes = [n1]\nseeds = [localhost]", "actors.seeds = localhost is not an address")]
    [InlineData("initial-nodes = [n1]\nseeds = [\"shop.test:1\"]", "beyond loopback")]
    [InlineData(Seeds + "cluster-id = shop", "actors.cluster-id = shop is not an id")]
    [InlineData(Seeds + "zone = \"eu/\"", "actors.zone = eu/ is not a zone")]
    [InlineData(Seeds + "groups.g.copies = 33", "copies must be from 1 to 32")]
    [InlineData(Seeds + "groups.g { copies = 2, members = [n1, n2] }", "does not go with members")]
    [InlineData(Seeds + "groups.g.min-in-view = 4", "the number of copies (3)")]
    [InlineData(Listed + "zone = eu", "actors.zone needs actors.seeds")]
    [InlineData(Listed + "address = \"127.0.0.1:5\"", "write only one of them")]
    public void A_wrong_setting_is_refused_with_its_name(string settings, string line) =>
        Assert.Contains(line, Assert.Throws<ConfigurationException>(() => Read(settings)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(Seeds, true)]
    [InlineData(Seeds + "groups.default.copies = 1", true)]
    [InlineData(Seeds + "groups.default.members = [gone, n1]", false)]
    [InlineData(Listed, false)]
    [InlineData(Listed + "groups.default.copies = 2", true)]
    public void The_cluster_places_a_group_unless_its_members_are_named_or_listed(string settings, bool isPlaced) =>
        Assert.Equal(isPlaced ? Placing.Copies : Placing.Members, Assert.Single(Read(settings).Groups).Placing);

    [Fact]
    public void A_listed_node_without_a_group_is_no_initial_node() =>
        Assert.Equal("n1 n2", string.Join(' ', Read(Listed + "groups.default.members = [n2, n1]").Joining.InitialNodes));

    [Theory]
    [InlineData("home = us", false)]
    [InlineData("home = key", true)]
    [InlineData("survive = region", true)]
    [InlineData("copies = 5", true)]
    public void A_keyspace_may_need_nodes_that_only_the_cluster_knows(string setting, bool isHere) =>
        Assert.Equal(isHere ? 1 : 0, Assert.Single(Read($"{Seeds}zone = \"eu/a\"\nkeyspaces.k.{setting}").Keyspaces).Nodes.Count);

    private static NodeSettings Read(string settings) => ReplicationOptions.Read(ConfigurationFactory.ParseString(
        $"actors {{\ncluster = demo\nnode = n4\ndata-directory = data\ngroups.default.commit = all\n{settings}\n}}")).Validated();
}
