using System.Text.Json.Nodes;
using Actors.Edge.Control;
using Actors.Edge.Peers;
using Actors.Edge.Simulation;
using Actors.TestKit;
using Xunit.Abstractions;

namespace Actors.Edge.Tests;

/// <summary>Networks with the regions r0 to r9. The gate has 30 edges, and a long run 100.</summary>
public sealed class LargeNetworkTests(ITestOutputHelper output)
{
    private const int Regions = 10;

    private static readonly int Count = Tiers.Current is Tier.Long ? 100 : 30;
    private static readonly string[] Edges = [.. Enumerable.Range(1, Count).Select(n => $"e{n}")];
    private static readonly string[] FirstRegion = Edges[..(Count / Regions)];
    private static readonly string[] Others = Edges[(Count / Regions)..];

    [Fact, Gate]
    public void The_messages_of_an_edge_do_not_grow_with_the_network()
    {
        var (few, many) = (Measure(20), Measure(Count));

        Assert.InRange(many.Messages, 1, 1.2 * few.Messages);
        Assert.InRange(many.ReportBytes, 1, 1.2 * few.ReportBytes);

        (double Messages, int ReportBytes) Measure(int count)
        {
            const int Seconds = 10;
            using var network = Start(count: count);
            var ends = new List<string>();
            network.Simulation.Network.Arrived += (from, to, _) => ends.AddRange([from.Node.Id.Value, to.Node.Id.Value]);
            network.Wait(Seconds);
            var messages = ends.Where(node => node != "c1").CountBy(node => node).Max(each => each.Value) / (double)Seconds;
            var bytes = network["c1"].Node.Edges.All.Max(edge => Json.Write(edge.Report).Length);
            output.WriteLine($"{count} edges: the busiest sends and gets {messages} messages a second; a report has {bytes} bytes");
            return (messages, bytes);
        }
    }

    [Fact, Gate]
    public void An_invalidation_holds_within_the_bound_also_in_a_region_that_is_cut_off()
    {
        using var network = Start("when-cut-off = ask, shield = r0");
        network.Warm();
        Partition(network, FirstRegion);
        network.Content = "new";
        var bound = network.Simulation.Now + TestNetwork.Settings.Bound;

        var confirmation = network.Invalidate("/a");

        Assert.Equal(Others, confirmation.Confirmed);
        Assert.Equal(FirstRegion, confirmation.Missing.Where(edge => edge.HoldsFrom is not null).Select(edge => edge.Name));
        Assert.Equal(["old"], network.GetAtOnce(FirstRegion, "/a").Distinct());
        Assert.Equal(["new"], network.GetAtOnce(Others, "/a").Distinct());
        network.Simulation.RunFor(bound - network.Simulation.Now);
        Assert.Equal(["new"], network.GetAtOnce(Edges, "/a").Distinct());
    }

    [Fact, Gate]
    public void Edges_keep_their_leases_through_the_only_region_that_reaches_the_control_group()
    {
        using var network = Start();

        network.Cut("c1", Others);

        for (var half = 0; half < 30; half++)
        {
            network.Wait(0.5);
            Assert.All(Edges, edge => Assert.True(network[edge].Edge!.Follower.HasLease));
        }
    }

    [Fact, Gate]
    public void A_crowd_causes_one_fetch_before_and_after_the_shield_falls_silent_and_returns()
    {
        using var network = Start("shield = r0");
        var shield = FetcherOf(Edges);
        var rest = Edges.Except([shield]).ToList();

        var cut = Partition(network, shield);
        network.Wait(7);
        Assert.All(rest, edge => Assert.Equal([shield], SilentFor(network, edge)));
        Assert.Contains(FetcherOf(rest), FirstRegion);

        cut.End();
        network.Wait(4);
        Assert.All(rest, edge => Assert.Empty(SilentFor(network, edge)));
        Assert.Equal(shield, FetcherOf(Edges));

        string FetcherOf(IEnumerable<string> edges)
        {
            network.Invalidate("/a");
            network.Asked.Clear();
            Assert.Equal(["old"], network.GetAtOnce(edges, "/a").Distinct());
            return Assert.Single(network.Asked).Edge;
        }
    }

    [Fact, Gate]
    public void A_broken_link_is_found_without_rumours_and_misleads_no_other_edge()
    {
        using var network = Start();

        network.Cut(Edges[0], Edges[^1]);

        for (var second = 0; second < 13; second++)
        {
            network.Wait(1);
            Assert.All(Edges[1..^1], edge => Assert.Empty(SilentFor(network, edge)));
        }

        Assert.Equal([Edges[^1]], SilentFor(network, Edges[0]));
    }

    [Fact, Gate]
    public void A_roll_out_reaches_all_edges_and_an_edge_has_the_status_of_all_within_10_s()
    {
        using var network = Start();

        network.Set("min-time = 1 h", inStages: true);
        Assert.Equal(Regions, network.Distribution.FirstEdges.Count);
        network.Wait(5);

        Assert.Null(network.Distribution.Staged);
        Assert.Null(network.Distribution.Stopped);
        var revision = Assert.Single(Edges.Select(edge => network[edge].Edge!.Follower.Confirmed.Revision).Distinct());
        network.Wait(10);
        var status = NetworkStatus.Of(network["e1"].Node).Edges.ToDictionary(edge => edge.Name);
        Assert.All(status.Values, edge => Assert.Equal((NetworkStatus.Serving, revision), (edge.State, edge.Revision)));
        Assert.All(status.Values, edge => Assert.Equal(Regions, edge.RoundTrips.Keys.DistinctBy(name => status[name].Region).Count()));
    }

    [Fact]
    public void The_report_of_a_released_edge_has_no_rumours()
    {
        using var network = new TestNetwork();
        var report = JsonNode.Parse(Json.Write(network["c1"].Node.Edges.All[0].Report))!.AsObject();

        Assert.True(report.Remove("rumours"));

        Assert.Empty(Json.Read<EdgeReport>(Json.Write(report)).Rumours);
    }

    private static IEnumerable<string> SilentFor(TestNetwork network, string node) =>
        network[node].Node.Edges.All.Where(edge => !edge.IsLive).Select(edge => edge.Name);

    private static NetworkFault Partition(TestNetwork network, params string[] side) =>
        network.Simulation.Network.Partition([.. side.Select(edge => network.Node(edge).Id)]);

    /// <summary>The regions lie on a line, 10 ms apart.</summary>
    private static TestNetwork Start(string settings = "", int? count = null)
    {
        var regions = Enumerable.Range(0, Regions).SelectMany(region => Enumerable.Repeat(region, (count ?? Count) / Regions)).ToList();
        var layout = SimEdges.In(regions.Select(region => $"r{region}")) with { StageTime = TimeSpan.FromSeconds(1) };
        var network = new TestNetwork(settings, layout: layout);
        foreach (var (from, here) in layout.Edges.Zip(regions))
        {
            foreach (var (to, there) in layout.Edges.Zip(regions).Where(other => other.Second != here))
            {
                var delay = TimeSpan.FromMilliseconds(10 * Math.Abs(here - there));
                network.Simulation.Network.SetFaults(new(from.Name), new(to.Name), new() { MinDelay = delay, MaxDelay = 1.2 * delay });
            }
        }

        return network;
    }
}
