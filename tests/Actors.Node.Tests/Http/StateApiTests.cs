using System.Net;
using System.Text.RegularExpressions;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Tests.NodeTests;
using Actors.Typed;

namespace Actors.Tests.HttpHostingTests;

/// <summary>An operator looks at typed state in a web application, whose API is below a prefix and needs tokens.</summary>
public sealed class StateApiTests(StateApiTests.Shop shop) : IClassFixture<StateApiTests.Shop>
{
    private const string Odd = "a&b=%2F+ ..\\\u001b[2J\n\u202e";
    private const string OddAsPrinted = @"a&b=%2F+ ..\\\u001b[2J\n\u202e";

    [Fact]
    public async Task The_commands_print_all_pages_and_take_a_key_as_they_print_it()
    {
        var keys = await shop.LinesAsync("keys", "--keyspace", "customers");
        string[] ofOdd = ["--keyspace", "customers", "--key", OddAsPrinted];

        Assert.Equal(
            ((string[])["key", "base64:/w==", OddAsPrinted, .. Enumerable.Range(0, 1_200).Select(number => $"c{number}")]).Order(),
            keys.Order());
        Assert.Equal(
            ["kind name count", "dictionary orders 1500", "list sizes 1", "set seen 1", "counter number 1500"],
            (await shop.LinesAsync(["collections", .. ofOdd])).Select(line => Regex.Replace(line, " +", " ")));
        var items = await shop.LinesAsync(["items", "dictionary", "orders", .. ofOdd]);
        Assert.Equal((1_501, "key\tvalue", "04:1500\t\"tea\""), (items.Length, items[0], items[^1]));
        Assert.Collection(
            await shop.LinesAsync(["waiting", .. ofOdd]),
            line => Assert.Matches("^list +sent or due +item +command$", line),
            line => Assert.Matches("""^\w+ +\d{4}-.*Z  message to nowhere 'bob'.*  \{"\$type":"buy","Times":1,"Text":"bob"}$""", line),
            line => Assert.Matches("""^timers +2100-01-02 03:04:05Z  timer 'pay' +\{.*"Text":"pay"}$""", line));
        Assert.Equal(5, (await shop.LinesAsync("collections", "--keyspace", "customers", "--key", "base64:/w==")).Length);
    }

    [Fact]
    public async Task A_group_shows_its_state_and_says_that_an_item_is_cut()
    {
        var items = await shop.LinesAsync("items", "dictionary", "orders", "--group", "desk", "--limit", "1");
        var json = await shop.LinesAsync("items", "list", "sizes", "--group", "desk", "--json");

        Assert.EndsWith("\t(cut: the item has 360006 bytes)", items[1], StringComparison.Ordinal);
        Assert.Equal(["""{"key":"0","value":"1","size":2,"isCut":false}"""], json);
    }

