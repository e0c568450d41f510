using System.Net;
using Akka.Configuration;

namespace Actors.Tests.NodeTests;

/// <summary>Which web pages and host names the API answers. The requests have the headers that a browser sends.</summary>
public sealed class ForeignPagesTests
{
    private const string Value = "/v1/groups/default/keys/n";
    private const string Shop = "http://localhost:3000";
    private const string Settings = $"origins = [\"{Shop}/\"], hosts = [Store.test]";

    [Theory, Gate]
    [InlineData("cross-site", "script", "http://other.test/", HttpStatusCode.Forbidden)]
    [InlineData("same-site", "script", "http://localhost:3001/", HttpStatusCode.Forbidden)]
    [InlineData("cross-site", "iframe", "", HttpStatusCode.Forbidden)]
    [InlineData("same-site", "script", $"{Shop}/cart", HttpStatusCode.OK)]
    [InlineData("cross-site", "document", "http://other.test/", HttpStatusCode.OK)]
    [InlineData("same-origin", "empty", "", HttpStatusCode.OK)]
    [InlineData("none", "document", "", HttpStatusCode.OK)]
    public async Task Only_an_allowed_page_may_include_a_value(string site, string element, string page, HttpStatusCode status)
    {
        await using var node = await NodeServer.StartAsync(http: Settings);
        await node.SendAsync(HttpMethod.Put, Value, "1");

        using var answer = await node.SendAsync(
            HttpMethod.Get, Value, "", ("Sec-Fetch-Site", site), ("Sec-Fetch-Dest", element), ("Referer", page));

        Assert.Equal(status, answer.StatusCode);
    }

    [Fact]
    public async Task A_browser_that_does_not_say_what_it_loads_is_told_to_keep_the_value_from_other_pages()
    {
        await using var node = await NodeServer.StartAsync();
        await node.SendAsync(HttpMethod.Put, Value, "1");

        using var answer = await node.GetAsync(Value);

        Assert.Equal(["nosniff"], answer.Headers.GetValues("X-Content-Type-Options"));
        Assert.Equal(["same-origin"], answer.Headers.GetValues("Cross-Origin-Resource-Policy"));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("secret")]
    public async Task An_allowed_origin_may_write_and_read_the_answer(string? token)
    {
        await using var node = await NodeServer.StartAsync(token, Settings);

        using var question = await node.SendAsync(
            HttpMethod.Options, Value, "", ("Origin", Shop), ("Access-Control-Request-Headers", "idempotency-key"));
        using var answer = await node.SendAsync(HttpMethod.Put, Value, "1", ("Origin", Shop), ("Authorization", "Bearer secret"));

        Assert.Equal(["idempotency-key"], question.Headers.GetValues("Access-Control-Allow-Headers"));
        Assert.Equal(HttpStatusCode.NoContent, answer.StatusCode);
        Assert.Equal([Shop], answer.Headers.GetValues("Access-Control-Allow-Origin"));
    }

    [Theory, Gate]
    [InlineData(null, Settings, "store.test:8081", HttpStatusCode.NoContent)]
    [InlineData(null, Settings, "other.test", HttpStatusCode.MisdirectedRequest)]
    [InlineData("secret", Settings, "store.test", HttpStatusCode.NoContent)]
    [InlineData("secret", Settings, "other.test", HttpStatusCode.MisdirectedRequest)]
    [InlineData("secret", "", "other.test", HttpStatusCode.NoContent)]
    public async Task The_setting_names_the_hosts_that_are_answered(string? token, string settings, string host, HttpStatusCode status)
    {
        await using var node = await NodeServer.StartAsync(token, settings);

        using var answer = await node.SendAsync(HttpMethod.Put, Value, "1", ("Host", host), ("Authorization", "Bearer secret"));

        Assert.Equal(status, answer.StatusCode);
    }

    [Theory]
    [InlineData("origins = [\"localhost:3000\"]", "actors.http.origins has 'localhost:3000', which is not an origin")]
    [InlineData("origins = [\"*\"]", "actors.http.origins has '*', which is not an origin")]
    [InlineData("hosts = [\"store.test:80\"]", "actors.http.hosts has 'store.test:80', which has a port")]
    public async Task A_wrong_setting_is_named(string settings, string line)
    {
        var error = await Assert.ThrowsAsync<ConfigurationException>(() => NodeServer.StartAsync(http: settings));

        Assert.StartsWith(line, error.Message, StringComparison.Ordinal);
    }
}
