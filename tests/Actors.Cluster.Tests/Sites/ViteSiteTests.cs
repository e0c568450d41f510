using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>An application that Vite builds, behind the preset <c>single-page</c>. Its origin is nginx, which states no times.</summary>
[Trait("Part", "sites")]
public sealed class ViteSiteTests(ITestOutputHelper output) : IDisposable
{
    private const string DeepLink = "/orders/17?tab=items";

    private readonly Scratch _folder = new();
    private readonly int _port = Ports.FreeInARow(1);

    public void Dispose() => _folder.Dispose();

    [LongTheory]
    [InlineData(EdgeKind.Network)]
    [InlineData(EdgeKind.Serve)]
    public async Task A_redeploy_without_an_invalidation_reaches_returning_viewers_new_ones_and_an_open_tab(EdgeKind kind)
    {
        Needs.Chromium();
        Needs.Nginx();
        Needs.Vite();
        await DeployAsync("first", "rgb(255, 0, 0)");
        using var origin = new SiteServer(ConfigureNginx(), _folder, output);
        await origin.StartAsync(_port);
        await SiteEdge.WithAsync(kind, new("single-page", $"http://127.0.0.1:{_port}"), output, async edge =>
        {
            await using var browser = await Browser.StartAsync();
            var openTab = await browser.OpenAsync(edge.Url + DeepLink, output);
            var returning = await browser.OpenAsync(edge.Url + "/", output);
            await ShowsAsync(openTab, $"first page at {DeepLink}", "rgb(255, 0, 0)");
            await ShowsAsync(returning, "first page at /", "rgb(255, 0, 0)");

            await DeployAsync("second", "rgb(0, 0, 255)");

            await RealCluster.UntilAsync("the new version", async () =>
            {
                await returning.GotoAsync("about:blank");       // a link, unlike a reload, may use the browser's copy
                await returning.GotoAsync(edge.Url + "/");
                return await returning.InnerTextAsync("h1") is "second page at /" and var title ? title : null;
            });
            await ShowsAsync(returning, "second page at /", "rgb(0, 0, 255)");
            await OpensCartAsync(returning, "second cart");
            await ShowsAsync(await browser.OpenAsync(edge.Url + DeepLink, output), $"second page at {DeepLink}", "rgb(0, 0, 255)");

            // The tab asks for a script that the deploy has deleted. It must get no HTML, and then loads the new version.
            var missing = await openTab.RunAndWaitForResponseAsync(() => openTab.ClickAsync("button"), "**/assets/cart-*.js");
            Assert.Equal(404, missing.Status);
            await ShowsAsync(openTab, $"second page at {DeepLink}", "rgb(0, 0, 255)");
            await OpensCartAsync(openTab, "second cart");
        });
    }

    private static async Task ShowsAsync(IPage page, string title, string color)
    {
        await Expect(page.Locator("h1")).ToHaveTextAsync(title);
        await Expect(page.Locator("h1")).ToHaveCSSAsync("color", color);
    }

    private static async Task OpensCartAsync(IPage page, string text)
    {
        await page.ClickAsync("button");
        await Expect(page.Locator("output")).ToHaveTextAsync(text);
    }

    /// <summary>Vite empties the folder <c>dist</c>, and gives each script and style a new name.</summary>
    private async Task DeployAsync(string version, string color)
    {
        await File.WriteAllTextAsync(_folder.File("index.html"), """
            <!doctype html><title>Orders</title><h1></h1><button>Cart</button><output></output>
            <script type="module" src="/main.js"></script>
            """);
        await File.WriteAllTextAsync(_folder.File("main.js"), $$"""
            import "./style.css";
            addEventListener("vite:preloadError", () => location.reload());
            document.querySelector("button").onclick = async () => (await import("./cart.js")).show();
            document.querySelector("h1").textContent = `{{version}} page at ${location.pathname}${location.search}`;
            """);
        await File.WriteAllTextAsync(_folder.File("cart.js"), $$"""
            export const show = () => document.querySelector("output").textContent = "{{version}} cart";
            """);
        await File.WriteAllTextAsync(_folder.File("style.css"), $"h1 {{ color: {color} }}");
        await NodeProgram.RunAsync(["vite", "build"], _folder.Path).SucceedsAsync();
    }

    private string[] ConfigureNginx()
    {
        File.WriteAllText(_folder.File("nginx.conf"), $$"""
            daemon off; master_process off; pid nginx.pid; error_log stderr;
            events { }
            http {
                types { text/html html; text/css css; text/javascript js; }
                access_log server.log;
                client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
                server { listen 127.0.0.1:{{_port}}; root dist; }
            }
            """);
        return ["nginx", "-p", _folder.Path, "-c", "nginx.conf"];
    }
}
