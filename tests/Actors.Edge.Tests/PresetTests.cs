using System.IO.Compression;
using System.Text.Json.Nodes;
using Actors.Edge.Settings;

namespace Actors.Edge.Tests;

public sealed class PresetTests
{
    [Fact]
    public void A_distribution_stores_the_settings_of_its_preset_and_those_beside_it_go_first()
    {
        using var network = new TestNetwork("preset = single-page, default-time = 1 h");
        Assert.Equal([null, "/index.html", "1 h"], Stored());
        network.Set("preset = application");
        Assert.Equal([null, "none", "0 s"], Stored());

        List<string?> Stored() => [Of("preset"), Of("fallback"), Of("default-time")];

        string? Of(string key) => (string?)JsonNode.Parse(network.Distribution.Current!.Json)![key];
    }

    [Fact]
    public void A_change_of_a_block_keeps_its_other_settings()
    {
        var settings = SettingsDocument.Parse("response-headers.set { A = 1, B = 2 }, query.except = a");
        SettingsDocument.Change(settings, SettingsDocument.Parse("response-headers.set { A = null, C = 3 }, query.except = null"), null);
        Assert.Equal("""{"response-headers":{"set":{"B":"2","C":"3"}}}""", settings.ToJsonString());
    }

    [Fact]
    public void A_video_keeps_its_manifest_for_a_second_and_its_segments_for_longer()
    {
        using var network = new TestNetwork("preset = video");
        Assert.Equal(["old", "old"], [network.Get("e1", "/live.m3u8"), network.Get("e1", "/1.ts")]);
        network.Content = "new";
        network.Wait(2);
        Assert.Equal(["new", "old"], [network.Get("e1", "/live.m3u8"), network.Get("e1", "/1.ts")]);
    }

    [Fact]
    public void All_edges_see_the_deploy_of_a_single_page_application_within_seconds()
    {
        using var network = new TestNetwork("preset = single-page, shield = us");
        Assert.Equal(["old"], network.GetAtOnce(TestNetwork.Edges, "/").Distinct());
        network.Content = "new";
        network.Wait(2);
        Assert.Equal(["new"], network.GetAtOnce(TestNetwork.Edges, "/").Distinct());
    }

    [Fact]
    public void An_application_beside_videos_keeps_no_manifest()
    {
        using var network = new TestNetwork("preset = video, behaviors = [{ path = \"/api/*\", preset = application }]");
        Assert.Equal("old", network.Get("e1", "/api/mine.m3u8"));
        network.Content = "new";
        Assert.Equal("new", network.Get("e1", "/api/mine.m3u8"));
    }

    [Fact]
    public void A_network_compresses_a_text_once_on_its_way_through_shield_and_owner()
    {
        using var network = new TestNetwork("preset = static, shield = us") { Content = new string('a', 2_000) };
        foreach (var edge in TestNetwork.Edges)
        {
            var body = network.Send(edge, "GET", "/a.txt", "Accept-Encoding: gzip").Content.ReadAsStream();
            using var text = new StreamReader(new GZipStream(body, CompressionMode.Decompress));
            Assert.Equal([network.Content, network.Content], [text.ReadToEnd(), network.Get(edge, "/a.txt")]);
        }

        Assert.Equal(2, network.Asked.Count);
    }
}
