using Microsoft.Playwright;

namespace Actors.Cluster.Tests;

/// <summary>Debian's Chromium, driven by Playwright.</summary>
internal sealed class Browser : IAsyncDisposable
{
    private const int LimitMs = 30_000;

    private readonly IPlaywright _playwright;
    private readonly IBrowser _browser;

    private Browser(IPlaywright playwright, IBrowser browser) => (_playwright, _browser) = (playwright, browser);

    public static async Task<Browser> StartAsync()
    {
        var playwright = await Playwright.CreateAsync();
        return new Browser(playwright, await Chromium.LaunchAsync(playwright));
    }

    /// <summary>Opens a page. Errors of its scripts go to <paramref name="output"/>.</summary>
    public async Task<IPage> OpenAsync(string url, ITestOutputHelper output)
    {
        var page = await _browser.NewPageAsync(new BrowserNewPageOptions { ViewportSize = new ViewportSize { Width = 1280, Height = 800 }, IgnoreHTTPSErrors = true });
        page.SetDefaultTimeout(LimitMs);
        Assertions.SetDefaultExpectTimeout(LimitMs);
        page.PageError += (_, error) => output.WriteLine($"error in {url}: {error}");
        await page.GotoAsync(url);
        return page;
    }

    public async ValueTask DisposeAsync()
    {
        await _browser.DisposeAsync();
        _playwright.Dispose();
    }
}
