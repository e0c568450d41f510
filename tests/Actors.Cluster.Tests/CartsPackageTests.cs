using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>An application that has only the packages gets the page and the commands.</summary>
public sealed partial class PackageTests
{
    [LongFact]
    public async Task The_carts_sample_built_from_the_packages_has_the_page_and_the_commands_of_an_operator()
    {
        Needs.Chromium();
        var program = await BuildFromPackagesAsync("Actors.Carts");
        var ports = Ports.Free(6).Select(port => FormattableString.Invariant($"{port}")).ToArray();
        var urls = ports[3..].Select(port => $"http://127.0.0.1:{port}").ToArray();
        var nodes = Enumerable.Range(0, 3).Select(i => new Carts.NodeProcess(
            [NodeProgram.DotNet, "exec", program, $"n{i + 1}", _scratch.Path, .. ports[..3], ports[3 + i]], _scratch.File($"n{i + 1}.log")))
            .ToArray();
        try
        {
            await nodes[0].AskAsync("add 7 apples");
            Assert.Equal("apples pears", await nodes[1].AskAsync("add 7 pears"));
            Assert.Equal("apples pears", await nodes[2].AskAsync("show 7"));
            await RealCluster.UntilAsync("all nodes are members and have a URL", async () =>
                (await ActorsAsync("status")).Output is var status && urls.All(status.Contains) && status.Split(" backup ").Length == 3
                    ? status
                    : null);

            await ShowPageAsync(urls[2]);
            Assert.Matches("apples.*\n.*pears", (await ActorsAsync("journal", "events", "cart-7").SucceedsAsync()).Output);
            await ActorsAsync("put", "a", "1", "--group", "persistence").FailsInOneLineAsync(2, "has a state machine of its own");
            await ActorsAsync("backup", "carts.backup", "--group", "persistence").SucceedsAsync("group 'persistence' of cluster 'shop'");
            await ActorsAsync("transfer", "n1", "--group", "persistence").SucceedsAsync();
            await ActorsAsync("verify", "--group", "persistence").SucceedsAsync();

            nodes[0].Kill();
            nodes[1].Kill();
            await RealCluster.UntilAsync("the accepted loss", async () =>       // n3 first has to miss its primary
                await ActorsAsync("accept-loss", "--yes", "--group", "persistence") is { ExitCode: 0 } accepted ? accepted : null);
            Assert.Matches("apples.*\n.*pears", (await ActorsAsync("journal", "events", "cart-7").SucceedsAsync()).Output);
            Assert.Contains("group persistence lost data", (await ActorsAsync("status").SucceedsAsync()).Output, StringComparison.Ordinal);
        }
        finally
        {
            foreach (var node in nodes)
                node.Dispose();
            foreach (var log in Directory.GetFiles(_scratch.Path, "n?.log"))
                output.WriteLine($"{log}:\n{string.Join('\n', File.ReadLines(log).TakeLast(20))}");
        }

        async Task<CommandResult> ActorsAsync(params string[] arguments)
        {
            var result = await NodeProgram.RunAsync(_scratch.Path, [.. arguments, "--at", string.Join(',', urls)]);
            output.WriteLine($"actors {string.Join(' ', arguments)}: {result}");
            return result;
        }
    }

    private async Task ShowPageAsync(string url)
    {
        await using var browser = await Browser.StartAsync();
        var page = await browser.OpenAsync(url, output);
        await Expect(page.Locator("#health")).ToHaveTextAsync("All 3 nodes serve");
        await Expect(page.Locator("#cluster-title")).ToHaveTextAsync("Group persistence");
        await Expect(page.Locator("#picture [data-role=leads] .name")).ToBeVisibleAsync();
        await Expect(page.GetByText("cart-7").First).ToBeVisibleAsync();
        if (Environment.GetEnvironmentVariable("ACTORS_SCREENSHOTS") is { } folder)
            await page.ScreenshotAsync(new() { Path = Path.Combine(folder, "carts.png"), FullPage = true });
    }
}
