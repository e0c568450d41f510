using System.Net;
using CsCheck;

namespace Actors.Tests.NodeTests;

/// <summary><c>If-Match</c> and <c>If-None-Match</c>, as RFC 9110, section 13 has them.</summary>
public sealed class ConditionalRequestTests : IAsyncLifetime
{
    private const string Keys = "/v1/groups/default/keys/";
    private static readonly HttpMethod[] Reads = [HttpMethod.Get, HttpMethod.Head];
    private NodeServer _node = null!;

    public async Task InitializeAsync() => _node = await NodeServer.StartAsync();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task If_match_writes_only_over_that_revision()
    {
        await _node.PutAsync("a", "one");
        var stale = await _node.SendAsync(HttpMethod.Put, Keys + "a", "two", ("If-Match", "\"7\""));
        await stale.ProblemAsync(412, "condition-failed", "not-applied");
        Assert.Equal("\"1\"", stale.Headers.ETag?.Tag);
        Assert.Equal(HttpStatusCode.NoContent, (await _node.SendAsync(HttpMethod.Put, Keys + "a", "two", ("If-Match", "\"1\""))).StatusCode);
        await (await _node.SendAsync(HttpMethod.Delete, Keys + "a", (string?)null, ("If-Match", "\"1\""))).ProblemAsync(412, "condition-failed", "not-applied");
        Assert.Equal("two", await (await _node.GetAsync(Keys + "a")).TextAsync());
    }

