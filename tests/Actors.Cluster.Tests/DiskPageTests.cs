using System.Text.RegularExpressions;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>What the page and the metrics show of disks that fill up, and of a state transfer.</summary>
public sealed partial class DiskPageTests(ITestOutputHelper output)
{
    [LongFact]
    public async Task The_page_warns_of_little_space_and_shows_a_state_transfer_as_the_gauge_does()
    {
        Needs.Chromium();
        using var files = new Scratch();
        var reserve = new DriveInfo(files.Path).AvailableFreeSpace / 10 * 6;
        await File.WriteAllTextAsync(files.File("slow.conf"), $$"""
            actors.cluster = demo
            actors.disk-reserve = {{reserve}}
            actors.groups.orders { log-limit-bytes = 1 MiB, transfer-bytes-per-second = 64 KiB }
            """);
        await using var browser = await Browser.StartAsync();
        await RealUp.WithAsync(output, async (up, _) =>
        {
            await up.WholeAsync();
            var page = await browser.OpenAsync(up.Urls[0], output);
            await Expect(page.Locator("#warnings")).ToContainTextAsync("the disk of n1 has room for only");

            await page.ClickAsync("[aria-label='Kill: n3']");
            await up.WholeAsync(members: 2);
            var value = new string('x', 30_000);
            for (var key = 0; key < 200; key++)
                Assert.Equal(204, (await up.Nodes[0].SendAsync(HttpMethod.Put, $"/v1/groups/orders/keys/{key}", value)).Status);
            await page.ClickAsync("[aria-label='Start again: n3']");

            await RealCluster.UntilAsync("the gauge of the transfer", async () =>
                Gauge().IsMatch((await up.Nodes[0].SendAsync(HttpMethod.Get, "/metrics")).Body) ? "" : null);
            await Expect(page.Locator("#transfers")).ToContainTextAsync("n3 fetches the state of orders: ");
        }, config: files.File("slow.conf"));
    }

    [GeneratedRegex("""actors_transfer_progress\{[^}]*member="n3"[^}]*\} 0""")]
    private static partial Regex Gauge();
}
