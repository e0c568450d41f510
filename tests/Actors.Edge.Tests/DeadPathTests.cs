namespace Actors.Edge.Tests;

public sealed class DeadPathTests
{
    private static readonly string[] America = TestNetwork.Edges[3..];

    private int _objects;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Misses_go_through_another_region_until_the_direct_path_works_again(bool isSilent)
    {
        using var network = new TestNetwork("origin-timeout = 1 s");
        Break(network, America, isSilent);
        Miss(network, rounds: 12);

        Assert.Equal(["old"], Miss(network, rounds: 8).Distinct());
        Assert.DoesNotContain(network.Asked, asked => America.Contains(asked.Edge));

        Break(network, [], isSilent);
        network.Wait(31);
        Miss(network, rounds: 8);
        Assert.Equal(8, network.Asked.Count(asked => America.Contains(asked.Edge)));
    }

    [Fact]
    public void While_one_request_tries_a_dead_path_again_the_others_keep_the_detour()
    {
        var paths = new Fetching.DeadPaths(TimeSpan.FromSeconds(30));
        paths.Missed("o", TimeSpan.Zero);
        Assert.False(paths.Contains("o", TimeSpan.Zero));
        paths.Missed("o", TimeSpan.Zero);
        Assert.False(paths.Contains("o", TimeSpan.FromSeconds(30)));

        paths.Tried("o", TimeSpan.FromSeconds(30));

        Assert.True(paths.Contains("o", TimeSpan.FromSeconds(59)));
    }

    [Fact]
    public void An_origin_that_is_silent_for_all_gets_one_request_for_each_miss()
    {
        using var network = new TestNetwork("origin-timeout = 1 s");
        Miss(network, rounds: 8);
        Break(network, TestNetwork.Edges, isSilent: true);

        Assert.Equal(["504"], Miss(network, rounds: 20).Distinct());
        Assert.Equal(40, network.Asked.Count);
    }

    private static void Break(TestNetwork network, string[] edges, bool isSilent)
    {
        network.LatencyMs = asked => edges.Contains(asked.Edge) ? 60_000 : 20;
        network.Origin = (asked, _) =>
        {
            if (!isSilent && edges.Contains(asked.Edge))
                throw new HttpRequestException(HttpRequestError.ConnectionError);
        };
    }

    /// <summary>In each round, each region is asked for a new object.</summary>
    /// <returns>The answers in America.</returns>
    private List<string> Miss(TestNetwork network, int rounds)
    {
        network.Asked.Clear();
        var answers = new List<string>();
        for (var round = 0; round < rounds; round++, network.Wait(0.5))
        {
            network.Get("e1", $"/{_objects++}");
            answers.Add(network.Get("e4", $"/{_objects++}"));
        }

        return answers;
    }
}
