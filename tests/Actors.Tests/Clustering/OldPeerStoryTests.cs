using Actors.Clustering;
using Actors.Replication;
using Actors.Swarms;
using Actors.Wire;

namespace Actors.Tests.ClusteringTests;

/// <summary>Only the last release is a peer.</summary>
public sealed class OldPeerStoryTests
{
    private const string Advice = "and is refused: upgrade it to 0.5.0 first, or stop all nodes and upgrade them together";

    [Theory, Gate]
    [InlineData(null, "n1 runs Actors 0.4.0+da6a42f ")]
    [InlineData("0.4.1", "n1 runs Actors 0.4.1 ")]
    public void A_node_stays_out_of_an_older_cluster_and_says_why_until_that_has_the_last_release(string? named, string cause)
    {
        using var cluster = new SimCluster(1, Older(SimSettings.Of(1), named is null ? null : Version.Parse(named))).Begin();

        var newcomer = cluster.Add("n2", SimSettings.Of(1));
        cluster.Wait(10);
        Assert.Equal(cause + Advice, newcomer.Local.Condition);
        Assert.Null(newcomer.Local.Identity);

        Restart(cluster["n1"], Last(SimSettings.Of(1)));
        cluster.Wait(10);
        Assert.Equal(("", true), (newcomer.Local.Condition, newcomer.Local.IsRegistered));
    }

    [Fact]
    public void An_older_node_joins_only_after_its_upgrade_and_disturbs_no_other()
    {
        using var cluster = new SimCluster(1, SimSettings.Of(3)).Begin();

        var older = cluster.Add("n4", Older(SimSettings.Of(3)));
        cluster.Wait(20);
        Assert.Null(cluster.Root.Node(older.Name));
        Assert.All(cluster.Members.Take(3), member => Assert.Equal("", member.Local.Condition));

        Restart(older, Last(SimSettings.Of(3)));
        cluster.Wait(10);
        Assert.Equal(NodeState.Active, cluster.Root.Node(older.Name)?.State);
    }

    [Fact]
    public void A_cluster_of_the_last_release_is_whole_after_the_upgrade_of_each_node()
    {
        var current = SimSettings.Of(3).WithKeyspace("orders", 1);
        using var cluster = new SimCluster(1, Last(current)).Begin();

        foreach (var member in cluster.Members)
        {
            Restart(member, current);
            cluster.Wait(3);
            cluster.Settle();
            Assert.All(cluster.Members, each => Assert.Equal("", each.Local.Condition));
        }
    }

    [Theory]
    [InlineData("0.4.1", "this client runs Actors 0.4.1 and is refused: upgrade it to 0.5.0 or later")]
    [InlineData("0.5.0", "")]
    [InlineData(null, "")]
    public void A_client_is_refused_when_it_names_an_older_release(string? release, string refusal)
    {
        using var cluster = new SimCluster(1, SimSettings.Of(1)).Begin();
        var visit = new Visit("", 0, 0, Searches: false, []) { Release = release is null ? null : Version.Parse(release) };

        var welcome = cluster["n1"].Node.Root!.Greeter.Reception.Answer(RootFields.Decode(RootFields.Encode(visit.Write), Visit.Read));

        Assert.Equal((refusal, refusal.Length == 0), (welcome.Trouble, welcome.Id != 0));
    }

    [Fact]
    public void A_node_names_the_release_that_is_being_built() =>
        Assert.Equal(VersionNames.Own, $"Actors {ReleaseVersions.Own}");

    private static SimSettings Last(SimSettings settings) => Running(settings, $"{ReleaseVersions.OldestPeer}", GroupLevel.Base, null);

    private static SimSettings Older(SimSettings settings, Version? named = null) =>
        Running(settings, "0.4.0+da6a42f", GroupLevel.Base - 1, named);

    private static SimSettings Running(SimSettings settings, string version, int level, Version? named) => settings with
    {
        Parts = parts => parts with
        {
            Cluster = parts.Cluster! with { Release = named },
            Environment = shipped => shipped with
            {
                LevelKnown = level,
                Labels = new Dictionary<string, string> { [NodeStatus.LibraryLabel] = version },
            },
        },
    };

    private static void Restart(SimMember member, SimSettings settings)
    {
        member.Settings = settings;
        member.Start();
    }
}
