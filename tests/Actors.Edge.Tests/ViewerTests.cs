using System.Net;

namespace Actors.Edge.Tests;

/// <summary>The rules of a distribution for the requests of viewers.</summary>
public sealed class ViewerTests
{
    [Fact]
    public void The_key_has_only_the_named_query_parts_headers_and_cookies()
    {
        using var network = new TestNetwork("query = [size], headers = [Accept-Language], cookies = [theme]");

        network.Get("e1", "/a?size=1&from=mail", "Cookie: id=1; theme=dark", "Accept-Language: de");
        network.Get("e2", "/a?size=1", "Cookie: theme=dark; id=2", "Accept-Language: de", "Cache-Control: no-cache");
        Assert.Equal([("/a?size=1", "theme=dark")], network.Asked.Select(asked => (asked.Target, asked.Header("Cookie"))));

        network.Get("e1", "/a?size=1", "Cookie: theme=light", "Accept-Language: de");
        network.Get("e1", "/a?size=1", "Cookie: theme=dark", "Accept-Language: fr");
        Assert.Equal([null, null, null], network.Asked.Select(asked => asked.Header("If-None-Match")));
    }

    [Fact]
    public void A_cookie_in_UTF8_keeps_its_last_byte()
    {
        using var network = new TestNetwork();

        network.Get("e1", "/a", "Cookie: a=voil\u00C3\u00A0; b=1");

        Assert.Equal("a=voil\u00C3\u00A0; b=1", network.Asked.Single().Header("Cookie"));
    }

    [Fact]
    public void A_host_with_a_final_dot_is_the_same_host()
    {
        using var network = new TestNetwork();

        Assert.Equal(["old", "old"], [network.Get("e1", "http://site.test./a"), network.Get("e1")]);
        Assert.Equal("site.test", Assert.Single(network.Asked).Header("X-Forwarded-Host"));
    }

    [Fact]
    public void An_answer_to_cookies_outside_the_key_is_not_shared_unless_the_origin_states_a_time()
    {
        using var network = new TestNetwork { Origin = (asked, response) => response.Content = new StringContent(asked.Header("Cookie")!) };

        Assert.Equal(["id=1", "id=2"], [network.Get("e1", "/a", "Cookie: id=1"), network.Get("e1", "/a", "Cookie: id=2")]);
    }

    [Fact]
    public void An_error_is_kept_for_the_error_time()
    {
        using var network = new TestNetwork("min-time = 1 h") { Origin = (_, response) => response.StatusCode = HttpStatusCode.NotFound };
        network.Get("e1");
        (network.Origin, network.Content) = ((_, _) => { }, "new");

        Assert.Equal("404", network.Get("e1"));
        network.Wait(10);
        Assert.Equal("new", network.Get("e1"));
    }

    [Fact]
    public void The_edge_refuses_other_methods_and_hosts_and_its_own_requests()
    {
        using var network = new TestNetwork();
        network.Get("e1", "/a", "Actors-Edge: Shield d 1 1");

        Assert.Null(network.Asked.Single().Header("Actors-Edge"));
        Assert.Equal("508", network.Get("e4", "/a", $"CDN-Loop: {network.Asked[0].Header("CDN-Loop")}"));
        Assert.Equal("421", network.Get("e1", "http://unknown.test/a"));
        Assert.Equal(["GET", "HEAD"], network.Send("e1", "POST", "/a").Content.Headers.Allow);
        Assert.Single(network.Asked);
    }

    [Fact]
    public void A_far_viewer_is_redirected_once_and_only_for_pages_and_manifests()
    {
        using var network = new TestNetwork("redirect = on") { Viewer = IPAddress.Parse("198.51.100.7") };

        var redirect = network.Send("e1", "GET", "/a?b", "Accept: text/html");

        Assert.Matches($@"^http://{network.Distribution.Id}\.e[45]\.edge\.localhost/a\?b$", redirect.Headers.Location!.ToString());
        Assert.True(redirect.Headers.CacheControl!.NoStore);
        Assert.Equal("old", network.Get("e1", redirect.Headers.Location.ToString(), "Accept: text/html"));
        Assert.Equal(["307", "old", "old"], [network.Get("e1", "/a.m3u8"), network.Get("e4", "/a.m3u8"), network.Get("e1", "/a.jpg")]);
    }
}
