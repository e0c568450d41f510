using System.IO.Compression;
using System.Net;
using Actors.Edge.Settings;
using Actors.HttpCache.Forwarding;
using Akka.Configuration;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Tests;

/// <summary>Answers that pass an edge and are not stored.</summary>
public sealed class PassingTests
{
    private static readonly string Page = new('a', 5000);

    [Theory, Gate]
    [InlineData("", "Accept-Language: en", true)]
    [InlineData("", "Cookie: id=1", false)]
    [InlineData("", "Cookie: _ga=1", true)]
    [InlineData("compress-personal = on", "Cookie: id=1", true)]
    [InlineData("compress-personal = on, cache = off", "Cookie: id=1", true)]
    public void Each_edge_of_a_network_compresses_a_dynamic_page_unless_it_is_personal(string settings, string header, bool isCompressed)
    {
        using var network = new TestNetwork($"preset = application, shield = eu\n{settings}") { Content = Page };
        network.Origin = (_, response) => response.Headers.CacheControl = new() { NoStore = true };
        foreach (var edge in TestNetwork.Edges.Concat(TestNetwork.Edges))
        {
            var content = network.Send(edge, "GET", "/a", "Accept-Encoding: gzip", header).Content;
            Assert.Equal(isCompressed, content.Headers.ContentEncoding.Contains("gzip"));
            using var reader = new StreamReader(
                isCompressed ? new GZipStream(content.ReadAsStream(), CompressionMode.Decompress) : content.ReadAsStream());
            Assert.Equal(Page, reader.ReadToEnd());
        }
    }

    [Fact]
    public async Task An_error_page_replaces_an_error_and_is_compressed_once()
    {
        await using var edge = await TestEdge.StartAsync("preset = application, error-pages.404 = \"/error\"");
        edge.Origin = context =>
            Results.Text(Page, "text/html", statusCode: context.Request.Path == "/error" ? 200 : 404).ExecuteAsync(context);
        for (var i = 0; i < 2; i++)
        {
            using var response = await edge.SendAsync("GET", "/missing", null, "Accept-Encoding: gzip");
            using var reader = new StreamReader(new GZipStream(await response.Content.ReadAsStreamAsync(), CompressionMode.Decompress));
            Assert.Equal((HttpStatusCode.NotFound, Page), (response.StatusCode, await reader.ReadToEndAsync()));
        }
    }

    [Fact]
    public void An_update_at_any_edge_has_the_tag_of_the_origin()
    {
        using var network = new TestNetwork("preset = application");
        network.Origin = (_, response) => response.Content = new StringContent(Page);
        var tag = network.Send("e1", "GET", "/a", "Accept-Encoding: br").Headers.ETag;

        network.Send("e4", "PUT", "/a", $"If-Match: {tag}");

        Assert.Equal(("W/\"old-edge-br\"", "\"old\""), ($"{tag}", network.Asked[^1].Header("If-Match")));
    }

    [Fact]
    public void Refused_streams_do_not_send_other_requests_to_the_second_origin()
    {
        using var network = new TestNetwork("cache = off, second-origin = \"http://second\"");
        network.Origin = (asked, _) =>
        {
            if (asked is { Origin: "first", Target: "/events" })
                throw new TooManyStreamsException(1);
        };
        for (var i = 0; i < 10; i++)
            Assert.Equal("old", network.Get("e1", "/events"));
        network.Asked.Clear();

        network.Get("e1", "/page");

        Assert.Equal("first", Assert.Single(network.Asked).Origin);
    }

    [Theory]
    [InlineData("compress-personal = on", "edge.compress-personal needs compress = on")]
    [InlineData("max-origin-streams = 0", "edge.max-origin-streams = 0 must be above 0")]
    public void A_setting_that_cannot_act_is_refused(string setting, string line)
    {
        var block = SingleEdgeSettings.BlockOf(TestEdge.ConfigOf(setting), []);
        var refusal = Assert.Throws<ConfigurationException>(() => SingleEdgeSettings.Read(block));
        Assert.StartsWith(line, refusal.Message, StringComparison.Ordinal);
    }
}
