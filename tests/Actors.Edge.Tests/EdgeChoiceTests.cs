using Actors.Edge.Peers;
using Actors.Edge.Settings;
using CsCheck;

namespace Actors.Edge.Tests;

/// <summary>Which edges DNS names, after probes and with weights.</summary>
public sealed class EdgeChoiceTests
{
    private static readonly TimeSpan Never = Timeout.InfiniteTimeSpan;

    [Theory]
    [InlineData(-1, NetworkStatus.Unreachable)]
    [InlineData(300, "slow")]
    public void Probes_take_an_edge_out_and_bring_it_back(int delayMs, string state)
    {
        using var network = new TestNetwork();
        network.Wait(10);

        network.PublicDelays["e4"] = TimeSpan.FromMilliseconds(delayMs);
        network.Wait(14);
        Assert.Equal((state, "e5"), (network.StatusOf("e4").State, Named(network, "us")));

        network.PublicDelays.Clear();
        network.Wait(10);
        Assert.Equal("e4 e5", Named(network, "us"));
    }

    [Fact]
    public void A_node_has_forgotten_the_edges_when_they_vanish_without_leaving_and_no_other_one_has_settings()
    {
        using var network = new TestNetwork();
        network.Wait(2);
        var known = NetworkStatus.Of(network["c1"].Node);
        var empty = known with { Edges = [] };
        var leaving = known with { Edges = [known.Edges[0] with { State = NetworkStatus.Leaving }] };

        Assert.True(empty.HasForgottenEdgesOf(known));
        Assert.True((known with { Edges = [known.Edges[0] with { Revision = 0 }] }).HasForgottenEdgesOf(known));
        Assert.False((known with { Edges = [known.Edges[0]] }).HasForgottenEdgesOf(known));
        Assert.False(empty.HasForgottenEdgesOf(leaving));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_closed_HTTPS_port_takes_an_edge_out(bool wasOpen)
    {
        var edges = TestNetwork.Settings.Edges.Select(edge => edge with { Tls = new(edge.Name, 443) });
        var layout = TestNetwork.Settings with { Edges = [.. edges] };
        using var network = new TestNetwork(layout: layout) { CanConnect = (_, to) => to is not { Host: "e4", Port: 443 } };
        if (!wasOpen)
        {
            network.Node("c1").Crash();
            network.Node("c1").Restart();
        }

        network.Wait(20);
        Assert.Equal((NetworkStatus.Unreachable, "e5"), (network.StatusOf("e4").State, Named(network, "us")));

        network.CanConnect = (_, _) => true;
        network.Wait(10);
        Assert.Equal("e4 e5", Named(network, "us"));
    }

    [Fact]
    public void An_address_that_no_probe_has_reached_only_warns()
    {
        using var network = new TestNetwork();
        network.PublicDelays["e4"] = Never;
        network.Node("c1").Crash();
        network.Node("c1").Restart();

        network.Wait(25);

        Assert.Equal("e4 e5", Named(network, "us"));
        Assert.Equal(["has never answered c1 at e4:80, so DNS names that address untested"], network.StatusOf("e4").Warnings);
    }

    [Fact]
    public void When_no_edge_is_reachable_the_nearest_ones_are_still_named()
    {
        using var network = new TestNetwork();
        network.Wait(5);
        foreach (var edge in TestNetwork.Edges)
            network.PublicDelays[edge] = Never;

        network.Wait(15);

        Assert.Equal((NetworkStatus.Unreachable, "e4 e5"), (network.StatusOf("e4").State, Named(network, "us")));
    }

    [Fact]
    public void An_edge_with_another_domain_gets_neither_viewers_nor_work()
    {
        using var network = new TestNetwork(settingsAt: own => own.Node == "e4" ? own with { Domain = "other.test" } : own);

        Assert.Equal((NetworkStatus.OtherDomain, "e5"), (network.StatusOf("e4").State, Named(network, "us")));
        Assert.Contains("has domain = other.test", Assert.Single(network.StatusOf("e4").Warnings), StringComparison.Ordinal);
        Assert.All(Enumerable.Range(0, 20), i => network.Get("e5", $"/{i}"));
        Assert.DoesNotContain(network.Asked, asked => asked.Edge == "e4");
    }

    [Fact]
    public void An_edge_with_the_weight_0_gets_no_viewers_by_DNS_or_redirects()
    {
        using var network = new TestNetwork("redirect = on", own => own with
        {
            Edges = [.. own.Edges.Select(edge => edge.Name == "e4" && own.Node == "e4" ? edge with { Weight = 0 } : edge)],
        });

        Assert.Equal("e5", Named(network, "us"));
        foreach (var viewer in Enumerable.Range(1, 10))
        {
            network.Viewer = System.Net.IPAddress.Parse($"198.51.100.{viewer}");
            Assert.Contains(".e5.", network.Send("e1", "GET", "/", "Accept: text/html").Headers.Location!.Host, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Each_edge_gets_the_share_of_its_weight_when_a_viewer_takes_any_address_of_an_answer()
    {
        const int Answers = 2_000;
        Gen.Select(Gen.Int[1, EdgeAddress.MaxWeight].Array[1, 6], Gen.Int).Sample((weights, seed) =>
        {
            EdgeStatus[] edges = [.. weights.Select((weight, i) => Edge($"{i}") with { Weight = weight })];
            var choice = new EdgeChoice(new NetworkStatus("cdn.test", [], edges), new Random(seed));

            var answers = Enumerable.Range(0, Answers).Select(_ => choice.TwoOf(choice.For(["eu"]))).ToList();

            Assert.All(edges, edge => Assert.Equal(
                (double)edge.Weight / weights.Sum(), answers.Average(named => named.Contains(edge) ? 1.0 / named.Length : 0), 0.04));
            Assert.True(2 * weights.Max() > weights.Sum() || answers.TrueForAll(named => named.Length == 2));
        }, iter: 20);

        static EdgeStatus Edge(string name) =>
            new(name, "eu", "", NetworkStatus.Serving, 1, null, 0, default, new Dictionary<string, double>(), [], []);
    }

    private static string Named(TestNetwork network, string region) => string.Join(
        ' ', new EdgeChoice(NetworkStatus.Of(network["c1"].Node), new Random(1)).For([region]).Select(edge => edge.Name).Order());
}
