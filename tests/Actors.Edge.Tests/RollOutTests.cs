using System.Net;

namespace Actors.Edge.Tests;

public sealed class RollOutTests
{
    [Fact, Gate]
    public void New_settings_reach_one_edge_of_each_region_first_and_all_after_the_stage()
    {
        using var network = new TestNetwork { Origin = (asked, response) => response.Content = new StringContent(asked.Origin) };
        network.Warm();

        network.Set("origin = \"http://next\"", inStages: true);
        network.Wait(28);
        Assert.Equal(["first", "first", "next", "first", "next"], network.GetAtOnce(TestNetwork.Edges, "/a"));

        network.Wait(5);
        Assert.Equal(["next"], network.GetAtOnce(TestNetwork.Edges, "/a").Distinct());
    }

    [Fact]
    public void Settings_that_cause_errors_are_withdrawn_and_bring_no_invalidated_copy_back()
    {
        using var network = new TestNetwork { Origin = (asked, response) => response.StatusCode = asked.Origin == "broken" ? HttpStatusCode.InternalServerError : HttpStatusCode.OK };
        network.Warm();
        network.Set("origin = \"http://broken\"", inStages: true);
        network.Content = "new";
        network.Invalidate("/a");

        Assert.Equal(["500", "500", "500"], network.GetAtOnce(["e3", "e3", "e3"], "/a"));
        network.Wait(3);

        Assert.StartsWith("3 of 3 requests failed at e3, e5", network.Distribution.Stopped, StringComparison.Ordinal);
        Assert.Equal("new", network.Get("e3"));
    }

    [Fact]
    public void An_edge_keeps_its_last_good_settings_also_over_a_restart_and_says_why()
    {
        using var network = new TestNetwork();

        Assert.Equal("there is no shop.pem", network.Set("certificate = shop").Refusals["e1"]);
        network.Node("e1").Crash();
        network.Node("e1").Restart();
        Assert.Equal("old", network.Get("e1"));

        network.Content = "new";
        network.Invalidate("/*");
        Assert.Equal("new", network.Get("e1"));
        Assert.EndsWith("there is no shop.pem", Assert.Single(network.StatusOf("e1").Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_distribution_without_its_certificate_is_still_served_in_plain_text()
    {
        using var network = new TestNetwork("certificate = shop");

        Assert.Equal("old", network.Get("e1"));
        Assert.Single(network.StatusOf("e1").Warnings);
    }

    [Fact]
    public void New_times_keep_the_copies()
    {
        using var network = new TestNetwork("""behaviors = [{ path = "/api/*", origin = "http://api" }]""");
        network.Warm();
        network.Content = "new";

        network.Set("""behaviors = [{ path = "/api/*", origin = "http://api" }, { path = "/images/*", min-time = 1 h }]""");

        Assert.Equal("old", network.Get("e1"));
    }

    [Fact]
    public void A_deleted_distribution_is_served_nowhere()
    {
        using var network = new TestNetwork();
        network.Warm();

        network.Change(control => control.DeleteAsync(TestNetwork.Host));

        Assert.Equal(["421"], network.GetAtOnce(TestNetwork.Edges, "/a").Distinct());
    }
}
