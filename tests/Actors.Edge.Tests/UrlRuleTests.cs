using System.Net;
using System.Security.Cryptography;
using Actors.Edge.Settings;
using CsCheck;

namespace Actors.Edge.Tests;

public sealed class UrlRuleTests
{
    private const string Redirects = """
        hosts = [site.test, www.site.test, "*.old.test"]
        redirects = [
          { host = site.test, to = "https://www.site.test/*" }
          { host = "*.old.test", to = "//www.site.test/moved#top", status = 302 }
          { path = "/blog/first", to = "/news/1?from=blog" }
          { path = "/blog/*.html", to = "/news/*" }
          { path = "/en/*", to = "/*" }
          { path = "/tag/*", to = "/find?q=*" }
        ]
        """;

    [Theory, Gate]
    [InlineData("GET", "site.test/blog/first?a=1", "301 https://www.site.test/blog/first?a=1")]
    [InlineData("POST", "SITE.test./a%20b", "308 https://www.site.test/a%20b")]
    [InlineData("GET", "a.old.test/b?c", "302 //www.site.test/moved?c#top")]
    [InlineData("GET", "www.site.test/blog/first?a=1", "301 /news/1?from=blog&a=1")]
    [InlineData("GET", "www.site.test/blog/2020/%61.html", "301 /news/2020/a")]
    [InlineData("GET", "www.site.test/en//other.test/", "301 /other.test/")]
    [InlineData("GET", "www.site.test/tag/AT&T=C++%20?a=1", "301 /find?q=AT%26T%3DC%2B%2B%20&a=1")]
    [InlineData("GET", "www.site.test/blog/second", "200 ")]
    public void The_first_redirect_that_fits_host_and_path_counts(string method, string url, string answer)
    {
        using var network = new TestNetwork(Redirects);
        var response = network.Send("e1", method, $"http://{url}");
        Assert.Equal(answer, $"{(int)response.StatusCode} {response.Headers.Location?.OriginalString}");
    }

    [Fact]
    public void A_stripped_prefix_has_its_own_origin_and_copies_and_is_stripped_once_on_the_way_through_the_edges()
    {
        using var network = new TestNetwork("""
            shield = us, signed-by = readers, rewrites = [{ path = "/api/*", to = "/*" }]
            behaviors = [{ path = "/api/*", origin = "http://api", signed-by = none }]
            """);
        Assert.Equal(["old"], network.GetAtOnce(TestNetwork.Edges, "/api/api/a?b=1").Distinct());
        Assert.Equal(["api /api/a?b=1"], network.Asked.Select(asked => $"{asked.Origin} {asked.Target}"));
    }

    [Fact]
    public void Each_host_can_have_its_own_folder()
    {
        using var network = new TestNetwork("""
            hosts = [site.test, docs.test], index-object = index.html, shield = us, rewrites = [{ host = docs.test, to = "/docs/*" }]
            """);
        foreach (var edge in TestNetwork.Edges)
            Assert.Equal(["old", "old"], [network.Get(edge, "/"), network.Get(edge, "http://docs.test/")]);
        Assert.Equal(["/index.html", "/docs/index.html"], network.Asked.Select(asked => asked.Target));
    }

    [Theory, Gate]
    [InlineData("/login?next=a", "/api/login?next=a")]
    [InlineData("http://first/login", "http://site.test/api/login")]
    [InlineData("/api/login", "/api/login")]
    [InlineData("login", "login")]
    [InlineData("//other.test/login", "//other.test/login")]
    [InlineData("http://other.test/login", "http://other.test/login")]
    public void A_redirect_of_the_origin_gets_the_stripped_prefix_back(string location, string shown)
    {
        using var network = new TestNetwork("""rewrites = [{ path = "/api/*", to = "/*" }]""");
        network.Origin = (_, response) => response.Headers.TryAddWithoutValidation("Location", location);
        Assert.Equal(shown, network.Send("e1", "GET", "/api/a").Headers.Location!.OriginalString);
    }

    [Theory]
    [InlineData("/a", HttpStatusCode.OK)]
    [InlineData("/b", HttpStatusCode.TemporaryRedirect)]
    public void No_viewer_is_sent_to_a_nearer_edge_that_would_send_it_back(string path, HttpStatusCode status)
    {
        using var network = new TestNetwork($$"""
            redirect = on, redirects = [{ host = "*.{{TestNetwork.Settings.Domain}}", path = "/a", to = "http://site.test/a" }]
            """);
        network.Viewer = IPAddress.Parse("198.51.100.7");
        Assert.Equal(status, network.Send("e1", "GET", path, "Accept: text/html").StatusCode);
    }

