using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Actors.Cluster.Tests;

/// <summary>A delivery network of real processes with many viewers.</summary>
[Collection(nameof(Undisturbed))]
public sealed class EdgeLoadTests(ITestOutputHelper output)
{
    private readonly ConcurrentDictionary<string, int> _confirmed = [];
    private readonly ConcurrentQueue<(string Edge, DateTimeOffset From, int Version)> _promised = [];
    private readonly ConcurrentQueue<string> _contradictions = [];
    private volatile int _version;
    private int _answers;

    [LongFact]
    public Task Six_hundred_viewers_at_twelve_edges_cause_one_request_for_a_film_and_for_each_live_part() => RealEdges.WithAsync(output, 12, "actors { edges.peer-timeout = 60 s, broadcast.edges.dissemination = plumtree }", async (network, _) =>
    {
        var host = await network.RunAsync("distribution", "create", "--origin", network.Origin, "shield=eu");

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
        var seed = int.TryParse(Environment.GetEnvironmentVariable("SEED"), out var given) ? given : Random.Shared.Next();
        output.WriteLine($"SEED={seed}");
        await using var origin = await StartOriginAsync();
        await network.RunAsync("distribution", "create", "--origin", origin.Urls.Single(), "hosts=site.test", "shield=eu", "when-cut-off=ask");

        var faults = BreakAsync(network, new Random(seed));
        await Task.WhenAll([faults, ChangeAsync(network, faults), .. network.Edges.Select(edge => ReadAsync(network, edge, faults))]);

        output.WriteLine($"{_answers} answers, {_version} invalidations, {_promised.Count} times an edge was missing");
        Assert.Empty(_contradictions);
        Assert.NotEmpty(_promised);
        Assert.True(_answers > _version && _confirmed.Count == 4);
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

    private async Task ChangeAsync(RealEdges network, Task faults)
    {
        for (; !faults.IsCompleted; await Task.Delay(300))
        {
            var version = Interlocked.Increment(ref _version);
            var edges = (await network.PostAsync("/v1/distributions/site.test/invalidations?wait=edges", version % 2 == 0 ? "/*" : "tag:all"))["edges"]!;
            foreach (var edge in edges["confirmed"]!.AsArray())
                _confirmed[(string)edge!] = version;
            foreach (var edge in edges["missing"]!.AsArray())
                _promised.Enqueue(((string)edge!["name"]!, (DateTimeOffset)edge["holdsFrom"]!, version));
        }
    }

    /// <summary>20 requests a second, whether the edge answers or not.</summary>
    private async Task ReadAsync(RealEdges network, int edge, Task faults)
    {
        var reads = new List<Task>();
        for (; !faults.IsCompleted; await Task.Delay(50))
            reads.Add(ReadOnceAsync($"/{reads.Count % 3}"));
        await Task.WhenAll(reads);

        async Task ReadOnceAsync(string path)
        {
            var least = _promised.Where(each => each.Edge == $"e{edge}" && each.From <= DateTimeOffset.UtcNow).Select(each => each.Version).Append(_confirmed.GetValueOrDefault($"e{edge}")).Max();
            if (await Task.WhenAny([network.GetAsync(edge, $"http://site.test{path}")]) is not { IsCompletedSuccessfully: true } read || await read is not ['v', .. var version])
                return;
            Interlocked.Increment(ref _answers);
            if (int.Parse(version, CultureInfo.InvariantCulture) < least)
                _contradictions.Enqueue($"e{edge} answered {path} with version {version} after {least}");
        }
    }

    /// <summary>The origin is slow, so that fetches overlap invalidations.</summary>
    private async Task<WebApplication> StartOriginAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var origin = builder.Build();
        origin.Run(async context =>
        {
            var content = $"v{_version}";
            await Task.Delay(100);
            context.Response.Headers["Cache-Tag"] = "all";
            await context.Response.WriteAsync(content);
        });
        await origin.StartAsync();
        return origin;
    }
}
