using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Edge.Tests;

public sealed class SingleEdgeTests
{
    [Fact]
    public async Task An_application_keeps_its_endpoints_and_other_hosts_and_answers_the_health_check_for_any_host()
    {
        await using var edge = await TestEdge.StartAsync("preset = static");
        Assert.Equal(["200 /a", "200 /a"], [await edge.GetAsync("/a"), await edge.GetAsync("/a?utm_source=mail")]);
        Assert.Equal("200 the application", await edge.GetAsync("/own"));
        Assert.Equal("404", await edge.GetAsync("/a", "Host: other.test"));
        Assert.Equal("200 ok", await edge.GetAsync("/.well-known/actors/health", "Host: 192.0.2.1"));
        Assert.Single(edge.Asked);
    }

    [Theory]
    [InlineData("http.port = 80", "edge.http is for 'actors edge serve'")]
    [InlineData("shield = eu", "edge.shield is not a setting")]
    [InlineData("preset = blog", "possible are application, static, single-page, video")]
    [InlineData("origin = \"s3://site\"", "edge.buckets does not list site")]
    [InlineData("signed-by = readers", "edge.keys.readers is missing")]
    [InlineData("behaviors = [{ path = \"*.a,*.b\", signed-by = readers }]", "is read as one pattern")]
    [InlineData("fallback = \"/../a\"", "is not the path of a page")]
    [InlineData("error-pages.200 = \"/a\"", "write 400 to 599")]
    [InlineData("response-headers.remove = [Content-Length]", "only the edge may change")]
    [InlineData("origin-headers.set.A = \"a\\r\\nB: b\"", "write one line of ASCII")]
    [InlineData("query.exept = [a]", "did you mean except?")]
    public void A_wrong_setting_is_named(string setting, string error) => Assert.Contains(
        error,
        Assert.Throws<ConfigurationException>(() => new ServiceCollection().AddEdge(TestEdge.ConfigOf(setting))).Message,
        StringComparison.Ordinal);

    [Fact]
    public async Task A_single_edge_fails_over_to_its_second_origin()
    {
        await using var edge = await TestEdge.StartAsync("origin = \"ORIGIN/missing\", second-origin = \"ORIGIN/b\", fail-over-on = [404]");
        Assert.Equal("200 /b/a", await edge.GetAsync("/a"));
    }

    [Theory, Gate]
    [InlineData("http://site.test/shop/a/", "http://site.test/a/")]
    [InlineData("http://site.test/shopping", "http://site.test/shopping")]
    [InlineData("/shop?a", "/?a")]
    public async Task The_folder_is_taken_out_of_the_redirects_of_an_application(string sent, string seen)
    {
        await using var edge = await TestEdge.StartAsync("preset = application, origin = \"ORIGIN/shop\"");
        edge.Origin = Results.Redirect(sent).ExecuteAsync;
        Assert.Contains($"Location: {seen}", (await edge.HeadersAsync("GET", "/a")).Split('\n'));
    }

    [Fact]
    public async Task An_application_shares_no_answer_by_its_validator()
    {
        await using var edge = await TestEdge.StartAsync("preset = application");
        edge.Origin = context => Results.Bytes([(byte)$"{context.Request.Headers["X-Api-Key"]}"[0]], lastModified: DateTimeOffset.UnixEpoch)
            .ExecuteAsync(context);
        Assert.Equal(["200 a", "200 b"], [await edge.GetAsync("/me", "X-Api-Key: a"), await edge.GetAsync("/me", "X-Api-Key: b")]);
    }

    [Fact]
    public async Task Rules_change_the_headers_of_misses_hits_and_errors_and_answer_a_preflight()
    {
        await using var edge = await TestEdge.StartAsync("""
            preset = static
            response-headers { remove = [X-Powered-By], set { Access-Control-Allow-Origin = "*", Cache-Control = "max-age=9" } }
            behaviors = [{ path = "/a*", response-headers.default { X-Own = edge, X-New = edge } }]
            """);
        var usual = edge.Origin;
        edge.Origin = context =>
        {
            (context.Response.Headers.XPoweredBy, context.Response.Headers["X-Own"]) = ("PHP", "origin");
            return usual(context);
        };
        foreach (var target in new[] { "/a", "/a", "/a", "/a-missing.js", "/a-missing.js" })
        {
            var lines = (await edge.HeadersAsync("GET", target)).Split('\n').ToHashSet();
            Assert.Superset(new HashSet<string> { "Access-Control-Allow-Origin: *", "X-Own: origin", "X-New: edge" }, lines);
            Assert.Equal((false, target == "/a"), (lines.Contains("X-Powered-By: PHP"), lines.Contains("Cache-Control: max-age=9")));
        }

        Assert.Matches("(?s)^200.*Allow-Origin", await edge.HeadersAsync("OPTIONS", "/a", "Access-Control-Request-Method: GET"));
        Assert.Equal(2, edge.Asked.Count);
    }

