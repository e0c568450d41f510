using System.Net;
using System.Security.Cryptography;
using System.Text;
using Actors.TestKit;
using CsCheck;

namespace Actors.Edge.Tests;

public sealed class SignatureTests : IDisposable
{
    private const string Url = "http://site.test/private/a?size=1";

    private static readonly string Key = ECDsa.Create(ECCurve.NamedCurves.nistP256).ExportPkcs8PrivateKeyPem();
    private static readonly DateTimeOffset Soon = SimClock.Start.AddMinutes(1);
    private static readonly AccessPolicy Folder = new("http*://site.test/private/*", Soon);

    private readonly UrlSigner _signer = new(Key, "K1");
    private readonly TestNetwork _network = new("""behaviors = [{ path = "/private/*", signed-by = readers }, { path = "/@staff/*", signed-by = staff }]""");

    public SignatureTests() => _network.Change(control => control.AddKeyAsync("K1", "readers", Key));

    public void Dispose()
    {
        _signer.Dispose();
        _network.Dispose();
    }

    [Theory, Gate]
    [InlineData("*shop.test", "https://www.shop.test/", "https://www.shop.test/a")]
    [InlineData("*shop.test", "http://shop.test/", "http://other.test/shop.test/")]
    [InlineData("http://shop.test", "http://shop.test/", "http://shop.test/?a")]
    [InlineData(@"http://h/a\?b=*", "http://h/a?b=1", "http://h/axb=1")]
    [InlineData(@"http://h/a\\?b=*", "http://h/a?b=1", "http://h/axb=1")]
    public void A_policy_may_lack_the_path_or_have_a_single_backslash(string resource, string covered, string other)
    {
        var json = Encoding.UTF8.GetString(new AccessPolicy("URL", Soon).ToJson()).Replace("URL", resource);
        var policy = AccessPolicy.TryRead(Encoding.UTF8.GetBytes(json))!;

        Assert.Equal((true, false), (policy.Covers(covered), policy.Covers(other)));
    }

    [Theory]
    [InlineData("http://site.test/private/a?size=1", "old")]
    [InlineData("http://old.test/private/a?size=1", "old")]
    [InlineData("https://old.test/private/a[1]", "old")]
    [InlineData("http://oldest.test/private/a", "old")]
    [InlineData("https://site.test/moved/a", "403")]
    [InlineData("https://old.test/private/other/a", "403")]
    public void A_signed_URL_outlives_redirects_that_keep_its_path(string url, string answer)
    {
        Redirect();
        url = _signer.Sign(url, Soon);

        while (_network.Send("e1", "GET", url).Headers.Location is { } next)
            url = new Uri(new Uri(url), next).AbsoluteUri;

        Assert.Equal(answer, _network.Get("e1", url));
    }

    [Theory]
    [InlineData("https://site.test/private/a", "https://old2.test/private/a")]
    [InlineData("https://old2.test/private/a", "https://site.test/private/a")]
    [InlineData("https://old.test/private/other/a", "https://site.test/private/other/a")]
    [InlineData("https://site.test/open/a", "http://site.test/open/a")]
    [InlineData("http://site.test/open/a", "https://site.test/open/a")]
    public void A_signature_opens_no_URL_to_which_no_redirect_leads(string url, string asked)
    {
        Redirect();

        Assert.Equal("403", _network.Get("e1", asked + new Uri(_signer.Sign(url, Soon)).Query));
    }

    [Fact]
    public void Signed_URLs_and_cookies_share_one_copy_and_the_origin_sees_no_signature()
    {
        Assert.Equal("old", _network.Get("e1", Url, Cookies(Folder)));
        Assert.Equal("old", _network.Get("e2", _signer.Sign(Url, Soon)));
        Assert.Equal("old", _network.Get("e3", _signer.Sign(Url, Folder with { From = SimClock.Start, Viewers = IPNetwork.Parse("192.0.2.0/24") })));

        Assert.Equal([("/private/a?size=1", null)], _network.Asked.Select(asked => (asked.Target, asked.Header("Cookie"))));
    }

    [Fact]
    public void A_request_without_a_valid_signature_gets_403_although_the_edge_has_a_copy()
    {
        var signed = _signer.Sign(Url, Soon);
        _network.Warm(signed);

        Assert.All(
            [
                Url, signed.Replace("size=1", "size=2"), signed.Replace("=K1", "=K2"), signed.Replace("Expires=", "Expires=9"), signed.Replace("Signature=", "Signature=%"),
                signed.Replace("Expires=", "Expires=99999999"), signed + "&more", signed + "&Policy=e30_", _signer.Sign(Url, SimClock.Start), _signer.Sign("http://site.test/@staff/a", Soon),
                _signer.Sign(Url, Folder with { From = Soon }), _signer.Sign(Url, Folder with { Viewers = IPNetwork.Parse("198.51.100.0/24") }),
                _signer.Sign(Url, Folder with { Resource = "http://other.test/*" }), "/%40staff/a", "//private/a", "/private%2Fa", "/a/..;/private/a",
                "/Private/a", "/PRIVATE/a", "/%50rivate/a", "/@Staff/a",
            ],
            url => Assert.Equal("403", _network.Get("e1", url)));
        Assert.Equal("403", _network.Get("e1", _signer.Sign(Url, SimClock.Start), Cookies(Folder)));
        Assert.Equal(HttpStatusCode.Forbidden, _network.Send("e1", "DELETE", Url).StatusCode);
        Assert.Empty(_network.Asked);
    }

