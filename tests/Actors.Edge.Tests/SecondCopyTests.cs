using Actors.Edge.Simulation;

namespace Actors.Edge.Tests;

public sealed class SecondCopyTests
{
    private static readonly string[] Targets = [.. Enumerable.Range(0, 100).Select(i => $"/{i}")];

    [Theory]
    [InlineData("second-copy = on", 0, 0)]
    [InlineData("second-copy = on, shield = us", 0, 0)]
    [InlineData("", 15, 45)]
    public void The_loss_of_an_edge_costs_the_origin_nothing_with_a_second_copy(string settings, int least, int most)
    {
        using var network = new TestNetwork(settings);
        GetAll(network, "e1");
        Assert.Equal(Targets.Length, network.Asked.Count);
        network.Node("e2").Crash();
        network.Node("e4").Crash();

        GetAll(network, "e3");

        Assert.InRange(network.Asked.Count, least, most);
    }

    [Fact]
    public void An_edge_that_returns_without_its_copies_takes_them_from_its_deputies()
    {
        using var network = new TestNetwork("second-copy = on");
        GetAll(network, "e1");
        network.Node("e2").Crash();
        network.Node("e2").Restart();
        network.Wait(5);

        GetAll(network, "e2");

        Assert.Empty(network.Asked);
    }

    [Fact]
    public void An_invalidation_removes_both_copies()
    {
        using var network = new TestNetwork("second-copy = on");
        GetAll(network, "e1");
        network.Content = "new";

        network.Invalidate("/*");

        Assert.Equal(["new"], GetAll(network, "e2").Distinct());
    }

    [Fact]
    public void The_second_copy_is_of_the_same_variant_and_its_offer_never_reaches_the_origin()
    {
        using var network = new TestNetwork("second-copy = on", layout: SimEdges.In("eu", "eu"));
        network.Origin = (asked, answer) => answer.Headers.Add(
            asked.Target == "/private" ? "Cache-Control" : "Vary", asked.Target == "/private" ? "private" : "Accept-Language");
        Assert.All(Targets, target => network.Get("e1", target, "Accept-Language: de, en;q=0.5"));
        network.Get("e1", "/private");
        network.Wait(1);
        network.Node("e1").Crash();

        Assert.All(Targets, target => network.Get("e2", target, "Accept-Language: de, en;q=0.5"));

        Assert.Equal(Targets.Length + 1, network.Asked.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_deleted_object_stays_deleted_after_its_404_has_expired_and_after_the_loss_of_its_owner(bool losesNotices)
    {
        using var network = new TestNetwork("second-copy = on, obey-reloads = on", layout: SimEdges.In("eu", "eu"));
        var edges = network["e1"].Node.Edges.All;
        var id = network.Distribution.Id;
        var owned = Targets.Where(target => Fetching.Owners.InOrder(edges, id + target).First().Name == "e1").Take(5).ToList();
        Assert.All(owned, target => Assert.Equal("old", network.Get("e1", target)));
        network.Wait(1);
        network.LosesNotices = losesNotices;
        network.Origin = (_, answer) => answer.StatusCode = System.Net.HttpStatusCode.NotFound;
        Assert.All(owned, target => Assert.Equal("404", network.Get("e1", target, "Cache-Control: no-cache")));

        network.Wait(15);
        Assert.All(owned, target => Assert.Equal("404", network.Get("e1", target)));

        network.LosesNotices = false;
        network.Wait(2);
        network.Node("e1").Crash();
        Assert.All(owned, target => Assert.Equal("404", network.Get("e2", target)));
    }

    private static List<string> GetAll(TestNetwork network, string edge)
    {
        network.Asked.Clear();
        var answers = Targets.Select(target => network.Get(edge, target)).ToList();
        network.Wait(1);
        return answers;
    }
}
