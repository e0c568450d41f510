using System.Net;
using System.Net.ServerSentEvents;
using Actors.Hosting.Http;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Microsoft.Playwright;

namespace Actors.Cluster.Tests;

/// <summary>A node behind nginx with default settings and compression.</summary>
[Collection(nameof(MostlyWaiting))]
[Gate]
public sealed class ProxyTests(ITestOutputHelper output) : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private readonly Scratch _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [LongTheory]
    [InlineData("")]
    [InlineData("gzip on; gzip_types *; gzip_min_length 0;")]
    public async Task Behind_a_proxy_a_watch_shows_changes_at_once_and_known_values_are_not_sent_again(string settings)
    {
        Needs.Nginx();
        await RealCluster.WithAsync(output, async cluster =>
        {
            var node = cluster.Nodes[0].Http;
            var port = Ports.Free();
            using var nginx = new LoggedProcess(["nginx", "-p", _scratch.Path, "-c", Configure(port, node.Url, settings)], _scratch.File("nginx.log"), _scratch.Path);
            nginx.Start();
            using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false, AutomaticDecompression = DecompressionMethods.GZip })
            {
                BaseAddress = new Uri(FormattableString.Invariant($"http://127.0.0.1:{port}/v1/groups/default/")),
            };
            await RealCluster.UntilAsync("nginx", async () =>
            {
                Assert.True(nginx.IsRunning, nginx.Log);
                using var proxy = new HttpNode(browser.BaseAddress.GetLeftPart(UriPartial.Authority), null);
                return await proxy.StatusAsync();
            });

            await using var watch = await browser.GetStreamAsync("watch");
            await using var events = SseParser.Create(watch).EnumerateAsync().GetAsyncEnumerator();
            foreach (var key in (string[])["a", "b"])
            {
                Assert.Equal(204, (await node.PutAsync(key, new string('v', 2_000))).Status);
                Assert.True(await events.MoveNextAsync().AsTask().WaitAsync(Limit));
                Assert.Contains($"\"key\":\"{key}\"", events.Current.Data);
            }

            using var first = await browser.GetAsync("keys/a");
            Assert.Equal(settings.Length > 0, first.Headers.ETag!.IsWeak);
            browser.DefaultRequestHeaders.IfNoneMatch.Add(first.Headers.ETag);
            Assert.Equal(HttpStatusCode.NotModified, (await browser.GetAsync("keys/a")).StatusCode);
        });
    }

    [SkippableFact]
    public async Task The_page_of_an_application_works_behind_a_proxy_with_another_prefix()
    {
        Needs.Nginx();
        Needs.Chromium();
        var ports = Ports.Free(3);
        var tokens = _scratch.File("tokens");
        var token = (await NodeProgram.RunAsync(_scratch.Path, "token", "new", tokens, "ann", "--right", "write").SucceedsAsync()).Output;
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var settings = $$"""
            actors { cluster = shop, node = n1, data-directory = "{{_scratch.File("n1")}}", nodes.n1 = "127.0.0.1:{{ports[0]}}" }
            actors.groups.default.commit = all
            """;
        builder.Services.AddAkka("shop", akka => akka.AddHocon(settings, HoconAddMode.Prepend)).AddNode();
        builder.Services.AddReplicationApi(options => options.TokensFile = tokens);
        await using var app = builder.Build();
        app.Urls.Add($"http://127.0.0.1:{ports[1]}");
        app.MapReplication("/actors");
        await app.StartAsync();
        var config = Configure(ports[2], $"http://127.0.0.1:{ports[1]}/actors/", "", location: "/ops/shop/");
        using var nginx = new LoggedProcess(["nginx", "-p", _scratch.Path, "-c", config], _scratch.File("nginx.log"), _scratch.Path);
        nginx.Start();
        string[] at = ["--at", $"http://127.0.0.1:{ports[2]}/ops/shop", "--token", token];
        await RealCluster.UntilAsync("a write through nginx", async () =>
            await NodeProgram.RunAsync(_scratch.Path, ["put", "a", "hello", .. at]) is { ExitCode: 0 } written ? written : null);

        await using var browser = await Browser.StartAsync();
        var page = await browser.OpenAsync(at[1], output);
        await page.FillAsync("#token", token.Trim());
        await page.ClickAsync("#ask-token button");

        await Assertions.Expect(page.Locator("#health")).ToHaveAttributeAsync("data-tone", "good");
        await Assertions.Expect(page.Locator("#keys tbody td").First).ToHaveTextAsync("hello");
        await app.StopAsync();
    }

    private string Configure(int port, string node, string settings, string location = "/")
    {
        var file = _scratch.File("nginx.conf");
        File.WriteAllText(file, $$"""
            daemon off;
            master_process off;
            pid nginx.pid;
            error_log stderr;
            events { }
            http {
                access_log off;
                client_body_temp_path body;
                proxy_temp_path proxy;
                fastcgi_temp_path fastcgi;
                uwsgi_temp_path uwsgi;
                scgi_temp_path scgi;
                {{settings}}
                server {
                    listen 127.0.0.1:{{port}};
                    location {{location}} { proxy_pass {{node}}; }
                }
            }
            """);
        return file;
    }
}