    [Fact]
    public void A_rewrite_without_reverse_leaves_a_redirect_to_the_front_end()
    {
        using var network = new TestNetwork("""rewrites = [{ path = "/api/*", to = "/*", reverse = off }]""");
        network.Origin = (_, response) => response.Headers.TryAddWithoutValidation("Location", "http://site.test/dashboard");
        Assert.Equal("http://site.test/dashboard", network.Send("e1", "GET", "/api/callback").Headers.Location!.OriginalString);
    }

    [Theory]
    [InlineData("""redirects = [{ path = "/a/*", to = "/b/$1" }]""", "$1 stays text")]
    [InlineData("""rewrites = [{ path = "/a/*", to = "/b$request_uri" }]""", "$request_uri stays text")]
    [InlineData("""rewrites = [{ path = "/a", to = "/$metadata" }]""", null)]
    [InlineData("preset = static, bypass-cookies = [id]", "has id, but the origin never gets that cookie")]
    [InlineData("preset = static, bypass-cookies = [id], cookies = [id]", null)]
    [InlineData("preset = application, bypass-cookies = [id]", null)]
    public void A_rule_that_misses_its_aim_gets_a_warning(string settings, string? part)
    {
        var warning = SingleEdgeSettings.Read(SingleEdgeSettings.BlockOf(TestEdge.ConfigOf(settings), [])).Warnings.SingleOrDefault();
        Assert.True(part is null ? warning is null : warning?.Contains(part, StringComparison.Ordinal), warning);
    }

    [Theory, Gate]
    [InlineData("/old/a")]
    [InlineData("/new/a")]
    [InlineData("/new/%61?b")]
    [InlineData("/ne*")]
    [InlineData("/new/a*")]
    public void An_invalidation_may_name_the_path_of_the_viewer_or_of_the_origin(string target)
    {
        using var network = new TestNetwork("""rewrites = [{ path = "/old/*", to = "/new/*" }]""");
        network.Warm("/old/a");
        network.Content = "new";
        network.Invalidate(target);
        Assert.Equal(["new"], network.GetAtOnce(TestNetwork.Edges, "/old/a").Distinct());
    }

    [Theory]
    [InlineData("/old/a?b")]
    [InlineData("/new/a?b")]
    [InlineData("/new/*")]
    public async Task A_purge_may_name_the_path_of_the_viewer_or_of_the_origin(string target)
    {
        await using var edge = await TestEdge.StartAsync("""preset = static, rewrites = [{ path = "/old/*", to = "/new/*" }]""");
        Assert.Equal(["200 /new/a", "200 /new/a"], [await edge.GetAsync("/old/a?b"), await edge.GetAsync("/old/a?b")]);
        Assert.Equal(1, await edge.PurgeAsync(target));
        await edge.GetAsync("/old/a?b");
        Assert.Equal(2, edge.Asked.Count);
    }

    [Theory]
    [InlineData("/files/a+b.zip", "/files/a%2Bb.zip")]
    [InlineData("/files/a%2Bb.zip", "/files/a+b.zip")]
    [InlineData("/c%2B%2B/*", "/c++/*")]
    public void An_invalidation_may_spell_the_new_path_otherwise_than_its_rewrite(string to, string target)
    {
        using var network = new TestNetwork($$"""rewrites = [{ path = "/latest*", to = "{{to}}" }]""");
        network.Get("e1", "/latest");
        network.Content = "new";
        network.Invalidate(target);
        Assert.Equal("new", network.Get("e1", "/latest"));
    }

    [Fact]
    public void A_changed_rewrite_uses_no_earlier_copy()
    {
        using var network = new TestNetwork();
        network.Warm();
        network.Set("""rewrites = [{ path = "/a", to = "/b" }]""");
        network.Get("e1");
        Assert.Equal("/b", network.Asked.Single().Target);
    }

    [Theory, Gate]
    [InlineData("/open/private/a", "403")]
    [InlineData("/open/docs/", "403")]
    [InlineData("/open//private/a", "403")]
    [InlineData("/part./private/a", "400")]
    [InlineData("/part/private/a", "403")]
    [InlineData("/img../private/a", "400")]
    [InlineData("/open/secure/a", "301")]
    [InlineData("/open/office/a", "403")]
    [InlineData("/open/Office/a", "403")]
    [InlineData("/open/a", "old")]
    public void No_rewrite_opens_a_guarded_path(string target, string answer)
    {
        using var network = new TestNetwork("""
            rewrites = [{ path = "/open/*", to = "/*" }, { path = "/part*", to = "/*" }, { path = "/img*", to = "/files/*" }]
            behaviors = [
              { path = "/private/*", signed-by = readers }
              { path = "/docs/index.html", signed-by = readers }
              { path = "/docs/*", index-object = index.html }
              { path = "/secure/*", https-only = on }
              { path = "/office/*", allow-addresses = "10.0.0.0/8" }
            ]
            """);
        Assert.Equal(answer, network.Get("e1", target));
        Assert.Equal(answer == "old" ? 1 : 0, network.Asked.Count);
    }

