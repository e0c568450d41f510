using System.Net;
using System.Security.Cryptography;
using Actors.Edge.Settings;
using Actors.TestKit;

namespace Actors.Edge.Tests;

public sealed class HiddenBehaviorTests
{
    private const string Office = """allow-addresses = ["10.0.0.0/8"]""";

    [Fact]
    public async Task A_hidden_list_of_addresses_guards_each_way_to_its_paths()
    {
        await using var edge = await TestEdge.StartAsync($$"""
            preset = static
            rewrites = [{ path = "/api/old/*", to = "/api/admin/*" }]
            behaviors = [
              { path = "/api/admin/health" }, { path = "/api/*" }, { path = "/api/admin/help" }, { path = "/api/admin/*", {{Office}} }
              { path = "/api/staff/index.html", {{Office}} }, { path = "/app/*", fallback = "/api/admin/page" }
              { path = "*.php" }, { path = "/admin.php", deny-addresses = "127.0.0.1" }, { path = "/own.php", allow-addresses = [] }
              { path = "/twice" }, { path = "/twice", {{Office}} }, { path = "/b" }, { path = "/b?*" }, { path = "/b*", {{Office}} }
            ]
            """);
        string[] closed =
        [
            "/api/admin/users", "/api/ADMIN/users", "/api//admin/users", "/api/admin;x/users", "/api/%61dmin/users", "/api/admin%2Fusers",
            "/api/admin/HEALTH", "/api/old/users", "/api/staff/", "/app/missing", "/admin.php?a", "/own.php", "/twice", "/b", "/bc",
        ];
        foreach (var target in closed)
            Assert.Equal((target, "403"), (target, (await edge.GetAsync(target))[..3]));
        foreach (var target in new[] { "/api/users", "/api/admin/health", "/api/admin/help", "/index.php" })
            Assert.Equal($"200 {target}", await edge.GetAsync(target));
    }

    [Theory]
    [InlineData("/api/login")]
    [InlineData("/api/LOGIN")]
    [InlineData("/api/enter")]
    public async Task Hits_count_once_against_a_hidden_rate(string target)
    {
        await using var edge = await TestEdge.StartAsync("""
            preset = static, rewrites = [{ path = "/api/enter", to = "/api/login" }]
            behaviors = [{ path = "/api/*" }, { path = "/api/login", rate-limit = 4 per hour }]
            """);
        foreach (var status in new[] { "^200", "^200", "^200", "^200", "^429" })
            Assert.Matches(status, await edge.GetAsync(target));
        Assert.Single(edge.Asked);
        Assert.Matches("^200", await edge.GetAsync("/api/other"));
    }

    [Theory]
    [InlineData("https-only = on", 308)]
    [InlineData("methods = [GET]", 405)]
    [InlineData("preset = static", 405)]
    [InlineData("max-upload = 3", 413)]
    [InlineData("deny-addresses = all", 403)]
    [InlineData(Office, 403)]
    public async Task A_hidden_guard_acts_if_it_is_written_and_not_if_it_is_inherited(string guard, int status)
    {
        await using var edge = await TestEdge.StartAsync($$"""
            {{guard}}
            behaviors = [
              { path = "/a/*", https-only = off, methods = all, max-upload = 100, allow-addresses = all, deny-addresses = none }
              { path = "/a/written", {{guard}} }, { path = "/a/inherited", rate-limit = 9 per hour }
            ]
            """);
        using var written = await edge.SendAsync("POST", "/a/written", new StringContent("text"));
        using var inherited = await edge.SendAsync("POST", "/a/inherited", new StringContent("text"));
        Assert.Equal((status, 200), ((int)written.StatusCode, (int)inherited.StatusCode));
        Assert.Equal(status == 413, written.Headers.ConnectionClose == true);
    }

    [Theory]
    [InlineData("cache = off", 3)]
    [InlineData("bypass-cookies = id", 2)]
    [InlineData("default-time = 0 s, origin = \"http://127.0.0.1:1\"", 1)]
    public async Task A_hidden_behavior_keeps_answers_out_of_the_cache_and_changes_nothing_else(string setting, int fetches)
    {
        await using var edge = await TestEdge.StartAsync(
            $$"""preset = static, behaviors = [{ path = "/a/*" }, { path = "/a/b", {{setting}} }]""");
        foreach (var cookie in new[] { "theme", "theme", "id" })
            Assert.Equal("200 /a/b", await edge.GetAsync("/a/b", $"Cookie: {cookie}=1"));
        Assert.Equal(fetches, edge.Asked.Count);
    }