    [Fact]
    public void Another_spelling_of_a_path_passes_none_of_its_guards()
    {
        _network.Set("""
            methods = all
            behaviors = [
              { path = "/tls/*", https-only = on }, { path = "/read/*", methods = [GET, HEAD] }, { path = "/live/*", cache = off }
            ]
            """);

        Assert.NotNull(_network.Send("e1", "GET", "/TLS/a").Headers.Location);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, _network.Send("e1", "DELETE", "/Read/a").StatusCode);
        Assert.Empty(_network.Asked);
        Assert.Equal("old", _network.Get("e1", "/Live/a"));
        _network.Content = "new";
        Assert.Equal("new", _network.Get("e1", "/Live/a"));
    }

    [Fact, Gate]
    public void A_cut_off_edge_serves_private_content_beyond_its_lease_if_it_may_trust_its_keys()
    {
        _network.Set("keys-when-cut-off = trust");
        _network.Warm(_signer.Sign(Url, Soon));
        _network.Cut("e2");

        _network.Wait(15);

        Assert.Equal("old", _network.Get("e2", _signer.Sign(Url, Soon)));
    }

    [Theory, Gate]
    [InlineData("serve")]
    [InlineData("ask")]
    public void A_withdrawn_key_ends_at_once_and_with_the_lease_at_a_cut_off_edge(string whenCutOff)
    {
        _network.Set($"when-cut-off = {whenCutOff}");
        _network.Cut("e2");

        _network.Change(control => control.WithdrawKeyAsync("K1"));
        Assert.Equal("403", _network.Get("e1", _signer.Sign(Url, Soon)));
        Assert.Contains(_network.StatusOf("e2").Warnings, line => line.Contains("withdrawn key", StringComparison.Ordinal));

        _network.Wait(10);
        Assert.Equal("503", _network.Get("e2", _signer.Sign(Url, Soon)));
    }

    [Fact]
    public void An_edge_with_a_wrong_clock_uses_the_time_of_the_others_and_the_status_names_it()
    {
        _network.Node("e1").Clock.WallOffset = TimeSpan.FromMinutes(5);
        _network.Wait(3);

        Assert.Equal("old", _network.Get("e1", _signer.Sign(Url, Soon)));
        Assert.Equal(["has a clock that is 300 s ahead: set it, for example by NTP"], _network.StatusOf("e1").Warnings);
    }

    [Fact]
    public void A_signed_URL_survives_a_redirect_and_signed_cookies_cause_none()
    {
        var url = $"http://{_network.Distribution.Id}.edge.localhost/private/%C3%A4.m3u8";
        _network.Set("redirect = on");
        _network.Viewer = IPAddress.Parse("198.51.100.7");

        Assert.Equal("old", _network.Get("e4", _network.Send("e1", "GET", _signer.Sign(url, Soon)).Headers.Location!.OriginalString));
        Assert.Equal("old", _network.Get("e1", url, Cookies(new AccessPolicy(url, Soon))));
    }

    [Fact]
    public void A_star_of_a_policy_stays_within_its_part_of_the_URL()
    {
        const string Asked = "http://h/a/b?y=://g/c/.jpg";

        Assert.All(["*", "http://*", "http*://h/a/*", "*/a/b*", "http://h/?/*", "http://h/a/b?y=*", "http://h/?/b\\?*", Asked], resource => Assert.True(new AccessPolicy(resource, Soon).Covers(Asked)));
        Assert.All(["http://h/a/*.jpg", "http*://g/c/*", "http://*/b*", "*/c/*", "http://h/a/b", "https://*", "http://h/a/b?x=*"], resource => Assert.False(new AccessPolicy(resource, Soon).Covers(Asked)));
    }

    [Fact]
    public void A_policy_is_read_as_it_was_written_and_a_damaged_one_throws_nothing() =>
        Gen.Select(Gen.String[Gen.Char[' ', '~'], 0, 40], Gen.Int[0, int.MaxValue], Gen.Bool, Gen.Byte).Sample((resource, number, isNarrow, damage) =>
        {
            var policy = new AccessPolicy(resource, DateTimeOffset.FromUnixTimeSeconds(number)) { From = isNarrow ? Soon : null, Viewers = isNarrow ? IPNetwork.Parse("2001:db8::/32") : null };
            var json = policy.ToJson();
            Assert.Equal(policy, AccessPolicy.TryRead(json));
            json[number % json.Length] = damage;
            Assert.Null(Record.Exception(() => AccessPolicy.TryRead(json)));
        }, iter: 1_000);

    private string Cookies(AccessPolicy policy) => "Cookie: " + string.Join("; ", _signer.SignCookies(policy).Select(cookie => $"{cookie.Key}={cookie.Value}"));

    private void Redirect() => _network.Set("""
        hosts = [site.test, old.test, old2.test, oldest.test]
        behaviors = [{ path = "/private/*", signed-by = readers, https-only = on }, { path = "/open/*", signed-by = readers }]
        redirects = [
          { host = old.test, path = "/private/other/*", to = "//site.test/private/*" }
          { host = old.test, to = "//site.test/*" }
          { host = oldest.test, to = "https://old.test/*" }
          { path = "/moved/*", to = "/private/*" }
        ]
        """);
}
