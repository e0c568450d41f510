using Microsoft.Playwright;

namespace Actors.Cluster.Tests;

/// <summary>What the tests of the dashboard read from a page.</summary>
internal static class Screen
{
    public static ILocator Button(this IPage page, string label) => page.Locator($"[aria-label='{label}']");

    public static ILocator StateOf(this IPage page, string node) => page.Locator($"#node-list li:has(b:text-is('{node}')) .state");

    public static async Task<List<string>> HistoryAsync(this IPage page) => [.. await page.Locator("#events li").AllTextContentsAsync()];

    /// <summary>Keeps a picture for a person, if <c>ACTORS_SCREENSHOTS</c> names a folder.</summary>
    public static async Task KeepPictureAsync(this IPage page, string name)
    {
        if (Environment.GetEnvironmentVariable("ACTORS_SCREENSHOTS") is { Length: > 0 } folder)
            await page.ScreenshotAsync(new() { Path = Path.Combine(folder, $"{name}.png"), FullPage = true });
    }
}
