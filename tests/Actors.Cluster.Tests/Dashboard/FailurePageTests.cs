using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>The dashboard and the tool while the nodes of <c>actors up</c> fail.</summary>
[Collection(nameof(Undisturbed))]
[Gate]
public sealed class FailurePageTests(ITestOutputHelper output) : IDisposable
{
    private readonly Scratch _folder = new();

    public void Dispose() => _folder.Dispose();

    [SkippableFact]
    public Task A_node_that_is_cut_off_advises_no_loss_and_the_page_and_the_tool_move_to_the_majority() => WithAsync(async (up, browser) =>
    {
        var page = await browser.OpenAsync(up.Urls[2], output);
        await page.RouteAsync("**/v1/status", route => route.AbortAsync());       // as without 'up', where it knows no other node

        await page.Button("Cut off: n3").ClickAsync();

        await Expect(page.Locator("#health")).ToHaveTextAsync("n3 is cut off");
        await Expect(page.Locator("#caveat")).ToContainTextAsync("This is only the view of n3, which reaches 1 of 3 nodes");
        await Expect(page.Locator("#stuck")).ToContainTextAsync("has no quorum");
        await Expect(page.Locator("body")).Not.ToContainTextAsync("accept-loss");
        await page.KeepPictureAsync("minority");
        var alone = await RunAtAsync(up.Urls[2], "status").SucceedsAsync("this is only the view of n3");
        Assert.DoesNotContain("accept-loss", alone.Error, StringComparison.Ordinal);
        var all = string.Join(',', up.Urls.Reverse());
        await RunAtAsync(all, "put", "a", "1").SucceedsAsync();
        Assert.DoesNotContain("only the view", (await RunAtAsync(all, "status").SucceedsAsync()).Error, StringComparison.Ordinal);
        await RunAtAsync(all, "accept-loss", "--yes").FailsAsync(1, "has a primary");

        await page.UnrouteAllAsync();

        await Expect(page.Locator("#health")).ToHaveTextAsync("n3 is cut off. Writes continue.");
        await Expect(page.Locator("#caveat")).ToBeEmptyAsync();
    });

    [SkippableFact]
    public Task The_history_has_what_was_committed_and_is_the_same_at_each_node_after_restarts() => WithAsync(async (up, browser) =>
    {
        var page = await browser.OpenAsync(up.Urls[0], output);
        await page.ClickAsync("text=Start writing");
        await Expect(page.Locator("#writer .figure")).ToHaveTextAsync(new Regex(@"^\d\d+ writes"));
        var leader = (await page.TextContentAsync("#picture [data-role=leads] .name"))!;
        var events = page.Locator("#events");

        await page.Button($"Cut off: {leader}").ClickAsync();
        await Expect(events).ToContainTextAsync($"{leader} was left out of default.");
        await Expect(events).ToContainTextAsync(new Regex(@"Callers at n\d waited up to [\d.]+ s"));
        await page.Button($"Reconnect: {leader}").ClickAsync();
        await Expect(events).ToContainTextAsync($"{leader} is a member of default.");
        await page.ClickAsync("text=Stop writing");

        var before = await page.HistoryAsync();
        output.WriteLine(string.Join('\n', before));
        Assert.Contains(before, line => line.EndsWith($" UTC{leader} was cut off.", StringComparison.Ordinal));
        Assert.Contains(before, line => line.EndsWith($"{leader} was reconnected.", StringComparison.Ordinal));
        Assert.Contains(before, line => line.Contains($"in place of {leader}", StringComparison.Ordinal));
        Assert.DoesNotContain(before, line => Regex.IsMatch(line, $"(?<!{leader}) was left out"));
        await page.CloseAsync();
        await up.WholeAsync();
        await up.CommandAsync("restart", "--rolling").SucceedsAsync();
        await up.CommandAsync("kill", "n1").SucceedsAsync();

        IPage[] pages = [await browser.OpenAsync(up.Urls[1], output), await browser.OpenAsync(up.Urls[2], output)];
        await RealCluster.UntilAsync("both nodes show the same history, with all earlier lines", async () =>
        {
            var (one, other) = (await pages[0].HistoryAsync(), await pages[1].HistoryAsync());
            return one.SequenceEqual(other) && !before.Except(one).Any() ? one : null;
        });
    });

    [Fact]
    public Task The_nodes_can_send_each_message_of_their_exchange_of_histories() => RealUp.WithAsync(output, async (up, folder) =>
    {
        await up.WholeAsync();

        await up.CommandAsync("restart", "--rolling").SucceedsAsync();
        await up.EndAsync(Signal.Terminate);

        var logs = Directory.GetFiles(folder.File("data"), "n*.log");
        Assert.Equal(3, logs.Length);
        Assert.DoesNotContain(logs.SelectMany(File.ReadLines), line => line.Contains("Serialization failed", StringComparison.Ordinal));
    });

    [SkippableFact]
    public Task A_page_at_localhost_outlives_its_node_keeps_the_focus_and_is_old_without_nodes() => WithAsync(async (up, browser) =>
    {
        var page = await browser.OpenAsync(up.Urls[0].Replace("127.0.0.1", "localhost", StringComparison.Ordinal), output);
        List<string> actions = [];
        page.Request += (_, request) => actions.AddRange(request.Method == "POST" ? [request.Url.Split('/')[^1]] : []);

        await page.Button("Kill: n1").PressAsync("Enter");
        await Expect(page.Button("Start again: n1")).ToBeFocusedAsync();
        await Expect(page.Locator("#health")).ToHaveTextAsync("n1 is down. Writes continue.");
        await page.Keyboard.PressAsync("Tab");
        await page.Keyboard.PressAsync("Enter");
        await page.Button("Slow disk: n2").DblClickAsync(new() { Delay = 100 });
        await Expect(page.StateOf("n2")).ToHaveTextAsync("slow disk");
        Assert.Equal(["n1?do=kill", "n2?do=slow"], actions);

        await up.CommandAsync("kill", "n2").SucceedsAsync();
        await up.CommandAsync("kill", "n3").SucceedsAsync();
        await Expect(page.Locator("#health")).ToHaveTextAsync("No node answers");
        await Expect(page.Locator("#caveat")).ToContainTextAsync(new Regex(@"All of this page is old.* \d\d:\d\d:\d\d UTC"));
        await Expect(page.StateOf("n3")).ToHaveTextAsync("unknown");
        await page.KeepPictureAsync("lost");

        await up.CommandAsync("start", "n2").SucceedsAsync();
        await Expect(page.Locator("#health")).ToHaveTextAsync("n2 is cut off, or most nodes are down");
    });

    private Task<CommandResult> RunAtAsync(string nodes, params string[] arguments) =>
        NodeProgram.RunAsync(_folder.Path, [.. arguments, "--at", nodes]);

    private async Task WithAsync(Func<RealUp, Browser, Task> test)
    {
        Needs.Chromium();
        await using var browser = await Browser.StartAsync();
        await RealUp.WithAsync(output, async (up, _) =>
        {
            await up.WholeAsync();
            await test(up, browser);
        });
    }
}
