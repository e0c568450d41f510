using System.Text.Json;
using Actors.Hosting.Http;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Tests.HttpHostingTests;

namespace Actors.Tests.NodeTests;

/// <summary>The request with many independent puts.</summary>
public sealed class PutsApiTests : CommandTest
{
    private const string Puts = "/v1/groups/default/puts";
    private const string One = """{"puts": [{"key": "a", "value": "1"}]}""";

    [Fact]
    public async Task Each_put_has_its_own_outcome_and_a_refused_one_fails_no_other()
    {
        var outcomes = await PostAsync(
            new { key = "a/ü", value = "text" },
            new { key = "", value = "" },
            new { key = "a\0", value = "" },
            new { key = new string('k', 1025), value = "" },
            new { key = "large", value = new string('v', 65_537) },
            new { key = "token", value = "", idempotencyKey = "" },
            new { key = "token", value = "", idempotencyKey = new string('t', 129) },
            new { key = (string?)null, keyBase64 = "/w==", valueBase64 = "eA==" });

        Assert.Equal([204, 400, 400, 413, 413, 400, 413, 204], outcomes.Select(outcome => outcome.Status));
        Assert.All(outcomes[1..^1], outcome => Assert.Equal("not-applied", outcome.Write));
        Assert.Equal("a/ü\ttext\nbase64:/w==\tx\n", (await RunAsync("scan")).Output);
        Assert.Equal($"\"{outcomes[^1].Revision}\"", (await Node.GetAsync("/v1/groups/default/keys/%FF")).Header("ETag"));
    }

    [Theory]
    [InlineData(Outcome.Unknown, """{"status":504,"type":"urn:actors:problem:no-answer","detail":"why","write":"unknown"}""")]
    [InlineData(
        Outcome.Overloaded,
        """{"status":429,"type":"urn:actors:problem:overloaded","detail":"why","write":"not-applied","retryAfter":1}""")]
    public async Task A_failed_put_says_whether_it_was_applied(Outcome outcome, string expected)
    {
        Node.Group.Canned.Enqueue(new GroupReply(outcome, default, 0, TimeSpan.Zero, "why"));
        var answer = await Node.SendAsync(HttpMethod.Post, Puts, One);
        using var problem = JsonDocument.Parse(await answer.TextAsync());

        Assert.Equal(409, (int)answer.StatusCode);
        Assert.Equal($"[{expected}]", problem.RootElement.GetProperty("outcomes").GetRawText());
        Assert.Equal(outcome is Outcome.Unknown ? "unknown" : "not-applied", problem.RootElement.GetProperty("write").GetString());
    }

