using System.Text.Json;
using System.Text.Json.Nodes;
using static Actors.Cluster.Tests.ExpectedJson;

namespace Actors.Cluster.Tests;

/// <summary>A request to a wallet of the <see cref="ReleasedBank"/>. The archive's <c>Entities.cs</c> has the kinds.</summary>
internal sealed record WalletRequest(string Wallet, string Kind, string Text = "", int Number = 1, string? To = null);

/// <summary>The processes of the bank in the archive of 0.4.0. It reads their state in the form that <c>expected.json</c> has.</summary>
/// <param name="folder">The unpacked archive.</param>
internal sealed class ReleasedBank(IReadOnlyList<string> program, string folder, int count, string settings, ITestOutputHelper output)
    : ArchivedApplication(
        program, folder, Data, [.. Enumerable.Range(1, count).Select(number => $"n{number}")], $"cluster = bank\n{settings}", output)
{
    public const string Data = "data/bank";
    public const string Backups = $"{Data}/backups";

    public static readonly string[] Groups = ["persistence", "persistence-2"];

    private static readonly string[] Wallets = ["ann", "bob", "cat", "dan", "eve", "fay", "Ann", "a|b é"];
    private static readonly string[] Orders = ["done", "failing", "parked"];

    /// <summary>Returns the reply, the refusal or the exception as text. Each has a random part, which only a receipt can repeat.</summary>
    public async Task<string> AskAsync(WalletRequest request, string? token = null, int node = 0)
    {
        var path = $"wallets/{Uri.EscapeDataString(request.Wallet)}?token={token ?? $"{Guid.NewGuid()}"}";
        return Shortened(await SendAsync(Servers[node], "POST", path, JsonSerializer.Serialize(request)));
    }

    public Task<JsonNode> WalletAsync(string id) => WebAsync("GET", $"wallets/{Uri.EscapeDataString(id)}");

    /// <summary>A line for each message, timer, return and note of a wallet.</summary>
    public async Task<string[]> LinesAsync(string wallet) => [.. (await WalletAsync(wallet))["lines"]!.AsArray().GetValues<string>()];

    /// <summary>The cents, the number of events and the lines of each entity.</summary>
    public async Task<Dictionary<string, JsonNode?[]>> EntitiesAsync()
    {
        var entities = new Dictionary<string, JsonNode?[]>();
        foreach (var (kind, id) in Wallets.Select(id => ("wallets", id)).Concat(Orders.Select(id => ("orders", id))))
        {
            var view = await WebAsync("GET", $"{kind}/{Uri.EscapeDataString(id)}");
            entities[$"{kind} {id}"] = [view["cents"], view["events"], view["lines"]];
        }

        return entities;
    }

    /// <summary>All but the backlog.</summary>
    public async Task<JsonNode> StateAsync()
    {
        var ids = await ListAsync("journals/persistence/ids?", "ids");
        return JsonSerializer.SerializeToNode(new Dictionary<string, object>
        {
            ["entities"] = await EntitiesAsync(),
            ["persistence ids"] = Columns(ids, "id", "highest", "deletedTo"),
            ["events"] = await RecordsAsync("events", ids, payload => Shortened(Dumped(payload))),
        })!;
    }

    public async Task<Dictionary<string, object>> BacklogAsync()
    {
        var backlog = new Dictionary<string, object>();
        foreach (var list in (string[])["messages", "effects", "parked", "paused"])
            backlog[list] = (await ItemsAsync(list)).Count;
        var days = (await ItemsAsync("timers")).Select(timer => $"{timer["time"]}"[.."yyyy-MM-dd".Length]);
        backlog["timers in 2036"] = days.Where(day => day.StartsWith("2036", StringComparison.Ordinal)).Order(StringComparer.Ordinal);
        return backlog;
    }

    /// <summary>The marked items of the archive fail until this call.</summary>
    public Task EndHoldAsync() => Task.WhenAll(Servers.Select(server => SendAsync(server, "POST", "release")));

    /// <summary>Runs the parked items, and the effects that wait for their next attempt.</summary>
    public async Task RunBacklogAsync()
    {
        foreach (var group in Groups)
        {
            foreach (var list in (string[])["parked", "effects"])
                await PostAsync($"groups/{group}/backlog/run?list={list}");
        }
    }

    public async Task<JsonNode> PricesAsync(int node, string query = "") =>
        JsonNode.Parse(await SendAsync(Servers[node], "GET", $"prices{query}"))!;

    /// <summary>The feature level of the journal in each of its groups.</summary>
    public async Task<IEnumerable<int?>> LevelsAsync() =>
        from each in (await ReadAsync("status"))["groups"]!.AsArray()
        where Groups.Contains($"{each["name"]}")
        select (int?)each["machineLevel"];

    private async Task<List<JsonNode>> ItemsAsync(string list)
    {
        var items = new List<JsonNode>();
        foreach (var group in Groups)
            items.AddRange(await ListAsync($"groups/{group}/backlog?list={list}&", "items"));
        return items;
    }
}
