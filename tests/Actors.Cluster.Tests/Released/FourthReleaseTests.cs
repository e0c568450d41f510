using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace Actors.Cluster.Tests;

/// <summary>A cluster with an edge, and its backups, as <c>kill -9</c> of release 0.2.0 left them.</summary>
[Collection(nameof(MostlyWaiting))]
public sealed class FourthReleaseTests(ITestOutputHelper output) : ArchivedCluster(ReleasedArchive.Fourth, output)
{
    private const string Site = "www.shop.test";

    private readonly int _viewers = Ports.FreeInARow(2);

    [Fact, Gate]
    public async Task The_nodes_open_all_their_data_at_new_addresses_and_take_new_writes()
    {
        await StartNodesAsync();

        await RequireDataAndNewWritesAsync();
        await RequireDistributionAsync();
    }

    [Theory, Gate]
    [InlineData(PlainBackup)]
    [InlineData(EncryptedBackup)]
    public async Task A_new_cluster_restores_the_backup_with_its_distribution(string settings)
    {
        await RequireRestoreAsync(settings);

        await RequireDistributionAsync();
    }

    [Fact, Gate]
    public async Task The_edge_redirects_and_guards_from_its_own_folder_while_all_other_nodes_are_off()
    {
        await StartEdgeAsync();

        using var bare = await ViewAsync("/a?b=1", host: "shop.test");
        using var blog = await ViewAsync("/blog/x.html");
        Assert.Equal((HttpStatusCode.Moved, $"http://{Site}/a?b=1"), RedirectOf(bare));
        Assert.Equal((HttpStatusCode.Found, $"http://{Site}/news/x"), RedirectOf(blog));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync("/admin"));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync("/closed"));

        static (HttpStatusCode, string) RedirectOf(HttpResponseMessage answer) =>
            (answer.StatusCode, new Uri(new Uri($"http://{Site}"), answer.Headers.Location!).AbsoluteUri);
    }

    [Fact, Gate]
    public async Task The_edge_takes_a_new_origin_and_keeps_its_rewrite_and_its_rate_limit()
    {
        await using var origin = await LoopbackServer.StartAsync(context => context.Response.WriteAsync(context.Request.Path));
        await StartNodesAsync();
        await StartEdgeAsync();

        // The redirect shows when the edge has the change, so that no request goes to the stored origin.
        var change = $$"""{ "origin": "{{origin.Urls.Single()}}", "redirects": [{ "path": "/blog/*", "to": "/", "status": 301 }] }""";
        var changed = await SendAsync("PATCH", $"distributions/{Site}?roll-out=now", body: change);
        Assert.True(changed.Status == 200, $"{changed}");
        await BlogAnswersAsync(HttpStatusCode.Moved);

        using var rewritten = await ViewAsync("/manual/new");
        Assert.Equal("/docs/new", await rewritten.Content.ReadAsStringAsync());
        HttpStatusCode?[] logins = [await StatusAsync("/login"), await StatusAsync("/login"), await StatusAsync("/login")];
        Assert.Contains(HttpStatusCode.TooManyRequests, logins);
    }

    private async Task RequireDistributionAsync()
    {
        var site = Assert.Single((await ReadAsync("distributions"))["distributions"]!.AsArray())!;
        var stored = Expected["state"]!["distributions"]![$"{site["id"]}"];
        Assert.True(JsonNode.DeepEquals(stored, site["settings"]), $"{site}");
    }

    private Task StartEdgeAsync()
    {
        StartMember("e7", $$"""edges { viewers = "127.0.0.1:{{_viewers}}", peers = "127.0.0.1:{{_viewers + 1}}" }""");
        return BlogAnswersAsync(HttpStatusCode.Found);
    }

    private async Task BlogAnswersAsync(HttpStatusCode status) =>
        await RealCluster.UntilAsync($"the edge answers {status}", async () => await StatusAsync("/blog/x.html") == status ? "" : null);

    /// <summary>Null while the edge does not listen.</summary>
    private async Task<HttpStatusCode?> StatusAsync(string path)
    {
        try
        {
            using var answer = await ViewAsync(path);
            return answer.StatusCode;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private async Task<HttpResponseMessage> ViewAsync(string path, string host = Site)
    {
        using var viewer = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });
        viewer.DefaultRequestHeaders.Host = host;
        return await viewer.GetAsync($"http://127.0.0.1:{_viewers}{path}");
    }
}
