using Actors.Edge.Simulation;
using Actors.TestKit;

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
        var owned = OwnedBy(network, "e1").Take(5).ToList();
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

    [Theory]
    [InlineData("DELETE", "max-age=60")]
    [InlineData("GET", "max-age=60")]
    [InlineData("GET", "no-store")]
    public void An_owner_that_dies_right_after_it_has_answered_with_a_change_leaves_no_old_copy(string method, string cacheControl)
    {
        using var network = WithChangedObject(out var target);
        network.Origin = (_, answer) => answer.Headers.Add("Cache-Control", cacheControl);
        var delay = TimeSpan.FromMilliseconds(200);
        network.Simulation.Network.SetFaults(new("e1"), new("e2"), new LinkFaults { MinDelay = delay, MaxDelay = delay });

        Assert.Equal("new", SendPastCache(network, method, target));
        network.Node("e1").Crash();

        Assert.Equal("new", network.Get("e2", target));
    }

    [Fact]
    public void A_write_succeeds_while_the_deputy_is_cut_off_and_the_old_copy_goes_when_it_returns()
    {
        using var network = WithChangedObject(out var target);
        network.Cut("e1", "e2");
        var began = network.Simulation.Now;

        Assert.Equal("new", SendPastCache(network, "DELETE", target));
        Assert.InRange(network.Simulation.Now - began, TimeSpan.Zero, 1.1 * TestNetwork.Settings.PeerTimeout);
        network.Simulation.Heal();
        network.Wait(5);

        Assert.Equal("new", network.Get("e2", target));
    }

    /// <summary>The owner e1 and its deputy e2 have the old object, and the origin has a new one.</summary>
    private static TestNetwork WithChangedObject(out string target)
    {
        var network = new TestNetwork("second-copy = on, obey-reloads = on, methods = all", layout: SimEdges.In("eu", "eu"));
        target = OwnedBy(network, "e1").First();
        network.Get("e1", target);
        network.Wait(1);
        network.Content = "new";
        return network;
    }

    private static string SendPastCache(TestNetwork network, string method, string target)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{TestNetwork.Host}{target}");
        request.Headers.Add("Cache-Control", "no-cache");
        return network.Run("e1", host => SimViewer.ReadAsync(host, request));
    }

    private static IEnumerable<string> OwnedBy(TestNetwork network, string edge)
    {
        var edges = network[edge].Node.Edges.All;
        var id = network.Distribution.Id;
        return Targets.Where(target => Fetching.Owners.InOrder(edges, id + target).First().Name == edge);
    }

    private static List<string> GetAll(TestNetwork network, string edge)
    {
        network.Asked.Clear();
        var answers = Targets.Select(target => network.Get(edge, target)).ToList();
        network.Wait(1);
        return answers;
    }
}
