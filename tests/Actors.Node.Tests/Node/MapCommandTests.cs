using Actors.Replication.KeyValue;

namespace Actors.Tests.NodeTests;

/// <summary>Transactions, expiry and the deletion of a prefix, over HTTP and on the command line.</summary>
public sealed class MapCommandTests : CommandTest
{
    private const string Group = "/v1/groups/default";

    [Fact]
    public async Task A_transaction_prints_its_revision_or_names_the_condition_that_failed()
    {
        await Node.PutAsync("a", "1");
        var steps = "if-missing c if-present a if-revision a 1 if-value a 1 delete a put b -5".Split(' ');
        Assert.Equal((0, "2\n", ""), await RunAsync("transaction", steps));
        Assert.Equal((1, "", "the condition on 'a' does not hold: there is no such key\n"), await RunAsync("transaction", steps));
        Assert.Equal("b\t-5\n", (await RunAsync("scan")).Output);
    }

    [Theory]
    [InlineData("transaction put a"), InlineData("transaction get a"), InlineData("transaction if-revision a x")]
    [InlineData("put a 1 --ttl 0"), InlineData("expiry a --ttl 1 --never"), InlineData("delete --prefix ")]
    [InlineData("lease acquire a/b"), InlineData("lease renew a x"), InlineData("lease acquire a --group default")]
    public async Task A_wrong_command_writes_nothing(string line) =>
        Assert.Equal((2, 0), ((await RunAsync([.. line.Split(' '), "--at", Node.Url])).ExitCode, Node.Group.Submitted));

    [Theory, Gate]
    [InlineData(""), InlineData("null"), InlineData("{}"), InlineData("""{"if": [null]}"""), InlineData("""{"if": [{"key": "a"}]}""")]
    [InlineData("""{"when": [], "delete": [{"key": "a"}]}"""), InlineData("""{"delete": [{"key": "a", "revision": 1}]}""")]
    [InlineData("""{"if": [{"key": "a", "revision": -1}]}"""), InlineData("""{"if": [{"key": "a", "revision": 1, "value": ""}]}""")]
    [InlineData("""{"put": [{"key": "a"}]}"""), InlineData("""{"expire": [{"key": "a", "ttlMs": 9223372036854775807}]}""")]
    [InlineData("""{"delete": [{"key": "a"}, {"keyBase64": "YQ=="}]}"""), InlineData("""{"delete": [{"key": "\u0000"}]}""")]
    public async Task A_malformed_transaction_is_not_sent(string body)
    {
        await (await Node.SendAsync(HttpMethod.Post, Group + "/transactions", body)).ProblemAsync(400, "bad-parameter", "not-applied");
        Assert.Equal(0, Node.Group.Submitted);
    }

    [Fact]
    public async Task The_expiry_of_a_key_is_set_shown_and_removed()
    {
        Assert.Equal(1, (await RunAsync("expiry", "a", "--ttl", "1")).ExitCode);
        Assert.Equal((0, "2\n", ""), await RunAsync("put", "a", "1", "--ttl", "1.5", "--if-missing"));
        Assert.Equal((1, "", "the key is at revision 2\n"), await RunAsync("put", "a", "1", "--ttl", "9", "--if-missing"));
        Assert.Equal("1970-01-02T00:00:01.500Z\n", (await RunAsync("expiry", "a")).Output);
        await RunAsync("expiry", "a", "--ttl", "60");
        Assert.Equal("1970-01-02T00:01:00.000Z\n", (await RunAsync("expiry", "a")).Output);
        await RunAsync("expiry", "a", "--never");
        Assert.Equal("never\n", (await RunAsync("expiry", "a")).Output);
    }

    [Fact, Gate]
    public async Task A_request_deletes_one_page_of_a_prefix_and_the_command_deletes_all()
    {
        foreach (var key in Enumerable.Range(0, 2001).Select(i => $"a+/{i}").Append("a+"))
            await new KeyValueClient(Node.Group).TryPutAsync(key, "");
        var page = await (await Node.SendAsync(HttpMethod.Delete, Group + "/keys?prefix=a%2B/")).JsonAsync();
        Assert.Equal(1000, page.GetProperty("deleted").GetInt32());
        Assert.Equal((0, "1001\n", ""), await RunAsync("delete", "--prefix", "a+/"));
        Assert.Equal("a+\t\n", (await RunAsync("scan")).Output);
    }
}
