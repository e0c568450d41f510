using System.Net;

namespace Actors.Tests.NodeTests;

/// <summary><c>/v1/groups</c>: the answers for different results of the catalog.</summary>
public sealed class GroupsApiTests : IAsyncLifetime
{
    private NodeServer _node = null!;

    public async Task InitializeAsync() => _node = await NodeServer.StartAsync();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Groups_are_listed_as_configured_or_created()
    {
        var all = await (await _node.GetAsync("/v1/groups")).JsonAsync();
        Assert.Equal("""{"groups":[{"name":"default","protocol":"primary-backup","created":false,"settings":{}}]}""", all.GetRawText());
        Assert.Equal("default", (await (await _node.GetAsync("/v1/groups/default")).JsonAsync()).GetProperty("name").GetString());
        await (await _node.GetAsync("/v1/groups/other")).ProblemAsync(404, "group-not-found");
    }

    [Fact]
    public async Task The_answer_has_the_address_of_the_created_group()
    {
        var answer = await _node.SendAsync(HttpMethod.Post, "/v1/groups", """{"name": "orders", "settings": {"commit": "majority"}}""");
        Assert.Equal((HttpStatusCode.Created, "/v1/groups/orders"), (answer.StatusCode, answer.Header("Location")));
    }

    [Fact]
    public async Task A_group_that_waits_for_a_member_is_accepted_with_the_reason()
    {
        var answer = await _node.SendAsync(HttpMethod.Post, "/v1/groups", """{"name": "waiting"}""");
        Assert.Equal(HttpStatusCode.Accepted, answer.StatusCode);
        Assert.Equal("waiting it is", (await answer.JsonAsync()).GetProperty("detail").GetString());
    }

    [Theory, Gate]
    [InlineData("exists", 409, "group-exists")]
    [InlineData("invalid", 400, "bad-parameter")]
    [InlineData("unavailable", 503, "unavailable")]
    [InlineData("unknown", 504, "no-answer")]
    public async Task A_refused_group_is_an_error_with_the_reason(string name, int status, string code)
    {
        var problem = await (await _node.SendAsync(HttpMethod.Post, "/v1/groups", $$"""{"name": "{{name}}"}""")).ProblemAsync(status, code);
        Assert.Equal($"{name} it is", problem.GetProperty("detail").GetString());
    }

    [Theory, Gate]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("{}")]
    [InlineData("""{"name": 7}""")]
    [InlineData("""{"name": "orders", "settings": {"min-in-view": 2}}""")]
    public async Task A_body_of_another_form_is_refused(string body) =>
        await (await _node.SendAsync(HttpMethod.Post, "/v1/groups", body)).ProblemAsync(400, "bad-parameter");
}
