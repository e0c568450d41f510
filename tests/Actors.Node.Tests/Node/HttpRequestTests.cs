using System.Net;
using Microsoft.AspNetCore.Routing;

namespace Actors.Tests.NodeTests;

/// <summary>Requests as load balancers, proxies, browsers and users of curl send them.</summary>
public sealed class HttpRequestTests : IAsyncLifetime
{
    private const string Keys = "/v1/groups/default/keys/";
    private NodeServer _node = null!;

    public async Task InitializeAsync() => _node = await NodeServer.StartAsync();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Theory, Gate]
    [InlineData("/healthz/live")]
    [InlineData("/healthz/ready")]
    [InlineData("/metrics")]
    [InlineData("/v1/status")]
    [InlineData("/v1/groups")]
    [InlineData("/v1/groups/default")]
    [InlineData("/v1/groups/default/keys")]
    [InlineData("/v1/groups/default/keys/a")]
    [InlineData("/v1/groups/default/keys/missing")]
    [InlineData("/v1/groups/default/watch")]
    public async Task HEAD_is_answered_as_GET_without_the_body_and_ends(string path)
    {
        await _node.PutAsync("a", "x");
        var get = await _node.GetAsync(path);
        var head = await _node.SendRawAsync($"HEAD {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
        Assert.StartsWith($"HTTP/1.1 {(int)get.StatusCode} ", head);
        Assert.Contains($"Content-Type: {get.Content.Headers.ContentType}", head);
        Assert.EndsWith("\r\n\r\n", head);
    }

    [Fact]
    public void Every_route_that_answers_GET_answers_HEAD()
    {
        var methods = _node.Endpoints.Select(endpoint => endpoint.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? []).Where(methods => methods.Contains("GET")).ToList();
        Assert.True(methods.Count > 10);
        Assert.All(methods, allowed => Assert.Contains("HEAD", allowed));
    }

    [Fact]
    public async Task HEAD_of_a_backup_does_not_create_one()
    {
        var asked = false;
        _node.Replication.Operation = _ =>
        {
            asked = true;
            throw new InvalidOperationException("HEAD has started a backup");
        };
        Assert.Equal(HttpStatusCode.OK, (await _node.SendAsync(HttpMethod.Head, "/v1/groups/default/backup")).StatusCode);
        Assert.False(asked);
    }

    [Theory, Gate]
    [InlineData("HTTP/1.0\r\n")]
    [InlineData("HTTP/1.1\r\nHost:\r\n")]
    [InlineData("HTTP/1.1\r\nHost: actors.example:8080\r\n")]
    public async Task Health_checks_work_with_any_host_name_and_without_one(string rest)
    {
        foreach (var method in (string[])["GET", "HEAD"])
            Assert.StartsWith("HTTP/1.1 200 ", await _node.SendRawAsync($"{method} /healthz/ready {rest}Connection: close\r\n\r\n"));
    }

    [Theory]
    [InlineData("evil.example")]
    [InlineData("127.0.0.1.evil.example")]
    [InlineData("192.168.1.7:8081")]
    public async Task A_host_name_that_only_resolves_to_this_machine_is_refused(string host)
    {
        var answer = await _node.SendRawAsync($"GET /v1/status HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n");
        Assert.StartsWith("HTTP/1.1 421 ", answer);
    }

    [Theory]
    [InlineData("localhost")]
    [InlineData("LOCALHOST:80")]
    [InlineData("127.0.0.1:8081")]
    [InlineData("[::1]:8081")]
    public async Task Every_name_of_the_loopback_address_is_served(string host) =>
        Assert.StartsWith("HTTP/1.1 200 ", await _node.SendRawAsync($"GET /v1/status HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n"));

    [Fact]
    public async Task A_target_with_scheme_and_host_names_the_same_key()
    {
        await _node.PutAsync("a%2Fb", "here");
        var answer = await _node.SendRawAsync("GET http://localhost/v1/groups/default/keys/a%2Fb HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
        Assert.EndsWith("here", answer);
    }

    [Fact]
    public async Task The_host_in_the_target_overrides_the_header()
    {
        Assert.StartsWith("HTTP/1.1 200 ", await _node.SendRawAsync("GET http://localhost/v1/status HTTP/1.1\r\nHost: proxy.example\r\nConnection: close\r\n\r\n"));
        Assert.StartsWith("HTTP/1.1 421 ", await _node.SendRawAsync("GET http://evil.example/v1/status HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"));
    }

    [Theory, Gate]
    [InlineData("/v1/groups/default/%6Beys/a%2Fb", 200)]
    [InlineData("/%761/groups/def%61ult/keys/a%2Fb", 200)]
    [InlineData("/V1/Groups/default/Keys/a%2Fb", 200)]
    [InlineData("/v1/./groups/default/keys/a%2Fb", 400)]
    [InlineData("/v1/groups/x/../default/keys/a%2Fb", 400)]
    public async Task Another_spelling_of_a_path_names_the_same_key_or_is_refused(string path, int status)
    {
        await _node.PutAsync("a%2Fb", "here");
        Assert.Equal(status, (int)(await _node.GetAsync(path)).StatusCode);
    }

    [Fact]
    public async Task A_part_of_a_value_does_not_replace_the_whole()
    {
        await _node.PutAsync("a", "whole");
        var answer = await _node.SendRawAsync($"PUT {Keys}a HTTP/1.1\r\nHost: localhost\r\nContent-Range: bytes 1-2/5\r\nContent-Length: 2\r\nConnection: close\r\n\r\nho");
        Assert.StartsWith("HTTP/1.1 400 ", answer);
        Assert.Contains("\"parameter\":\"Content-Range\"", answer);
        Assert.Equal("whole", await (await _node.SendAsync(HttpMethod.Get, Keys + "a", (string?)null, ("Range", "bytes=1-2"))).TextAsync());
    }

    [Fact]
    public async Task A_body_with_a_compressed_transfer_encoding_is_refused()
    {
        var answer = await _node.SendRawAsync($"PUT {Keys}a HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: gzip, chunked\r\nConnection: close\r\n\r\n1\r\nx\r\n0\r\n\r\n");
        Assert.StartsWith("HTTP/1.1 501 ", answer);
        Assert.Equal(0, _node.Group.Submitted);
    }

    [Fact]
    public async Task A_value_that_is_too_large_is_refused_before_the_client_sends_it()
    {
        var answer = await _node.SendRawAsync($"PUT {Keys}a HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 70000\r\n\r\n", until: "\"write\"");
        Assert.StartsWith("HTTP/1.1 413 ", answer);
    }

    [Fact]
    public async Task A_request_looks_its_group_up_without_a_search_through_all_groups()
    {
        await _node.PutAsync("a", "x");
        foreach (var path in (string[])["keys/a", "keys", "", "watch"])
            Assert.Equal(HttpStatusCode.OK, (await _node.GetAsync($"/v1/groups/default/{path}")).StatusCode);
        Assert.Equal((0, 0), (_node.Catalog.Listed, _node.Replication.Listed));
    }
}
