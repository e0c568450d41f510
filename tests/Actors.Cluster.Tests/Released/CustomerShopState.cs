using System.Text.Json;
using System.Text.Json.Nodes;
using static Actors.Cluster.Tests.ExpectedJson;

namespace Actors.Cluster.Tests;

/// <summary>Reads the state of the <see cref="CustomerShop"/> in the form that <c>expected.json</c> has.</summary>
internal static class CustomerShopState
{
    public const string Customers = "customers";
    public const string Events = "events with their contexts";
    public const string Counters = "counters under keys of twelve types";

    /// <summary>Two entities for each kind of state. Each has a snapshot.</summary>
    public static readonly (string Type, string Id)[] WithSnapshots =
    [
        .. from type in (string[])["meters", "shelves", "tickets", "ledgers"]
           from id in (string[])["1", "2"]
           select (type, id),
    ];

    private static readonly string[] Ids = ["ann", "bob", "cat", "dan", "Ann", "a|b é", "purged", "erased", "reused", "unseen"];
    private static readonly string[] RegionKeys = ["eu/1", "eu/2", "eu/é", "asia/1", "asia/2"];

    /// <param name="part">The name of a member of the state.</param>
    public static async Task<JsonNode?> PartAsync(this CustomerShop shop, string part)
    {
        object found = part switch
        {
            Customers => await shop.LinesAsync(),
            Events => await EachAsync(Ids, shop.EventsAsync),
            Counters => await EachAsync(CustomerShop.ShardKeys, shop.CountersAsync),
            "the marks of erased ids" => await shop.MarksAsync(),
            "the journal group of each id" => await EachAsync(Ids, async id => (await shop.InspectAsync(id))["group"]),
            "messages and timers with their contexts" => await EachAsync(Ids, shop.WaitingAsync),
            "four kinds of state" => await shop.StatesAsync(),
            "the paused projection" => await shop.ProjectionAsync(),
            "keys with a region" => await EachAsync(RegionKeys, shop.UserAsync),
            _ => throw new ArgumentException($"the state has no part '{part}'", nameof(part)),
        };
        return WithFractionsAsText(JsonSerializer.SerializeToNode(found));
    }

    /// <summary>A line for each event of each customer.</summary>
    public static Task<Dictionary<string, string[]>> LinesAsync(this CustomerShop shop) =>
        EachAsync(Ids, async id => JsonSerializer.Deserialize<string[]>($"{(await shop.ViewAsync("customers", id))["state"]}")!);

    /// <summary>The number, time, name, payload and context of each event of a customer.</summary>
    public static async Task<IEnumerable<JsonNode?>> EventsAsync(this CustomerShop shop, string id) =>
        Rows((await shop.InspectAsync(id))["events"], "number", "time", "name", "payload", "context");

    private static async Task<IEnumerable<JsonNode?>> WaitingAsync(this CustomerShop shop, string id)
    {
        var items = Rows((await shop.InspectAsync(id))["waiting"], "list", "subject", "name", "payload", "context");
        return items.OrderBy(Dumped, StringComparer.Ordinal);
    }

    private static async Task<IEnumerable<JsonNode?>> MarksAsync(this CustomerShop shop) =>
        Rows((await shop.ReadAsync("journals/persistence/entities?type=customers"))["entities"], "id", "lastEvent", "erased");

    private static async Task<JsonNode[]> CountersAsync(this CustomerShop shop, string key)
    {
        var path = $"keys/{Uri.EscapeDataString(key)}";
        return [await shop.WebAsync("GET", $"{path}?sample=0"), await shop.WebAsync("GET", $"{path}?sample=1")];
    }

    private static async Task<Dictionary<string, JsonNode?>> StatesAsync(this CustomerShop shop)
    {
        var states = new Dictionary<string, JsonNode?>();
        foreach (var (type, id) in WithSnapshots)
            states[$"{type} {id}"] = JsonNode.Parse($"{(await shop.ViewAsync(type, id))["state"]}");
        return states;
    }

    private static async Task<object[]> ProjectionAsync(this CustomerShop shop)
    {
        var (lines, erasures) = await shop.HistoryAsync();
        return [new { lines, erasures }, await shop.SlicesAsync("history", "state")];
    }

    private static IEnumerable<JsonNode?> Rows(JsonNode? items, params string[] names) =>
        items!.AsArray().Select(item => new JsonArray([.. names.Select(name => WithFractionsAsText(item![name]))]));

    private static async Task<Dictionary<string, T>> EachAsync<T>(string[] keys, Func<string, Task<T>> read)
    {
        var found = new Dictionary<string, T>();
        foreach (var key in keys)
            found[key] = await read(key);
        return found;
    }
}