    [Theory]
    [InlineData("keyspaces/customers/state", 400, "key is missing")]
    [InlineData("keyspaces/customers/state?key=LONG", 400, "key must have at most 1024 bytes")]
    [InlineData("keyspaces/customers/state?key=a/b", 400, "key must be a shard key, with exactly 0 slashes")]
    [InlineData("keyspaces/customers/shard-keys?from=%21", 400, "from must be the continueWith of a page")]
    [InlineData("keyspaces/customers/shard-keys?limit=1001", 400, "limit must be a whole number from 1 to 1000")]
    [InlineData("keyspaces/users/shard-keys", 400, "keyspace 'users' has no collections to show")]
    [InlineData("keyspaces/none/state?key=a", 404, "there is no keyspace 'none'")]
    [InlineData("groups/stock/state", 400, "group 'stock' has no collections to show")]
    [InlineData("groups/customers.s1/state", 404, "group 'customers.s1' holds a shard")]
    [InlineData("groups/desk/state?key=a", 400, "key is not a parameter here")]
    [InlineData("groups/desk/state/items?kind=counter&name=number", 400, "kind must be dictionary or list or set")]
    [InlineData("groups/desk/state/items?kind=set", 400, "name is missing")]
    public async Task A_wrong_request_is_refused_with_its_reason(string path, int status, string detail)
    {
        using var answer = await shop.GetAsync(path.Replace("LONG", new string('x', 1_025), StringComparison.Ordinal), shop.Operator);

        Assert.Equal((HttpStatusCode)status, answer.StatusCode);
        Assert.StartsWith(detail, (await answer.JsonAsync()).GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("keys", "only a keyspace has shard keys")]
    [InlineData("waiting --keyspace customers", "write --keyspace NAME together with --key KEY")]
    [InlineData("waiting --group desk --key ann", "write --keyspace NAME together with --key KEY")]
    [InlineData(@"waiting --keyspace customers --key a\b", "a backslash is")]
    public async Task A_wrong_command_is_refused_in_one_line(string line, string error)
    {
        var result = await shop.RunAsync(shop.Operator, line.Split(' '));

        Assert.Equal(2, result.ExitCode);
        Assert.Contains(error, Assert.Single(result.Error.TrimEnd().Split('\n')), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_token_that_may_operate_this_keyspace_sees_it()
    {
        var writer = await shop.NewTokenAsync("writer", "--right", "write");
        var limited = await shop.NewTokenAsync("limited", "--right", "operate", "--keyspace", "customers");

        await (await shop.GetAsync("keyspaces/customers/shard-keys", writer)).ProblemAsync(403, "forbidden");
        await (await shop.GetAsync("groups/desk/state", limited)).ProblemAsync(403, "forbidden");
        Assert.Equal(HttpStatusCode.OK, (await shop.GetAsync("keyspaces/customers/state?key=c1", limited)).StatusCode);
    }

    [Fact]
    public async Task A_client_outside_the_cluster_lists_keys_and_collections_without_the_types()
    {
        await using var cluster = await ReplicationClient.ConnectAsync(shop.Address);
        var customers = cluster.Replication.Keyspace("customers");

        var first = await customers.ListShardKeysAsync(limit: 1_000);
        var last = await customers.ListShardKeysAsync(first.ContinueWith, 1_000);

        Assert.Equal((1_000, 202, null), (first.Keys.Count, last.Keys.Count, last.ContinueWith));
        var collections = await new StateInspector(customers.Of(Odd)).ListCollectionsAsync();
        Assert.Equal(new CollectionInfo(CollectionKind.Dictionary, "orders", 1_500), collections.Items[0]);
    }

    public sealed class Shop : IAsyncLifetime
    {
        public string Operator { get; private set; } = "";

        public string Address => $"127.0.0.1:{Node.Cluster[0]}";

        private WebNode Node { get; } = new()
        {
            Replication = options =>
            {
                options.AddKeyspace("customers", () => new Customer(), keyspace => keyspace with { ShardKeyParts = 1 });
                options.AddKeyspace("users", () => new KeyValueMachine());
                options.AddGroup("desk", () => new Customer());
            },
        };

        public async Task InitializeAsync()
        {
            Operator = await NewTokenAsync("ops", "--right", "operate");
            await Node.StartWebAsync(app => app.MapReplication("/actors"), api => api.TokensFile = Node.FileOf("tokens"));
            await Node.ReadyAsync("/actors");
            var replication = Node.Service<IReplication>();
            var keyspace = replication.Keyspace("customers");
            await Task.WhenAll(Enumerable.Range(0, 1_200).Select(number => SubmitAsync(keyspace.Of($"c{number}"), new Buy("tea"))));
            await SubmitAsync(keyspace.Of(new byte[] { 255 }), new Buy("tea"));
            await SubmitAsync(keyspace.Of(Odd), new Buy("tea", 1_500), new Remind("pay"), new Greet("bob"));
            await SubmitAsync(replication.Group("desk"), new Hoard("x", 360_000));
        }

        public Task DisposeAsync() => Node.DisposeAsync().AsTask();

        internal Task<string> NewTokenAsync(params string[] arguments) =>
            WebNode.RunAsync(["token", "new", Node.FileOf("tokens"), .. arguments]);

        internal Task<HttpResponseMessage> GetAsync(string path, string token) =>
            Node.SendAsync($"GET /actors/v1/{path}", null, ("Authorization", $"Bearer {token}"));

        internal Task<(int ExitCode, string Output, string Error)> RunAsync(string token, string[] arguments) =>
            TestTerminal.RunAsync(["state", .. arguments, "--at", $"{Node.Url}/actors", "--token", token]);

        internal async Task<string[]> LinesAsync(params string[] arguments)
        {
            var (exitCode, output, error) = await RunAsync(Operator, arguments);
            Assert.Equal((0, ""), (exitCode, error));
            return output.TrimEnd('\n').Split('\n');
        }

        private static async Task SubmitAsync(IReplicatedGroup group, params CustomerCommand[] commands)
        {
            foreach (var command in commands)
                await new TypedGroup<CustomerCommand, long>(group).SubmitAsync(command, timeout: TimeSpan.FromMinutes(1));
        }
    }
}
