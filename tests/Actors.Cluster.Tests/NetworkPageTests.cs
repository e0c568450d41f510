using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>The page of a delivery network, in a real browser.</summary>
public sealed class NetworkPageTests(ITestOutputHelper output)
{
    private const string News = "http://shop.test/news/a";

    [LongFact]
    public Task A_distribution_is_created_invalidated_changed_and_deleted_and_its_edge_shows_the_hit_ratio()
    {
        Needs.Chromium();
        return RealEdges.WithAsync(output, 2, "actors.edges { peer-timeout = 30 s, stage-time = 1 s }", async (network, _) =>
        {
            await using var browser = await Browser.StartAsync();
            var page = await browser.OpenAsync(network.Up.Urls[^1], output);
            await Expect(page.Locator("#picture h3")).ToHaveTextAsync(["eu", "us"]);

            await page.ClickAsync("#add-distribution");
            await SubmitAsync(page, $"origin = \"{network.Origin}\"");
            await Expect(page.Locator("#settings .bad")).ToContainTextAsync("distribution.preset is missing: choose one of application");
            await SubmitAsync(page, $"preset = static, origin = \"{network.Origin}\", hosts = [\"<img src=x>\"]");
            await Expect(page.Locator("#settings .bad")).ToContainTextAsync("'<img src=x>', which is not a host name");
            await ChangeAsync(page, $"preset = static, origin = \"{network.Origin}\", hosts = [shop.test]");
            var first = await network.GetAsync(1, News);
            for (var hit = 0; hit < 3; hit++)
                Assert.Equal(first, await network.GetAsync(1, News));
            await Expect(page.Locator("#picture .ratio")).ToHaveTextAsync(["75 % hits", "no requests yet"]);

            await page.ClickAsync("[aria-label='Invalidate shop.test']");
            await ChangeAsync(page, "/news/*");
            Assert.NotEqual(first, await network.GetAsync(1, News));

            await page.ClickAsync("[aria-label='Change shop.test']");
            await ChangeAsync(page, (await page.InputValueAsync("#settings textarea")).Replace("shop.test", "store.test", StringComparison.Ordinal));
            await page.ClickAsync("[aria-label='Change store.test']");
            await page.ClickAsync("#delete-distribution");
            await page.ClickAsync("text=Really delete?");
            await Expect(page.Locator("#distributions-note")).ToHaveTextAsync("There are no distributions yet.");
        });
    }

    private static async Task SubmitAsync(IPage page, string text)
    {
        await page.FillAsync("dialog[open] textarea", text);
        await page.ClickAsync("dialog[open] .main");
    }

    private static async Task ChangeAsync(IPage page, string text)
    {
        await SubmitAsync(page, text);
        await Expect(page.Locator("#confirmation")).ToHaveTextAsync("2 edges have confirmed the change.");
    }
}