    [Fact]
    public async Task The_origin_gets_only_the_headers_cookies_and_query_parts_that_the_settings_allow()
    {
        await using var edge = await TestEdge.StartAsync("""
            default-time = 1 h, query.except = ["utm_*"], cookies { only = ["wp_*"], except = [wp_test] }
            origin-headers { set.X-Secret = edge, remove = [X-Debug, X-Forwarded-For] }
            """);
        await edge.GetAsync("/a?utm_a=drop&b=1", "X-Secret: drop", "X-Debug: drop", "Cookie: wp_user=ann; wp_test=drop; id=drop");
        await edge.GetAsync("/a?b=1", "Cookie: wp_user=ann");
        var lines = Assert.Single(edge.Asked).Split('\n').ToHashSet();
        Assert.Superset(new HashSet<string> { "/a?b=1", "X-Secret: edge", "Cookie: wp_user=ann" }, lines);
        Assert.DoesNotMatch("drop|X-Forwarded-For", edge.Asked.Single());
        await edge.GetAsync("/a?b=1", "Cookie: wp_user=bob");
        Assert.Equal(2, edge.Asked.Count);
    }

    [Theory, Gate]
    [InlineData("/a", 1_000, false, 200)]
    [InlineData("/a", 1_001, false, 413)]
    [InlineData("/a", 1_001, true, 413)]
    [InlineData("/large", 31_000_000, true, 200)]
    public async Task An_upload_above_the_limit_of_its_path_is_refused(string path, int bytes, bool isChunked, int status)
    {
        await using var edge = await TestEdge.StartAsync("max-upload = 1 kB, behaviors = [{ path = \"/large\", max-upload = 1 GB }]");
        edge.Origin = context =>
        {
            context.Features.Get<IHttpMaxRequestBodySizeFeature>()!.MaxRequestBodySize = null;
            return context.Request.Body.CopyToAsync(Stream.Null);
        };
        using var response = await edge.SendAsync(
            "POST", path, new ByteArrayContent(new byte[bytes]), isChunked ? ["Transfer-Encoding: chunked"] : []);
        Assert.Equal(status, (int)response.StatusCode);
    }

    [Fact]
    public async Task Plain_HTTP_is_redirected_unless_a_balancer_has_ended_the_TLS()
    {
        await using var edge = await TestEdge.StartAsync("https-only = on, trusted-proxies = [\"127.0.0.1\"]");
        Assert.Matches(@"(?s)^301.*Location: https://site.test/a\?b\n", await edge.HeadersAsync("GET", "/a?b"));
        Assert.Matches("^308", await edge.HeadersAsync("POST", "/a"));
        Assert.Equal("200 /a", await edge.GetAsync("/a", "X-Forwarded-Proto: https"));
    }

    [Theory, Gate]
    [InlineData(true, "127.0.0.1", 200)]
    [InlineData(true, "site.test", 200)]
    [InlineData(true, "other.test", 502)]
    [InlineData(false, "127.0.0.1", 502)]
    public async Task An_origin_needs_a_certificate_of_a_known_authority_for_its_own_name_or_the_host(bool isKnown, string name, int status)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (now, names) = (DateTimeOffset.UtcNow, new SubjectAlternativeNameBuilder());
        using var authority = Request("CN=authority", X509BasicConstraintsExtension.CreateForCertificateAuthority())
            .CreateSelfSigned(now.AddDays(-2), now.AddDays(2));
        if (IPAddress.TryParse(name, out var address))
            names.AddIpAddress(address);
        else
            names.AddDnsName(name);
        using var certificate = Request("CN=origin", names.Build())
            .Create(authority, now.AddDays(-1), now.AddDays(1), [1]).CopyWithPrivateKey(key).ForTls();
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, authority.ExportCertificatePem());
        await using var edge = await TestEdge.StartAsync(
            "origin-host = viewer" + (isKnown ? $", origin-authority = \"{file.Escaped()}\"" : ""), certificate);
        File.Delete(file);

        Assert.Matches($"^{status}", await edge.GetAsync("/a"));

        CertificateRequest Request(string subject, X509Extension extension) =>
            new(subject, key, HashAlgorithmName.SHA256) { CertificateExtensions = { extension } };
    }
}
