using System.Collections.Concurrent;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>The SDK's template of Blazor Server at two origins. A circuit lives in the memory of one of them.</summary>
[Trait("Part", "sites")]
public sealed class BlazorSiteTests(ITestOutputHelper output, BlazorSiteTests.Application application)
    : IClassFixture<BlazorSiteTests.Application>
{
    private const string Cookie = "edge-origin";

    [LongTheory]
    [InlineData(EdgeKind.Network)]
    [InlineData(EdgeKind.Serve)]
    public async Task Each_viewer_keeps_one_origin_with_a_WebSocket_over_HTTP2_and_moves_only_when_that_origin_dies(EdgeKind kind)
    {
        Needs.Chromium();
        var port = Ports.FreeInARow(2);
        using Scratch folderA = new(), folderB = new();
        using var a = new SiteServer(await application.CommandLineAsync("a", port), folderA, output);
        using var b = new SiteServer(await application.CommandLineAsync("b", port + 1), folderB, output);
        await a.StartAsync(port);
        await b.StartAsync(port + 1);
        var site = new SiteEdge.Site("application", $"http://127.0.0.1:{port}")
        {
            Settings = $"""origin = ["http://127.0.0.1:{port}", "http://127.0.0.1:{port + 1}"], sticky-cookie = {Cookie}""",
        };
        await SiteEdge.WithAsync(kind, site, output, async edge =>
        {
            await using var browser = await Browser.StartAsync();
            var viewers = new Dictionary<string, Viewer>();     // by origin
            await RealCluster.UntilAsync("a viewer at each origin", async () =>
            {
                var viewer = await Viewer.OpenAsync(browser, $"{edge.Url}/circuit", output);
                if (!viewers.TryAdd(await viewer.Page.InnerTextAsync("#rendered"), viewer))
                    await viewer.Page.CloseAsync();
                return viewers.Count == 2 ? viewers : null;
            });

            foreach (var (origin, viewer) in viewers)
            {
                for (var visit = 0; visit < 5; visit++)
                {
                    await viewer.CountsAsync(origin, to: 1);
                    await viewer.Page.ReloadAsync();
                }

                await viewer.CountsAsync(origin, to: 1);
                Assert.Equal(Enumerable.Repeat(200, 6), viewer.Handshakes);
                Assert.Contains(await viewer.Page.Context.CookiesAsync(), cookie => cookie is { Name: Cookie, Secure: true });
                await Expect(viewer.Page.Locator("#cookies")).ToContainTextAsync("theme=dark");
                await Expect(viewer.Page.Locator("#cookies")).Not.ToContainTextAsync(Cookie);
            }

            // The template's script reloads the page when it finds that the circuit is gone.
            a.Kill();
            await viewers["a"].CountsAsync("b", to: 1);
            await viewers["b"].CountsAsync("b", to: 2);
        });
    }

    /// <summary>The published application. The tests of the class share it.</summary>
    public sealed class Application : IDisposable
    {
        private const string Page = """
            @page "/circuit"
            @rendermode InteractiveServer
            @inject IConfiguration Settings
            <p id="@(RendererInfo.IsInteractive ? "circuit" : "waiting")">@Settings["Origin"]</p>
            <button id="count" @onclick="() => count++">@count</button>
            @code { int count; }
            """;

        // Only the first request renders this, and not the circuit.
        private const string Footer = """
            @inject IConfiguration Settings
            <p id="rendered">@Settings["Origin"]</p>
            <p id="cookies">@Context.Request.Headers.Cookie.ToString()</p>
            @code {
                [CascadingParameter] HttpContext Context { get; set; } = null!;
                protected override void OnInitialized() => Context.Response.Cookies.Append("theme", "dark");
            }
            """;

        private readonly Scratch _folder = new();
        private Task? _published;

        /// <summary>The first origin that starts writes the key for cookies into <c>HOME</c>, and the other one shares it.</summary>
        public async Task<string[]> CommandLineAsync(string name, int port)
        {
            await (_published ??= PublishAsync());
            return
            [
                "env", $"HOME={_folder.Path}", NodeProgram.DotNet, _folder.File("out/Shop.dll"), "--contentRoot", _folder.File("out"),
                "--urls", $"http://127.0.0.1:{port}", "--Origin", name,
            ];
        }

        public void Dispose() => _folder.Dispose();

        private async Task PublishAsync()
        {
            await DotNetAsync("new blazor --name Shop --output . --interactivity Server --no-https --no-restore --no-update-check");
            await File.WriteAllTextAsync(_folder.File("Components/Pages/Circuit.razor"), Page);
            await File.AppendAllTextAsync(_folder.File("Components/Layout/MainLayout.razor"), Footer);
            await DotNetAsync("publish --output out --disable-build-servers");
        }

        private Task<CommandResult> DotNetAsync(string arguments) =>
            NodeProgram.RunAsync([NodeProgram.DotNet, .. arguments.Split(' ')], _folder.Path, TimeSpan.FromMinutes(10)).SucceedsAsync();
    }

    /// <param name="Handshakes">The status of each WebSocket: 200 over HTTP/2, and 101 over HTTP/1.1.</param>
    private sealed record Viewer(IPage Page, ConcurrentQueue<int> Handshakes)
    {
        public static async Task<Viewer> OpenAsync(Browser browser, string url, ITestOutputHelper output)
        {
            var viewer = new Viewer(await browser.OpenAsync("about:blank", output), []);
            var tools = await viewer.Page.Context.NewCDPSessionAsync(viewer.Page);
            tools.Event("Network.webSocketHandshakeResponseReceived").OnEvent +=
                (_, handshake) => viewer.Handshakes.Enqueue(handshake!.Value.GetProperty("response").GetProperty("status").GetInt32());
            await tools.SendAsync("Network.enable");
            await viewer.Page.GotoAsync(url);
            return viewer;
        }

        /// <summary>Clicks once. The page and its circuit must be from the same origin.</summary>
        public async Task CountsAsync(string origin, int to)
        {
            await Expect(Page.Locator("#circuit")).ToHaveTextAsync(origin);
            await Expect(Page.Locator("#rendered")).ToHaveTextAsync(origin);
            await Page.ClickAsync("#count");
            await Expect(Page.Locator("#count")).ToHaveTextAsync($"{to}");
        }
    }
}
