using System.Text.Json;
using static Actors.Cluster.Tests.ExpectedJson;

namespace Actors.Cluster.Tests;

/// <summary>Three nodes and a client node go from <see cref="ClubProgram"/> on 0.4.0 to <see cref="ErasingClubProgram"/>.</summary>
[Collection(nameof(Undisturbed))]
public sealed class ReleasedErasureTests(ITestOutputHelper output) : IDisposable
{
    private const int ClientNode = 4;
    private const int Members = 24;

    /// <summary>A timer with this delay in seconds waits through the upgrade.</summary>
    private const int Tomorrow = 86_400;

    private static readonly string Current = typeof(ErasingClubProgram).Assembly.Location;
    private static readonly string[] Ids = [.. Enumerable.Range(0, Members).Select(number => $"m{number}")];

    private readonly TemplateCluster _club = new(settings: "") { ClientNodes = [ClientNode] };
    private readonly List<string> _lines = [];

    [LongFact]
    public async Task After_a_full_stop_an_erasure_removes_what_0_4_0_has_stored()
    {
        var released = await ReleasedCommit.BuildClubAsync(ReleasedCommit.Sixth);
        await _club.WithLogsAsync(output, async () =>
        {
            await _club.StartAsync(released, 1, 2, 3, ClientNode);
            await AddLinesAsync("old");
            foreach (var id in Ids)
                await RequestAsync(HttpMethod.Post, $"/members/{id}/waiting?delay={Tomorrow}");
            _lines.Add("waiting");
            await RequestAsync(HttpMethod.Post, "/watches/watcher/end");

            foreach (var process in (int[])[ClientNode, 3, 2, 1])
                await _club.StopAsync(process);
            _club.Arguments = ["club"];
            await _club.StartAsync(Current, 1, 2, 3, ClientNode);
            await AddLinesAsync("new");
            await RequireErasureAsync(erased: Ids[0], kept: Ids[1]);
        });
    }

    public void Dispose() => _club.Dispose();

    /// <summary>Each entity takes a request with a context, and its timer fires.</summary>
    private async Task AddLinesAsync(string text)
    {
        _lines.AddRange([text, $"{text} again"]);
        foreach (var id in Ids)
            await RequestAsync(HttpMethod.Post, $"/members/{id}/{text}?user=eve");
        foreach (var id in Ids)
            await RequireLinesAsync(id, _lines);
    }

    private async Task RequireErasureAsync(string erased, string kept)
    {
        await RequestAsync(HttpMethod.Delete, $"/members/{erased}");

        await RequireLinesAsync(erased, []);
        Assert.Equal(410, (await SendAsync(HttpMethod.Post, $"/members/{erased}/old")).Status);
        await BecomesAsync("[]", () => RequestAsync(HttpMethod.Get, $"/authors/{erased}"));
        Assert.DoesNotContain("timer 'waiting'", await BacklogAsync(erased), StringComparison.Ordinal);
        Assert.Contains("timer 'waiting'", await BacklogAsync(kept), StringComparison.Ordinal);
        await RequireLinesAsync(kept, _lines);
        await RequestAsync(HttpMethod.Post, $"/members/{erased}/back?user=bob");
        await RequireLinesAsync(erased, ["back", "back again"]);

        // The timer of the watcher has gone on since 0.4.0.
        await RequestAsync(HttpMethod.Post, $"/members/watcher/end?delay={Tomorrow}");
        await RequireLinesAsync("watcher", ["end", "end seen"]);

        const int LastLines = 4;
        await BecomesAsync($"{(Members * _lines.Count) + LastLines}", () => RequestAsync(HttpMethod.Get, "/lines"));
        await BecomesAsync("""["back by bob", "back again by bob"]""", () => RequestAsync(HttpMethod.Get, $"/authors/{erased}"));
        string[] authors = ["old by nobody", "old again by nobody", "waiting by nobody", "new by eve", "new again by eve"];
        foreach (var id in Ids.Where(id => id != erased))
            await BecomesAsync(JsonSerializer.Serialize(authors), () => RequestAsync(HttpMethod.Get, $"/authors/{id}"));
    }

    private async Task<string> BacklogAsync(string id) => (await _club.RunAsync($"backlog --entity members {id}").SucceedsAsync()).Output;

    private Task RequireLinesAsync(string id, List<string> lines) =>
        BecomesAsync(JsonSerializer.Serialize(new { lines }), () => RequestAsync(HttpMethod.Get, $"/members/{id}"));

    /// <summary>Waits while a shard moves or a group has no leader. A write has a token, or is an erasure.</summary>
    private async Task<JsonElement> RequestAsync(HttpMethod method, string path)
    {
        var answer = await RealCluster.UntilAsync(
            $"an answer to {method} {path}", async () => await SendAsync(method, path) is { Status: not 503 } done ? done : null);
        Assert.True(answer.Status == 200, $"{method} {path}: {answer}");
        return JsonElement.Parse(answer.Body);
    }

    private async Task<Answer> SendAsync(HttpMethod method, string path)
    {
        using var http = new HttpNode(_club.UrlOf(1), null);
        return await http.SendAsync(method, path);
    }
}
