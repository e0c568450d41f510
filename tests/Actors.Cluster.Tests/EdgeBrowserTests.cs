using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Actors.Cluster.Tests;

/// <summary>A real browser in front of a real edge.</summary>
[Gate]
public sealed class EdgeBrowserTests : IDisposable
{
    private const string Page = """
        <!doctype html><title>Edge</title>
        <video muted preload="metadata" src="/clip.mp4"></video>
        <script>
          for (let i = 0; i < 30; i++)
            document.write(`<img src="/image/${i}.svg">`);
          const once = (target, name) => new Promise(resolve => target.addEventListener(name, resolve, { once: true }));
          const video = document.querySelector("video");
          const ready = once(video, "loadedmetadata");
          addEventListener("load", async () => {
            await ready;
            const places = [];
            for (const place of [36, 4, 25]) {
              video.currentTime = place;
              await once(video, "seeked");
              places.push(Math.round(video.currentTime));
            }
            const images = [...document.images].filter(image => image.naturalWidth === 40).length;
            await fetch(`/done?images=${images}&length=${Math.round(video.duration)}&places=${places}`, { method: "POST" });
          });
        </script>
        """;

    private readonly Scratch _scratch = new();
    private readonly int _port = Ports.FreeInARow(3);
    private int _requests;

    public void Dispose() => _scratch.Dispose();

    [SkippableFact]
    public async Task A_browser_shows_a_page_with_images_and_seeks_in_a_video()
    {
        Needs.Chromium();
        var done = new TaskCompletionSource<string>();
        await using var origin = await StartOriginAsync(query => done.TrySetResult(query));
        using var edge = new LoggedProcess([.. NodeProgram.Built, "edge", "serve", "--origin", origin.Urls.Single(), "--http-port", $"{_port + 1}"], _scratch.File("edge.log"), _scratch.Path);
        edge.Start();
        for (var visit = 1; visit <= 2; visit++)
        {
            // A new profile each time, so that the browser's own cache is empty. It may reach nothing but this machine.
            using var browser = new LoggedProcess(
                [
                    "chromium", "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run", "--disable-background-networking", "--disable-component-update",
                    "--disable-sync", "--host-resolver-rules=MAP * ~NOTFOUND , EXCLUDE 127.0.0.1", $"--user-data-dir={_scratch.File($"profile{visit}")}", "--remote-debugging-port=0",
                    $"http://127.0.0.1:{_port + 1}/",
                ],
                _scratch.File($"browser{visit}.log"), _scratch.Path);
            await UntilListeningAsync(edge);
            browser.Start();
            Assert.True(await done.Task.EndsWithinAsync(TimeSpan.FromSeconds(60)), browser.Log + edge.Log);
            Assert.Equal("?images=30&length=40&places=36,4,25", await done.Task);
            browser.Kill();
            done = new TaskCompletionSource<string>();
            if (visit == 1)
                _requests = 0;
        }

        Assert.Equal(0, _requests); // the second visit found everything in the cache
    }

    private async Task<WebApplication> StartOriginAsync(Action<string> done)
    {
        var clip = await File.ReadAllBytesAsync(Path.Combine(AppContext.BaseDirectory, "Assets/clip.mp4"));
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls($"http://127.0.0.1:{_port}");
        var origin = builder.Build();
        origin.Use(next => context =>
        {
            context.Response.Headers.CacheControl = "max-age=600";
            if (context.Request.Path != "/done")
                Interlocked.Increment(ref _requests);
            return next(context);
        });
        origin.MapGet("/", () => Results.Text(Page, "text/html"));
        origin.MapGet("/favicon.ico", () => Results.NotFound());
        origin.MapGet("/image/{name}", () => Results.Text("""<svg xmlns="http://www.w3.org/2000/svg" width="40" height="20"><circle r="9" cx="20" cy="10"/></svg>""", "image/svg+xml"));
        origin.MapGet("/clip.mp4", () => Results.Bytes(clip, "video/mp4", enableRangeProcessing: true, entityTag: new("\"clip\"")));
        origin.MapPost("/done", (HttpRequest request) => done(Uri.UnescapeDataString(request.QueryString.Value!)));
        await origin.StartAsync();
        return origin;
    }

    private static async Task UntilListeningAsync(LoggedProcess edge)
    {
        await new Poller(TimeSpan.FromSeconds(30)).UntilAsync(() => edge.Log.Contains("serving", StringComparison.Ordinal));
    }
}
