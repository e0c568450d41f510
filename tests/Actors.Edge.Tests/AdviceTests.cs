using Actors.Edge.Serving;

namespace Actors.Edge.Tests;

/// <summary>What <c>actors logs</c> advises, and what happens when the operator follows it.</summary>
public sealed class AdviceTests
{
    private const string Cookie = "Cookie: id=1";
    private const string Anonymous = "Accept: */*";

    [Theory]
    [InlineData("max-age=1", Anonymous, true)]
    [InlineData("", Anonymous, true)]
    [InlineData("no-cache", Anonymous, false)]
    [InlineData("private", Anonymous, false)]
    [InlineData("no-store", Anonymous, false)]
    [InlineData("", Cookie, false)]
    [InlineData("public, max-age=1", Cookie, false)]
    public void A_min_time_is_proposed_exactly_where_it_saves_requests(string control, string header, bool helps)
    {
        using var network = new TestNetwork("default-time = 1 s");
        Answer(network, control);
        var before = FetchesOfFive(network, header);
        var proposed = SummaryOf(network).ProposedSeconds;

        network.Set($"min-time = {proposed ?? 8} s");

        Assert.Equal((helps, helps), (proposed is not null, FetchesOfFive(network, header) < before));
    }

    [Fact]
    public void The_log_names_the_header_that_has_prevented_a_copy_and_a_stated_lifetime_helps()
    {
        using var network = new TestNetwork("preset = static");
        Assert.Equal(5, FetchesOfFive(network, "X-Hop: 1"));
        Assert.Equal("X-Hop", SummaryOf(network).PersonalHeader);

        Answer(network, "public, max-age=60");

        Assert.Equal(1, FetchesOfFive(network, "X-Hop: 1"));
    }

    [Fact]
    public void A_min_time_leaves_the_lifetime_of_the_origin_to_a_viewer_with_a_cookie()
    {
        using var network = new TestNetwork("min-time = 1 h");
        Answer(network, "public, max-age=60");
        for (var minute = 0; minute < 2; minute++, network.Wait(60))
            Assert.Equal(1, FetchesOfFive(network, Cookie));
    }

    private static void Answer(TestNetwork network, string control) =>
        network.Origin = (_, response) => response.Headers.TryAddWithoutValidation("Cache-Control", control);

    private static PathSummary SummaryOf(TestNetwork network) =>
        PathSummary.Sum(TestNetwork.Edges.SelectMany(edge => network[edge].Edge!.Follower.Sites.Log.Summaries)).Single();

    private static int FetchesOfFive(TestNetwork network, string header)
    {
        network.Asked.Clear();
        for (var i = 0; i < 5; i++, network.Wait(2))
            network.Get("e1", "/a", header);
        return network.Asked.Count;
    }
}