    [Fact]
    public void A_behavior_for_another_server_does_not_open_the_new_path()
    {
        using var network = new TestNetwork("""
            rewrites = [{ path = "/api/*", to = "/*" }]
            behaviors = [
              { path = "/api/*" }
              { path = "*.jpg", origin = "http://pictures" }
              { path = "/private/*", signed-by = readers }
            ]
            """);
        Assert.Equal(("403", "old"), (network.Get("e1", "/api/private/a.jpg"), network.Get("e1", "/api/a.jpg")));
    }

    [Fact]
    public void A_fallback_that_is_rewritten_to_a_private_path_stays_private()
    {
        using var network = new TestNetwork("""
            fallback = "/app.html", rewrites = [{ path = "/app.html", to = "/private/app.html" }]
            behaviors = [{ path = "/private/*", signed-by = readers }]
            """);
        network.Origin = (asked, response) => response.StatusCode = asked.Target == "/a" ? HttpStatusCode.NotFound : HttpStatusCode.OK;
        Assert.Equal("403", network.Get("e1"));
    }

    [Fact]
    public async Task The_copy_of_a_path_that_is_rewritten_to_a_private_one_needs_a_signature_for_each_hit()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var signer = new UrlSigner(key.ExportPkcs8PrivateKeyPem(), "K1");
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, key.ExportSubjectPublicKeyInfoPem());
        await using var edge = await TestEdge.StartAsync($$"""
            preset = static, keys.readers.K1 = "{{file.Escaped()}}", rewrites = [{ path = "/open/*", to = "/private/*" }]
            behaviors = [{ path = "/private/*", signed-by = readers }]
            """);
        File.Delete(file);
        var signed = new Uri(signer.Sign("http://site.test/open/a", DateTimeOffset.UtcNow.AddHours(1))).PathAndQuery;

        Assert.Equal(["200 /private/a", "200 /private/a"], [await edge.GetAsync(signed), await edge.GetAsync(signed)]);
        Assert.StartsWith("/private/a\n", edge.Asked.Single(), StringComparison.Ordinal);
        Assert.Matches("^403", await edge.GetAsync("/open/a"));
    }

    [Fact]
    public async Task A_redirect_goes_before_a_copy()
    {
        await using var edge = await TestEdge.StartAsync("""
            preset = static, fallback = "/app.html", redirects = [{ host = site.test, path = "/app.html", to = "/" }]
            """);
        Assert.Equal("200 /app.html", await edge.GetAsync("/missing"));
        Assert.Matches("^301", await edge.GetAsync("/app.html"));
    }

    [Fact]
    public void A_rewrite_does_not_cache_what_is_uncached_under_its_own_path()
    {
        using var network = new TestNetwork("""
            rewrites = [{ path = "/a", to = "/account/a" }], behaviors = [{ path = "/account/*", cache = off }]
            """);
        network.Get("e1");
        network.Content = "new";
        Assert.Equal("new", network.Get("e1"));
    }

    [Fact]
    public void An_invalidation_at_the_origin_covers_each_path_that_is_rewritten_to_it()
    {
        var text = Gen.String[Gen.Char["ab/"], 0, 3];
        Gen.Select(text, text, text, text, text, Gen.Bool, Gen.Int[0, 12]).Sample((start, end, toStart, toEnd, star, hasStar, length) =>
        {
            var rule = new UrlRule(null, new($"/{start}", end), new($"/{toStart}", hasStar ? toEnd : null), null);
            var asked = rule.From.With(star);
            var rewritten = rule.Apply(asked);
            var source = rule.SourceOf(length < rewritten.Length ? $"{rewritten[..(length + 1)]}*" : rewritten);
            return source is not null && PathPattern.Of(source).Fits(asked);
        }, iter: 10_000);
    }

    [Theory]
    [InlineData("/*")]
    [InlineData("/*/a")]
    [InlineData("//site.test/*")]
    [InlineData("http://site.test/*")]
    public void No_path_of_a_viewer_leads_a_redirect_to_another_server(string to) => Gen.String[Gen.Char["/@.:a"], 0, 6].Sample(star =>
    {
        var location = new UrlRule(null, PathPattern.Of("/en*"), PathPattern.Of(to), null).LocationOf($"/en{star}", "");
        return new Uri(new Uri("http://site.test/"), location).Host == "site.test";
    }, iter: 3_000);
}
