using System.Text.Json.Nodes;

namespace Actors.Cluster.Tests;

/// <summary>The access log of real edges, with GoAccess and logrotate.</summary>
public sealed class EdgeAccessLogTests(ITestOutputHelper output) : IDisposable
{
    private const string JsonFormat =
        """{"time":"%dT%tZ","address":"%h","host":"%v","method":"%m","target":"%U","protocol":"%H","status":"""
        + "\"%s\",\"bytes\":\"%b\",\"microseconds\":\"%D\",\"cache\":\"%C\",\"referer\":\"%R\",\"agent\":\"%u\"}";

    private readonly Scratch _folder = new();

    private string Log => Path.Combine(Directory.CreateDirectory(_folder.File("logs")).FullName, "access.log");

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public Task GoAccess_reads_the_misses_hits_and_refusals_of_a_network_as_json() =>
        RealEdges.WithAsync(output, 2, $"actors.edges.access-log {{ file = \"{Log.Escaped()}\", format = json }}", async (network, _) =>
        {
            await network.RunAsync("distribution", "create", "default-time=1d", "--origin", network.Origin, "hosts=site.test");
            foreach (var host in new[] { "site.test", "site.test", "other.test" })
                await network.GetAsync(1, $"http://{host}/clip.mp4", ("User-Agent", "a (\"b\")"));
            await network.RunAsync("stop", "e1");

            Assert.Equal(
                ["200 hit", "200 miss", "421 bypass"],
                File.ReadLines(Log).Select(line => JsonNode.Parse(line)!).Select(line => $"{line["status"]} {line["cache"]}").Order());
            await AssertReadAsync(3, Log, "--date-format=%Y-%m-%d", "--time-format=%T", $"--log-format={JsonFormat}");
        });

    [LongFact]
    public Task GoAccess_finds_each_request_after_logrotate_has_run_under_load() => WithEdgeAsync(async (edge, port) =>
    {
        await File.WriteAllTextAsync(_folder.File("rotate.conf"), $"{Log} {{\nrotate 9\n}}\n");
        for (var i = 0; i < 3; i++)
        {
            var load = SizedOrigin.LoadAsync(port, 100, 5_000);
            await RealCluster.UntilAsync("a new file", () => File.Exists(Log));
            SystemTool.Run("/usr/sbin/logrotate", "--force", "--state", _folder.File("rotate.state"), _folder.File("rotate.conf"));
            await load;
        }

        await StopAsync(edge);
        await AssertReadAsync(15_000, [.. Directory.GetFiles(_folder.File("logs")), "--log-format=COMBINED"]);
    });

    [LongFact]
    public Task A_full_disk_costs_only_whole_lines_and_they_are_counted() => WithEdgeAsync(async (edge, port) =>
    {
        Needs.RootAndMounts();
        using var disk = new SmallDisk(megabytes: 1);
        using var http = new HttpClient();
        disk.Mount(_folder.File("logs"));
        await SizedOrigin.LoadAsync(port, 100, 20_000);
        var dropped = await RealCluster.UntilAsync("each line is written or counted", async () =>
        {
            var metrics = (await http.GetStringAsync($"http://127.0.0.1:{port + 1}/metrics")).Split('\n');
            var count = metrics.Last(line => line.Contains("access_log_dropped", StringComparison.Ordinal)).Split(' ')[^1];
            return count == $"{20_000 - File.ReadLines(Log).Count()}" ? count : null;
        });
        disk.MoveBack();
        await SizedOrigin.LoadAsync(port, 100, 10);

        await StopAsync(edge);
        Assert.Contains("No space left on device", edge.Log, StringComparison.Ordinal);
        await AssertReadAsync(20_010 - int.Parse(dropped, null), Log, "--log-format=COMBINED");
    });

    [LongFact]
    public Task A_file_that_hangs_delays_no_viewer() => WithEdgeAsync(async (edge, port) =>
    {
        SystemTool.Run("mkfifo", Log);
        await SizedOrigin.LoadAsync(port, 100, 40_000);
        using var http = new HttpClient();
        Assert.Matches(@"access_log_dropped\S* [1-9]", await http.GetStringAsync($"http://127.0.0.1:{port + 1}/metrics"));
        await StopAsync(edge);
    });

    private static async Task StopAsync(LoggedProcess edge)
    {
        edge.Send(Signal.Terminate);
        Assert.Equal(0, await edge.EndAsync(TimeSpan.FromSeconds(30)));
    }

    private async Task WithEdgeAsync(Func<LoggedProcess, int, Task> test)
    {
        await using var origin = await SizedOrigin.StartAsync();
        await origin.WithEdgeAsync(_folder, $"access-log.file = \"{Log.Escaped()}\"", test);
    }

    private async Task AssertReadAsync(int requests, params string[] arguments)
    {
        string[] command = ["goaccess", .. arguments, "--no-global-config", "--no-term-resolver", "-o", "report.json"];
        await NodeProgram.RunAsync(command, _folder.Path).SucceedsAsync();
        var report = JsonNode.Parse(await File.ReadAllTextAsync(_folder.File("report.json")))!["general"]!;
        Assert.Equal((requests, 0), ((int)report["valid_requests"]!, (int)report["failed_requests"]!));
    }
}
