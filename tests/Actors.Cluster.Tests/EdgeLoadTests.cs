namespace Actors.Cluster.Tests;

/// <summary>A delivery network of real processes with many viewers.</summary>
[Collection(nameof(Undisturbed))]
public sealed class EdgeLoadTests(ITestOutputHelper output)
{
    [LongFact]
    public Task Six_hundred_viewers_at_twelve_edges_cause_one_request_for_a_film_and_for_each_live_part() => RealEdges.WithAsync(output, 12, "actors { edges.peer-timeout = 60 s, broadcast.edges.dissemination = plumtree }", async (network, _) =>
    {
        var host = await network.RunAsync("distribution", "create", "default-time=1d", "--origin", network.Origin, "shield=eu");

        await CrowdAsync("/clip.mp4", ("Range", "bytes=700000-"));
        for (var i = 0; i < 3; i++)
            await CrowdAsync($"/live/part{(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 500) + 1}.m4s");

        async Task CrowdAsync(string path, params (string, string)[] headers)
        {
            var answers = await Task.WhenAll(Enumerable.Range(0, 600).Select(viewer => network.GetAsync(1 + (viewer % 12), $"http://{host}{path}", headers)));
            Assert.Equal(1, (await network.OriginRequestsAsync())[path]);
            Assert.Equal([await network.GetAsync(network.Origin + path, headers)], answers.Distinct());
        }
    });

    [LongFact]
    public Task No_answer_contradicts_a_confirmation_while_edges_are_killed_paused_and_cut_off() => RealEdges.WithAsync(output, 4, "actors.edges { edge-lease = 2 s, peer-timeout = 500 ms }", async (network, _) =>
    {
        var seed = Chaos.Seed(output);
        await using var site = await ChangingSite.StartAsync();
        await network.RunAsync("distribution", "create", "default-time=1d",
            "--origin", site.Origin, $"hosts={ChangingSite.Host}", "shield=eu", "when-cut-off=ask");

        var faults = BreakAsync(network, new Random(seed));
        await Task.WhenAll([faults, ChangeAsync(network, site, faults), .. network.Edges.Select(edge => ReadAsync(network, site, edge, faults))]);

        output.WriteLine($"{site}");
        site.Check(edges: 4);
        Assert.NotEqual(0, site.Promises);
    });

    private static async Task BreakAsync(RealEdges network, Random random)
    {
        var faults = new[] { ("kill", "start"), ("pause", "resume"), ("cut", "mend") };
        foreach (var (fault, cure) in faults.Concat(faults).OrderBy(_ => random.Next()))
        {
            var edge = $"e{1 + random.Next(4)}";
            await Task.Delay(random.Next(1_000));
            await network.PostAsync($"/v1/up/nodes/{edge}?do={fault}");
            await Task.Delay(2_000 + random.Next(3_000));
            await (cure == "start" ? network.RunAsync(cure, edge) : (Task)network.PostAsync($"/v1/up/nodes/{edge}?do={cure}"));
        }
    }

    private static async Task ChangeAsync(RealEdges network, ChangingSite site, Task faults)
    {
        for (; !faults.IsCompleted; await Task.Delay(300))
        {
            var (version, target) = site.Change();
            site.Invalidated(version, await network.PostAsync(ChangingSite.Invalidations, target));
        }
    }

    /// <summary>20 requests a second, whether the edge answers or not.</summary>
    private static async Task ReadAsync(RealEdges network, ChangingSite site, int edge, Task faults)
    {
        var reads = new List<Task>();
        for (; !faults.IsCompleted; await Task.Delay(50))
            reads.Add(site.ReadAsync($"e{edge}", $"/{reads.Count % 3}", path => network.GetAsync(edge, $"http://{ChangingSite.Host}{path}")));
        await Task.WhenAll(reads);
    }
}
