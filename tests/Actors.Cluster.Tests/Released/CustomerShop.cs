using System.Text.Json;
using System.Text.Json.Nodes;

namespace Actors.Cluster.Tests;

/// <summary>A request to a customer of the <see cref="CustomerShop"/>. The archive's <c>shop</c> has the kinds.</summary>
internal sealed record CustomerRequest(string Customer, string Kind, string Text = "", int Number = 0);

/// <summary>The three processes of the shop in the archive of 0.5.0, one in each region.</summary>
/// <param name="folder">The unpacked archive.</param>
internal sealed class CustomerShop(IReadOnlyList<string> program, string folder, string settings, ITestOutputHelper output)
    : ArchivedApplication(program, folder, Data, [.. Zones.Keys], node => $"{Common}\nzone = {Zones[node]}\n{settings}", output)
{
    public const string Data = "data";
    public const string Backups = $"{Data}/backups";
    public const string Tenant = "Zürich <1>";

    public static readonly string[] Groups = ["persistence", "persistence-2"];

    /// <summary>The keys of the keyspace by hash. Each has counters under keys of twelve types.</summary>
    public static readonly string[] ShardKeys = ["a", "b", "c", "d", "e", "é 日本"];

    private const string Common = $$"""
        cluster = shop
        keyspaces.users { home = key, copies = 1, shards = 2 }
        {{ArchivedBackups.Schedule}}
        """;

    private static readonly OrderedDictionary<string, string> Zones = new() { ["n1"] = "eu", ["n2"] = "us", ["n3"] = "asia" };

    /// <summary>Returns the reply or the refusal as text. Each has a random part, which only a receipt can repeat.</summary>
    public Task<string> AskAsync(CustomerRequest request, string? token = null)
    {
        var query = $"token={token ?? $"{Guid.NewGuid()}"}&user=olga&tenant={Uri.EscapeDataString(Tenant)}";
        return WebTextAsync("POST", $"customers/{Uri.EscapeDataString(request.Customer)}?{query}", request);
    }

    /// <summary>The state of an entity as JSON text, and its number of applied events.</summary>
    public Task<JsonNode> ViewAsync(string type, string id) => WebAsync("GET", $"{type}/{Uri.EscapeDataString(id)}");

    /// <summary>The group, the events and the waiting items of a customer.</summary>
    public Task<JsonNode> InspectAsync(string id) => ReadAsync($"journals/persistence/entity?type=customers&id={Uri.EscapeDataString(id)}");

    /// <summary>The lines and the erasures that the projection has heard.</summary>
    public async Task<(string[] Lines, string[] Erasures)> HistoryAsync()
    {
        var history = await WebAsync("GET", "history");
        return (history["lines"].Deserialize<string[]>()!, [.. history["erasures"].Deserialize<string[]>()!.Order(StringComparer.Ordinal)]);
    }

    /// <summary>The name, version, shape and uncompared parts of each recorded contract.</summary>
    public async Task<IEnumerable<JsonNode?[]>> ContractsAsync() =>
        Columns((await ReadAsync("contracts"))["contracts"]!.AsArray()!, "name", "version", "shape", "notCompared");

    /// <summary>Reads a key of the keyspace with regions.</summary>
    public Task<string> UserAsync(string key) => SendAsync(Api, "GET", UserPath(key));

    /// <summary>Tries once to write a key of the keyspace with regions.</summary>
    public Task<Answer> PutUserAsync(string key, string value) => Api.SendAsync(HttpMethod.Put, UserPath(key), value);

    public Task PublishAsync(int node, string path) => SendAsync(Servers[node], "POST", path);

    /// <summary>The cursor and the text of each message after a cursor. A gap has the text "missed".</summary>
    public async Task<string[][]> ListenAsync(int node, string group, string? after = null)
    {
        var query = after is null ? "" : $"?after={after}";
        return JsonSerializer.Deserialize<string[][]>(await SendAsync(Servers[node], "GET", $"listen/{group}{query}"))!;
    }

    /// <summary>The marked messages and timers of the archive fail until this call. It also runs the parked ones again.</summary>
    public async Task EndHoldAsync()
    {
        await Task.WhenAll(Servers.Select(server => SendAsync(server, "POST", "release")));
        foreach (var group in Groups)
            await PostAsync($"groups/{group}/backlog/run?list=parked");
    }

    private static string UserPath(string key) => $"keyspaces/users/keys/{key}";
}