    [Fact]
    public void In_a_network_a_hidden_guard_covers_stored_copies_lifts_no_other_guard_and_is_reported_once()
    {
        using var network = new TestNetwork();
        network.Warm("/admin.php");
        network.Set($$"""
            behaviors = [{ path = "*.php", deny-addresses = "10.6.6.6" }, { path = "/admin.php", {{Office}}, deny-addresses = none }]
            """);
        foreach (var (viewer, answer) in new[] { ("192.0.2.1", "403"), ("10.6.6.6", "403"), ("10.0.0.1", "old") })
        {
            network.Viewer = IPAddress.Parse(viewer);
            Assert.All(TestNetwork.Edges, edge => Assert.Equal(answer, network.Get(edge, "/admin.php")));
        }

        network.Wait(2);
        var change = network.Run("c1", host => host.Node.Control.FindAsync(TestNetwork.Host));
        var line = Assert.Single(network["c1"].Node.Control.WarningsOf(change));
        Assert.Equal("path = /admin.php is hidden by *.php before it, so only its guards act: put the narrower pattern first", line);
        Assert.EndsWith(line, TestNetwork.Edges.SelectMany(edge => network.StatusOf(edge).Warnings).Single(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("none")]
    [InlineData("readers")]
    public void A_hidden_private_path_needs_a_signature_of_its_own_key_group(string wider)
    {
        using var network = new TestNetwork(
            $$"""behaviors = [{ path = "*.pdf", signed-by = {{wider}} }, { path = "/@staff/*.pdf", signed-by = staff }]""");
        Assert.Equal(["403", "403"], [network.Get("e1", "/@staff/a.pdf"), network.Get("e1", "/%40staff/a.pdf")]);
        foreach (var (group, answer) in new[] { ("staff", "old"), ("readers", "403") })
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            using var signer = new UrlSigner(key.ExportPkcs8PrivateKeyPem(), group);
            network.Change(control => control.AddKeyAsync(group, group, key.ExportSubjectPublicKeyInfoPem()));
            Assert.Equal(answer, network.Get("e1", signer.Sign("http://site.test/@staff/a.pdf", SimClock.Start.AddHours(1))));
        }
    }

    [Theory]
    [InlineData("cache = on", "signed-by = readers", true)]
    [InlineData("signed-by = all-users", "signed-by = readers", true)]
    [InlineData("cache = on", "https-only = on", true)]
    [InlineData("allow-addresses = \"10.0.0.0/7\"", Office, true)]
    [InlineData(Office, "deny-addresses = \"10.6.6.6\"", true)]
    [InlineData("rate-limit = 1 per second", "rate-limit = 9 per hour", true)]
    [InlineData("signed-by = readers", "signed-by = readers", false)]
    [InlineData("allow-addresses = \"10.1.0.0/16\"", Office, false)]
    [InlineData("allow-addresses = none", "signed-by = readers", false)]
    [InlineData(Office, "deny-addresses = \"192.0.2.1\"", false)]
    [InlineData("rate-limit = 9 per hour", "rate-limit = 1 per second", false)]
    [InlineData("preset = application", "preset = static", false)]
    public void A_guard_acts_on_the_paths_that_it_shares_with_a_weaker_behavior_before_it(string first, string guard, bool acts)
    {
        var shadowing = ShadowingOf($$"""{ path = "*.pdf", {{first}} }, { path = "/private/*", {{guard}} }""");
        Assert.Equal(acts ? [1] : [], shadowing.Hidden.Select(hidden => hidden.Position));
        Assert.Empty(shadowing.Warnings);
    }

    [Fact]
    public async Task A_guard_acts_with_and_without_a_slash_at_the_end_and_an_open_path_stays_open()
    {
        await using var edge = await TestEdge.StartAsync($$"""
            preset = static
            behaviors = [
              { path = "/secret", {{Office}} }, { path = "/folder/", {{Office}} }
              { path = "/staff/open" }, { path = "/staff/*", {{Office}} }
              { path = "/api/*" }, { path = "/api/keys", {{Office}} }
            ]
            """);
        foreach (var target in (string[])["/secret/", "/Secret/?a", "/folder", "/staff", "/staff/open/", "/api/keys/"])
            Assert.Equal((target, "403"), (target, (await edge.GetAsync(target))[..3]));
        foreach (var target in (string[])["/secrets", "/staffs", "/staff/open", "/api/key"])
            Assert.Equal($"200 {target}", await edge.GetAsync(target));
    }

    [Fact]
    public void A_private_path_stays_private_behind_a_pattern_for_its_extension()
    {
        using var network = new TestNetwork("""
            behaviors = [{ path = "/private/open.pdf" }, { path = "*.pdf" }, { path = "/private/*", signed-by = readers }]
            """);
        string[] targets = ["/private/a.pdf", "/Private/a.pdf", "/private/open.pdf", "/a.pdf"];
        Assert.Equal(["403", "403", "old", "old"], targets.Select(target => network.Get("e1", target)));
    }

    private static Shadowing ShadowingOf(string behaviors) => Distribution
        .Read(SettingsDocument.Parse($"origin = \"http://first\", behaviors = [{behaviors}]").ToJsonString(), TestNetwork.Settings)
        .Shadowing;
}