    [Fact]
    public async Task If_match_any_writes_and_deletes_only_an_existing_key()
    {
        await (await _node.SendAsync(HttpMethod.Put, Keys + "a", "one", ("If-Match", "*"))).ProblemAsync(412, "condition-failed", "not-applied");
        await (await _node.SendAsync(HttpMethod.Delete, Keys + "a", (string?)null, ("If-Match", "*"))).ProblemAsync(412, "condition-failed", "not-applied");
        await _node.PutAsync("a", "one");
        Assert.Equal(HttpStatusCode.NoContent, (await _node.SendAsync(HttpMethod.Put, Keys + "a", "two", ("If-Match", "*"))).StatusCode);
        Assert.Equal("two", await (await _node.GetAsync(Keys + "a")).TextAsync());
        Assert.Equal(HttpStatusCode.NoContent, (await _node.SendAsync(HttpMethod.Delete, Keys + "a", (string?)null, ("If-Match", "*"))).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await _node.GetAsync(Keys + "a")).StatusCode);
    }

    [Fact]
    public async Task If_none_match_writes_only_a_missing_key()
    {
        Assert.Equal(HttpStatusCode.NoContent, (await _node.SendAsync(HttpMethod.Put, Keys + "a", "one", ("If-None-Match", "*"))).StatusCode);
        await (await _node.SendAsync(HttpMethod.Put, Keys + "a", "two", ("If-None-Match", "*"))).ProblemAsync(412, "condition-failed", "not-applied");
        Assert.Equal("one", await (await _node.GetAsync(Keys + "a")).TextAsync());
    }

    [Theory, Gate]
    [InlineData("If-None-Match", "\"2\"", 304)]
    [InlineData("If-None-Match", "W/\"2\"", 304)]     // nginx makes it weak when it compresses
    [InlineData("If-None-Match", "\"1\", W/\"2\"", 304)]
    [InlineData("If-None-Match", "*", 304)]
    [InlineData("If-None-Match", "\"1\"", 200)]
    [InlineData("If-None-Match", "\"2-gzip\", \"\"", 200)]
    [InlineData("If-Match", "\"1\",\"2\"", 200)]
    [InlineData("If-Match", "*", 200)]
    [InlineData("If-Match", "\"1\"", 412)]
    [InlineData("If-Match", "W/\"2\"", 412)]
    [InlineData("If-None-Match", "2", 400)]
    public async Task The_conditions_of_a_read_decide_its_answer(string name, string value, int status)
    {
        await _node.PutAsync("a", "one");
        await _node.PutAsync("a", "two");
        foreach (var method in Reads)
        {
            var answer = await _node.SendAsync(method, Keys + "a", (string?)null, (name, value));
            Assert.Equal(status, (int)answer.StatusCode);
            Assert.Equal("no-cache", answer.Header("Cache-Control"));
            if (status != 400)
                Assert.Equal("\"2\"", answer.Headers.ETag?.Tag);
        }
    }

    [Fact]
    public async Task The_condition_of_a_read_of_a_missing_key_is_ignored() =>
        await (await _node.SendAsync(HttpMethod.Get, Keys + "a", (string?)null, ("If-Match", "*"))).ProblemAsync(404, "key-not-found");

    [Fact]
    public async Task A_write_with_a_weak_tag_fails_and_says_why()
    {
        await _node.PutAsync("a", "one");
        var problem = await (await _node.SendAsync(HttpMethod.Put, Keys + "a", "two", ("If-Match", "W/\"1\""))).ProblemAsync(412, "condition-failed", "not-applied");
        Assert.Contains("without W/", problem.GetProperty("detail").GetString());
    }

    [Fact]
    public async Task Several_revisions_in_If_match_are_refused_with_a_token()
    {
        await _node.PutAsync("a", "one");
        var answer = await _node.SendAsync(HttpMethod.Put, Keys + "a", "two", ("If-Match", "\"1\", \"2\""), ("Idempotency-Key", "t"));
        await answer.ProblemAsync(400, "bad-parameter", "not-applied");
        Assert.Equal(HttpStatusCode.NoContent, (await _node.SendAsync(HttpMethod.Put, Keys + "a", "two", ("If-None-Match", "\"7\""), ("Idempotency-Key", "t"))).StatusCode);
        Assert.Equal(HttpStatusCode.NoContent, (await _node.SendAsync(HttpMethod.Put, Keys + "a", "two", ("If-None-Match", "\"7\""), ("Idempotency-Key", "t"))).StatusCode);
        Assert.Equal("\"2\"", (await _node.GetAsync(Keys + "a")).Headers.ETag?.Tag);
    }

    [Fact, Gate]
    public async Task Every_combination_of_conditions_holds_as_a_simple_model_says()
    {
        // A tag is the distance to the present revision, and whether it is weak; no tags are a '*'.
        var header = Gen.Select(Gen.Int[-1, 1], Gen.Bool).Array[0, 3].Null();
        await Gen.Select(Gen.Bool, header, header).SampleAsync(
            async (exists, match, noneMatch) =>
            {
                var key = Keys + Guid.NewGuid();
                var revision = exists ? long.Parse((await _node.SendAsync(HttpMethod.Put, key, "old")).Headers.ETag!.Tag.Trim('"')) : 0;
                List<(string, string)> headers = [];
                if (match is not null)
                    headers.Add(("If-Match", Text(match)));
                if (noneMatch is not null)
                    headers.Add(("If-None-Match", Text(noneMatch)));
                var matches = match is null || (exists && (match.Length == 0 || match.Contains((0, false))));
                var isKnown = noneMatch is not null && exists && (noneMatch.Length == 0 || noneMatch.Any(tag => tag.Item1 == 0));

                var read = await _node.SendAsync(HttpMethod.Get, key, (string?)null, [.. headers]);
                Assert.Equal(!exists ? 404 : !matches ? 412 : isKnown ? 304 : 200, (int)read.StatusCode);
                var write = await _node.SendAsync(HttpMethod.Put, key, "new", [.. headers]);
                Assert.Equal(matches && !isKnown ? 204 : 412, (int)write.StatusCode);
                var now = await _node.GetAsync(key);
                Assert.Equal(matches && !isKnown ? "new" : exists ? "old" : null, now.IsSuccessStatusCode ? await now.TextAsync() : null);

                string Text((int Distance, bool IsWeak)[] tags) => tags.Length == 0 ? "*" : string.Join(", ", tags.Select(tag => $"{(tag.IsWeak ? "W/" : "")}\"{revision + tag.Distance}\""));
            },
            iter: 300);
    }
}
