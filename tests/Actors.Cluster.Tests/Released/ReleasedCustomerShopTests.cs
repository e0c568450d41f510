using System.Text.Json;
using System.Text.Json.Nodes;
using static Actors.Cluster.Tests.ExpectedJson;

namespace Actors.Cluster.Tests;

/// <summary>An application of release 0.5.0 gets the current libraries and .NET. The archive's README.txt says what its data has.</summary>
[Collection(nameof(Undisturbed))]
[Trait("Part", "applications")]
public sealed class ReleasedCustomerShopTests(CustomerShopBuild build, ITestOutputHelper output)
    : IClassFixture<CustomerShopBuild>, IAsyncLifetime, IDisposable
{
    private const int EventsAfterSnapshot = 7;

    /// <summary>The requests that the archive has receipts for. The token of each has its index.</summary>
    private static readonly CustomerRequest[] Answered =
    [
        new("ann", "place", Number: 2), new("bob", "place", Number: 3), new("ann", "refuse"),
        new("bob", "old bill", "with a token", 5), new("cat", "bill", "with a token", 6),
    ];

    private readonly Scratch _scratch = new();
    private string _folder = "";
    private JsonNode _expected = null!;

    private JsonObject State => _expected["state"]!.AsObject();

    public async Task InitializeAsync()
    {
        _folder = await ReleasedArchive.UnpackAsync(ReleasedArchive.Seventh, _scratch);
        _expected = await ExpectedInAsync(_folder);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _scratch.Dispose();

    [Fact, Gate]
    public async Task The_shop_reads_all_its_data_and_finishes_its_held_work()
    {
        using var shop = new CustomerShop(build.CommandLine, _folder, $"cluster-id = \"{_expected["cluster"]}\"", output);
        await shop.HealthyAsync();

        await RequireDataAsync(shop);
        await RequireLevelsAsync(shop);
        await RequireTokensAsync(shop);
        await Task.WhenAll(RequireRegionsAsync(shop), RequireTopicAsync(shop), RequireGapAfterOldCursorAsync(shop));
        await HeldCustomerWork.RequireFinishedAsync(shop);
        await RequireSameJsonOfNewEventsAsync(shop);
        await shop.RequireAgreementAsync([.. CustomerShop.Groups, "history"]);
        await new ArchivedBackups(Path.Combine(_folder, CustomerShop.Backups), shop.ReadAsync, shop.PostAsync).RequireNoDamageAsync();
        await RequireRefusalOfRenamedMembersAsync(shop);
    }

    [Fact, Gate]
    public async Task New_nodes_restore_the_last_increment_and_finish_its_held_work()
    {
        foreach (var node in Directory.GetDirectories(Path.Combine(_folder, CustomerShop.Data), "n?"))
            Directory.Delete(node, recursive: true);
        var restore = $"restore-from = {CustomerShop.Backups}, restore-time = \"{_expected["point"]}\"";
        using var shop = new CustomerShop(build.CommandLine, _folder, restore, output);
        await shop.HealthyAsync();

        await RequireDataAsync(shop);
        await HeldCustomerWork.RequireFinishedAsync(shop);
    }

    [Fact, Gate]
    public async Task The_tool_lists_the_backups_of_the_shop()
    {
        var list = await NodeProgram.RunAsync(_folder, "backups", "list", CustomerShop.Backups).SucceedsAsync();

        Assert.Contains($"{_expected["cluster"]}", $"{list}", StringComparison.Ordinal);
    }

    /// <summary>The replies of the customers, and then those of the keyspace.</summary>
    private static async Task<List<object>> RepeatAnsweredAsync(CustomerShop shop)
    {
        var answers = new List<object>();
        foreach (var (number, request) in Answered.Index())
            answers.Add(await shop.AskAsync(request, $"token-{number}"));
        foreach (var (number, key) in CustomerShop.ShardKeys.Index())
        {
            var path = $"keys/{Uri.EscapeDataString(key)}?token=token-é-{number}";
            answers.Add(await shop.WebAsync("POST", path, new { sample = number % 2, by = number + 1 }));
        }

        return answers;
    }

    private async Task RequireDataAsync(CustomerShop shop)
    {
        // These snapshots have no fingerprint, so the events take their place.
        foreach (var (type, id) in CustomerShopState.WithSnapshots)
            Assert.True((int)(await shop.ViewAsync(type, id))["applied"]! > EventsAfterSnapshot, $"{type} {id} has used its snapshot");
        foreach (var (part, expected) in State)
            await BecomesAsync(expected!.ToJsonString(), () => shop.PartAsync(part));

        var released = _expected["contracts"]!.AsArray().Select(contract => contract!.ToJsonString()).ToList();
        var recorded = (await shop.ContractsAsync()).Select(contract => JsonSerializer.Serialize(contract)).ToList();
        Assert.Empty(released.Except(recorded));

        // No release promises this: the same code records no further version of a contract, and only adds the names of its data.
        Assert.All(recorded.Except(released), row => Assert.StartsWith("[\"names#", row, StringComparison.Ordinal));
    }

    private async Task RequireLevelsAsync(CustomerShop shop)
    {
        foreach (var (name, levels) in _expected["levels"]!.AsObject())
        {
            await RealCluster.UntilAsync($"{name} has at least the levels {levels!.ToJsonString()}", async () =>
            {
                var group = (await shop.ReadAsync("status"))["groups"]!.AsArray().SingleOrDefault(each => $"{each!["name"]}" == name);
                var hasLevels = (int?)group?["level"] >= (int?)levels[0] && (int?)group?["machineLevel"] >= (int?)levels[1];
                return hasLevels ? group : null;
            });
        }
    }

    private async Task RequireTokensAsync(CustomerShop shop)
    {
        RequireSame(_expected["tokens"], await RepeatAnsweredAsync(shop));

        // Only the canonical hash matches the upgraded form of the old bill.
        RequireSame(_expected["tokens"]![3], await shop.AskAsync(Answered[3] with { Kind = "bill" }, "token-3"));
        Assert.Equal("reused", await shop.AskAsync(Answered[0] with { Number = 4 }, "token-0"));

        foreach (var id in (string[])["purged", "erased", "reused"])
            Assert.Equal("erased", await shop.AskAsync(new CustomerRequest(id, "note", $"a secret of {id}"), token: "before"));
        RequireSame(_expected["the erasing request"], await shop.AskAsync(new CustomerRequest("erased", "erase"), token: "erasure"));

        // Nothing has counted twice.
        foreach (var part in (string[])[CustomerShopState.Customers, CustomerShopState.Counters])
            RequireSame(State[part], await shop.PartAsync(part));
    }

    private async Task RequireRegionsAsync(CustomerShop shop)
    {
        var regions = (await shop.ReadAsync("regions"))["regions"]!.AsArray();
        var states = regions.ToDictionary(each => $"{each!["name"]}", each => (bool)each!["closed"]! ? "closed" : "open");
        RequireSame(_expected["regions"], states);
        Assert.InRange((await shop.PutUserAsync("us/2", "refused")).Status, 400, 499);

        await shop.PostAsync("regions/us/open");

        await RealCluster.UntilAsync("the region takes a key", async () =>
            await shop.PutUserAsync("us/2", "new") is { Status: 204 } answer ? answer : null);
        Assert.Equal("new", await shop.UserAsync("us/2"));
    }

    private async Task RequireTopicAsync(CustomerShop shop)
    {
        var prices = _expected["prices"].Deserialize<string[][]>()!;
        await Task.WhenAll(
            BecomesAsync(JsonSerializer.Serialize(prices), () => shop.ListenAsync(node: 1, "prices")),
            BecomesAsync(JsonSerializer.Serialize(prices[4..]), () => shop.ListenAsync(node: 0, "prices", after: prices[3][0])),
            BecomesAsync(JsonSerializer.Serialize(prices[4..]), () => shop.ListenAsync(node: 2, "prices", after: prices[3][0])));

        await shop.PublishAsync(node: 1, "prices/item-5");

        var added = await RealCluster.UntilAsync("the last cursor gets a new message", async () =>
            await shop.ListenAsync(node: 0, "prices", after: prices[^1][0]) is [_, ..] messages ? messages : null);
        var message = Assert.Single(added);

        // No release promises this: the same message has the same bytes.
        Assert.Equal(prices[^1][1], message[1]);
    }

    /// <summary>The group has no log, and the cursor is from an earlier run of its member.</summary>
    private async Task RequireGapAfterOldCursorAsync(CustomerShop shop)
    {
        await shop.PublishAsync(node: 1, "news/new");

        await BecomesAsync("""["missed", "new"]""", async () =>
        {
            var messages = await shop.ListenAsync(node: 1, "news", after: $"{_expected["the cursor of a listener"]}");
            var texts = Array.ConvertAll(messages, message => message[1]);
            return texts.Where((text, index) => index == 0 || text != texts[index - 1]);
        });
    }

    // No release promises this: an event with many shapes has the same JSON, with its members in the same order.
    private async Task RequireSameJsonOfNewEventsAsync(CustomerShop shop)
    {
        await shop.AskAsync(new CustomerRequest("again", "place", Number: 0));
        await shop.AskAsync(new CustomerRequest("again", "place", Number: 1));

        Assert.Equal(OrdersIn(State[CustomerShopState.Events]!["ann"]!.AsArray()).Take(2), OrdersIn(await shop.EventsAsync("again")));

        // Python has written -0 as 0.
        static IEnumerable<string> OrdersIn(IEnumerable<JsonNode?> events) =>
            from row in events
            where $"{row![2]}" is "shop-placed"
            select row![3]!.ToJsonString().Replace("\"MinusZero\":-0,", "\"MinusZero\":0,", StringComparison.Ordinal);
    }

    private async Task RequireRefusalOfRenamedMembersAsync(CustomerShop shop)
    {
        var before = shop.Log.Length;

        shop.Restart(node: 0, [.. build.CommandLine, "--Renamed", "yes"]);

        Assert.Equal(1, await shop.EndAsync(node: 0));
        Assert.Contains("the contract 'shop-act'", shop.Log[before..], StringComparison.Ordinal);
    }
}