    [Fact]
    public async Task A_request_with_one_failed_put_is_an_error_that_does_not_deny_the_other_puts()
    {
        var answer = await Node.SendAsync(HttpMethod.Post, Puts, """{"puts": [{"key": "a", "value": "1"}, {"key": "", "value": "2"}]}""");
        using var problem = JsonDocument.Parse(await answer.TextAsync());

        Assert.Equal(409, (int)answer.StatusCode);
        Assert.Equal("urn:actors:problem:puts-failed", problem.RootElement.GetProperty("type").GetString());
        Assert.StartsWith("1 of 2 puts failed", problem.RootElement.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.Equal("unknown", problem.RootElement.GetProperty("write").GetString());
    }

    [Fact]
    public async Task A_repeated_put_with_an_idempotency_key_is_applied_once()
    {
        var put = new { key = "a", value = "1", idempotencyKey = "once" };
        Assert.Equal(await PostAsync(put), await PostAsync(put));
        Assert.Equal(422, (await PostAsync(put with { value = "2" }))[0].Status);
        Assert.Equal(1, Node.Group.Index);
    }

    [Theory, Gate]
    [InlineData("null")]
    [InlineData("""{"key": "b"}""")]
    [InlineData("""{"key": "b", "value": 1}""")]
    [InlineData("""{"key": "b", "keyBase64": "Yg==", "value": ""}""")]
    [InlineData("""{"key": "b", "key": "c", "value": ""}""")]
    [InlineData("""{"key": "b", "valueBase64": "?"}""")]
    [InlineData("""{"key": "\ud800", "value": ""}""")]
    [InlineData("""{"key": "b", "value": "", "if\nMatch": 1}""")]
    public async Task A_malformed_put_is_named_and_no_put_is_applied(string put)
    {
        var answer = await Node.SendAsync(HttpMethod.Post, Puts, $$"""{"puts": [{"key": "a", "value": "1"}, {{put}}]}""");
        Assert.Contains("$.puts[1]", (await answer.ProblemAsync(400, "bad-parameter", "not-applied")).GetProperty("detail").GetString());
        Assert.Equal(0, Node.Group.Submitted);
    }

    [Fact]
    public async Task Other_bodies_and_the_headers_of_a_single_write_are_refused()
    {
        foreach (var body in (string[])["", "null", "{}", "[]", One + "x", One[..^1]])
            await (await Node.SendAsync(HttpMethod.Post, Puts, body)).ProblemAsync(400, "bad-parameter", "not-applied");
        foreach (var header in (string[])["If-Match", "If-None-Match", "Idempotency-Key"])
            await (await Node.SendAsync(HttpMethod.Post, Puts, One, (header, "*"))).ProblemAsync(400, "bad-parameter", "not-applied");
        Assert.Equal(0, Node.Group.Submitted);
    }

    [Fact, Gate]
    public async Task A_request_has_at_most_a_thousand_puts_and_a_mebibyte()
    {
        object[] puts = [.. Enumerable.Range(0, 1001).Select(i => new { key = $"{i}", value = "" })];
        var chunked = ("Transfer-Encoding", "chunked");
        foreach (var body in (string[])[JsonSerializer.Serialize(new { puts }), One.PadLeft((1 << 20) + 1)])
            await (await Node.SendAsync(HttpMethod.Post, Puts, body, chunked)).ProblemAsync(413, "too-large", "not-applied");
        Assert.Empty(await PostAsync());

        var longest = await Node.SendAsync(HttpMethod.Post, Puts, One.PadLeft(1 << 20), chunked);
        Assert.Equal("""{"outcomes":[{"status":204,"revision":1}]}""", await longest.TextAsync());
        Assert.Equal(1000, (await PostAsync(puts[1..])).Count(outcome => outcome.Status == 204));
    }

    [Fact, Gate]
    public async Task The_puts_of_one_request_reach_all_shards_of_a_keyspace()
    {
        await using var node = new WebNode
        {
            Replication = options => options.AddKeyspace("users", () => new KeyValueMachine(), keyspace => keyspace with { Shards = 3 }),
        };
        await node.StartWorkerAsync(akka => akka.WithReplicationApi(node.Port));
        await node.ReadyAsync("");
        var puts = Enumerable.Range(0, 100).Select(i => new { key = $"k{i:d2}", value = $"{i}" }).ToList();

        using var answer = await node.SendAsync("POST /v1/keyspaces/users/puts", JsonSerializer.Serialize(new { puts }));

        Assert.Equal(100, (await OutcomesAsync(answer)).Count(outcome => outcome.Status == 204));
        var scanned = await WebNode.RunAsync("scan", "--keyspace", "users", "--at", node.Url);
        Assert.Equal(puts.Select(put => $"{put.key}\t{put.value}"), scanned.Split('\n').Order());
    }

    private static async Task<PutOutcome[]> OutcomesAsync(HttpResponseMessage answer)
    {
        var outcomes = (await answer.Content.ReadFromJsonAsync<PutOutcomes>())!.Outcomes;
        Assert.Equal(outcomes.All(outcome => outcome.Status == 204) ? 200 : 409, (int)answer.StatusCode);
        return [.. outcomes];
    }

    private async Task<PutOutcome[]> PostAsync(params object[] puts) =>
        await OutcomesAsync(await Node.SendAsync(HttpMethod.Post, Puts, JsonSerializer.Serialize(new { puts })));
}
