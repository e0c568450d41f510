using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Actors.Cluster.Tests;

/// <summary>The backups in an archive, which a running cluster continues.</summary>
/// <param name="get">Reads a path of the API.</param>
/// <param name="post">Sends a body to a path of the API.</param>
internal sealed class ArchivedBackups(string folder, Func<string, Task<JsonNode>> get, Func<string, string, Task<string>> post)
{
    /// <summary>No full backup is due, so the stored chain of increments continues.</summary>
    public const string Schedule = "backup { every = 36500 d, increment-every = 1 s }";

    /// <summary>The time of a point that has all writes so far.</summary>
    public async Task<string> NextPointAsync()
    {
        // The next point may have begun before the last write.
        var count = Points().Count;
        await RealCluster.UntilAsync("two more points", () => Points().Count >= count + 2);
        var time = DateTime.ParseExact(Points()[^1][..19], "yyyyMMdd-HHmmss-fff", CultureInfo.InvariantCulture);
        return time.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
    }

    public async Task RequireNoDamageAsync()
    {
        var backups = (await RunAsync(new { kind = "check" }))["backups"]!.AsArray();
        Assert.NotEmpty(backups);
        Assert.All(backups, backup => Assert.Equal("", (string?)backup!["damage"]));
    }

    public async Task<JsonNode> RunAsync(object order)
    {
        var begun = JsonNode.Parse(await post("backups/runs", JsonSerializer.Serialize(order)))!;
        var ended = await RealCluster.UntilAsync($"the end of {order}", async () =>
            await get($"backups/runs/{begun["id"]}?wait-ms=5000") is var run && (string?)run["state"] != "running" ? run : null);
        Assert.True((string?)ended["state"] == "done", $"{order}: {ended}");
        return ended;
    }

    private List<string> Points() =>
    [
        .. from file in new DirectoryInfo(folder).EnumerateFiles("*.json", SearchOption.AllDirectories)
           where file.Directory!.Name is "backups" or "points"
           orderby file.Name
           select file.Name,
    ];
}
