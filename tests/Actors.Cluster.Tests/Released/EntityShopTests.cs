using System.Text.Json.Nodes;
using static Actors.Cluster.Tests.ExpectedJson;

namespace Actors.Cluster.Tests;

/// <summary>An application of release 0.3.0 gets the current libraries. The archive's README.txt says what its data has.</summary>
[Collection(nameof(Undisturbed)), Gate]
[Trait("Part", "applications")]
public sealed class EntityShopTests(EntityShopBuild build, ITestOutputHelper output)
    : IClassFixture<EntityShopBuild>, IAsyncLifetime, IDisposable
{
    private const string Data = "data/shop";

    private static readonly string[] Shelves = ["groups/shelf", "groups/replayed", "shelves/a", "shelves/b"];

    private readonly Scratch _scratch = new();
    private string _folder = "";
    private JsonNode _expected = null!;
    private WallClock? _clock;

    public async Task InitializeAsync()
    {
        _folder = await ReleasedArchive.UnpackAsync(ReleasedArchive.Fifth, _scratch);
        _expected = await ExpectedInAsync(_folder);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _scratch.Dispose();

    [SkippableFact]
    public async Task The_shop_reads_all_its_data_and_continues()
    {
        _clock = WallClock.SoonAfter(_expected["shop, made at"], _folder);      // tokens expire after a day, deleted events after a week
        using var shop = Start(["n1", "n2", "n3"], "");
        await shop.HealthyAsync();

        RequireSame(_expected["shop, data"], await StateAsync(shop));

        // The first reply was drawn at random, and only the log has it.
        RequireSame(_expected["labels"], await ClearAndStockAsync(shop, Shelves[..2], "last", count: 1, keyLength: 90_000));
        await RequireWorkAsync(shop);
    }

    [Fact]
    public async Task A_new_shop_restores_the_increments_and_continues()
    {
        Directory.Delete(Path.Combine(_folder, Data, "n1"), recursive: true);
        using var shop = Start(["n1"], $"restore-from = {Data}/backups, restore-time = \"{_expected["shop, time"]}\"");
        await shop.HealthyAsync();

        RequireSame(_expected["shop, backup"], await StateAsync(shop));
        await RequireWorkAsync(shop);
    }

    private static async Task<Dictionary<string, object?>> StateAsync(ArchivedApplication shop)
    {
        var state = await shop.JournalAsync();
        state["carts"] = await Task.WhenAll(Enumerable.Range(0, 6).Select(cart => FieldAsync($"carts/{cart}", "items")));
        state["wallets"] = await Task.WhenAll(FieldAsync("wallets/ann", "amount"), FieldAsync("wallets/bob", "amount"));
        foreach (var group in (string[])["demand", "deposits"])
            state[$"state of {group}"] = await shop.CollectionsAsync($"groups/{group}");
        foreach (var shelf in Shelves)
            state[$"cleared collections and long keys of {shelf}"] = await shop.WebAsync("GET", shelf);
        state["the parked effect"] = (await shop.ListAsync("keyspaces/orders/backlog?list=parked&", "items")).Select(item => item["id"]);
        state["receipts"] = await shop.CollectionsAsync("keyspaces/orders", "key=small&");
        return state;

        async Task<JsonNode?> FieldAsync(string path, string field) => (await shop.WebAsync("GET", path))[field];
    }

    /// <summary>The same name is the same request.</summary>
    private static Task<string[]> ClearAndStockAsync(ArchivedApplication shop, string[] shelves, string name, int count, int keyLength) =>
        Task.WhenAll(shelves.Select(shelf =>
            shop.WebTextAsync("POST", $"{shelf}?once={name}-{shelf[^1]}", new { name, count, keyLength, clears = true })));

    private static async Task RequireProjectionsAsync(ArchivedApplication shop)
    {
        await BecomesAsync("""["paused", "paused"]""", () => shop.SlicesAsync("deposits", "state"));

        // It gets the deleted events that were kept for it.
        await shop.PostAsync("projections/deposits/resume");
        await RealCluster.UntilAsync("the sums of the deposits", async () =>
        {
            var sums = await shop.CollectionsAsync("groups/deposits");
            var hasMissed = (await shop.SlicesAsync("deposits", "hasMissedEvents")).Any(missed => (bool?)missed is true);
            Assert.False(hasMissed, "the projection has missed events that were kept for it");
            return $"{sums["ann"]} {sums["bob"]}" == "254321 100021" ? sums : null;
        });

        for (var cart = 0; cart < 6; cart++)
            await shop.WebAsync("PUT", $"carts/{cart}/plums");
        await BecomesAsync("""{ "carts": 6 }""", () => shop.WebAsync("GET", "demand/plums"));
    }

    private static async Task RequireClearingAsync(ArchivedApplication shop)
    {
        await ClearAndStockAsync(shop, Shelves, "check", count: 3, keyLength: 80_000);
        foreach (var shelf in Shelves)
        {
            var lines = (await shop.WebAsync("GET", shelf)).AsArray().GetValues<string>();
            Assert.Equal(["items 3: 3 read", "labels 3: 3 read", "lines 3: 3 read"], lines.Take(3).Select(line => line.Split(',')[0]));
        }
    }

    private ArchivedApplication Start(string[] nodes, string settings) =>
        new(build.CommandLine, _folder, Data, nodes, $"cluster = shop, {ArchivedBackups.Schedule}\n{settings}", output, _clock);

    private async Task RequireWorkAsync(ArchivedApplication shop)
    {
        await RequireRememberedRequestsAsync(shop);
        await RequireProjectionsAsync(shop);
        await RequireClearingAsync(shop);
        await shop.RequireAgreementAsync("shelf", "replayed", "persistence", "demand", "deposits", "shelves.s1", "shelves.s2");

        var backups = new ArchivedBackups(Path.Combine(_folder, Data, "backups"), shop.ReadAsync, shop.PostAsync);
        await backups.NextPointAsync();
        await backups.RequireNoDamageAsync();
    }

    private async Task RequireRememberedRequestsAsync(ArchivedApplication shop)
    {
        var requests = _expected["requests"]!;
        Assert.Equal(21, await DepositAsync(20, $"{requests["ann 20"]}"));          // from the snapshot
        Assert.Equal(4321, await DepositAsync(4000, $"{requests["ann 4000"]}"));    // from an event
        Assert.Equal(54321, await DepositAsync(50000, $"{Guid.CreateVersion7(_clock?.Now ?? DateTimeOffset.UtcNow)}"));

        async Task<long> DepositAsync(int amount, string request) =>
            (long)(await shop.WebAsync("POST", $"wallets/ann/deposit/{amount}?request={request}"))["amount"]!;
    }
}
