using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using static Actors.Cluster.Tests.ExpectedJson;

namespace Actors.Cluster.Tests;

/// <summary>An application of release 0.2.0 gets the current libraries. The archive's README.txt says what its data has.</summary>
[Collection(nameof(Undisturbed)), Gate]
[Trait("Part", "applications")]
public sealed class ReleasedShopTests(ReleasedShopBuild build, ITestOutputHelper output)
    : IClassFixture<ReleasedShopBuild>, IAsyncLifetime, IDisposable
{
    private readonly Scratch _scratch = new();
    private readonly ConcurrentDictionary<string, string> _charges = [];       // idempotency key → effect
    private WebApplication _payments = null!;
    private string _folder = "";
    private JsonNode _expected = null!;

    public async Task InitializeAsync()
    {
        _folder = await ReleasedArchive.UnpackAsync(ReleasedArchive.Fourth, _scratch);
        _expected = await ExpectedInAsync(_folder);
        _payments = await LoopbackServer.StartAsync(context =>
        {
            var key = Uri.UnescapeDataString($"{context.Request.Headers["Idempotency-Key"]}");
            _charges[key] = $"{context.Request.Headers["Effect"]}";
            return context.Response.WriteAsync($"paid {key}");
        });
    }

    public async Task DisposeAsync() => await _payments.DisposeAsync();

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public async Task The_shop_reads_all_its_data_and_finishes_its_work()
    {
        var clusterId = new DirectoryInfo(Path.Combine(_folder, "data/shop/backups")).GetDirectories().Single().Name;
        using var shop = Start(count: 3, $"cluster-id = \"{clusterId}\"");
        await shop.ReadyAsync();

        RequireSame(_expected["shop, data"], await shop.StateAsync());
        await BecomesAsync($"{_expected["shop, nodes"]}", shop.StateOfNodesAsync);

        // The reply was drawn at random, and only the log has it.
        var code = await shop.CommandAsync("tickets", "sell", new() { ["guest"] = "cy", ["price"] = 100.5 }, token: "cy");
        Assert.Equal($"{_expected["code"]}", code);
        await RequireWorkAsync(shop);
    }

    [LongFact]
    public async Task The_template_of_today_continues_with_the_carts_of_the_released_one_and_builds_its_index()
    {
        await TemplateBuild.BuildAsync();
        using var shop = new ReleasedShop([NodeProgram.DotNet, "exec", TemplateBuild.Program], _folder, count: 3, "", "", output);
        await shop.HealthyAsync();

        await BecomesAsync("""{ "items": ["apples", "pears"] }""", () => shop.WebAsync("GET", "carts/3"));
        await shop.WebAsync("PUT", "carts/new/pears");
        await BecomesAsync("""{ "carts": 7 }""", () => shop.WebAsync("GET", "demand/pears"));
    }

    [Fact]
    public async Task A_new_shop_restores_the_backup_and_finishes_its_work()
    {
        Directory.Delete(Path.Combine(_folder, "data/shop/n1"), recursive: true);
        using var shop = Start(count: 1, "restore-from = data/shop/backups");
        await shop.ReadyAsync();

        RequireSame(_expected["shop, backup"], await shop.StateAsync());
        await RequireWorkAsync(shop);
    }

    private static async Task RequireProjectionsAsync(ReleasedShop shop)
    {
        await BecomesAsync("""["paused", "paused"]""", () => shop.SlicesAsync("deposits", "state"));

        // It gets the deleted events that were kept for it, and not the skipped one.
        await shop.PostAsync("projections/deposits/resume");
        await BecomesAsync("""{ "ann": 54321, "bob": 301 }""", () => shop.CollectionsAsync("groups/deposits"));
        Assert.DoesNotContain(await shop.SlicesAsync("deposits", "hasMissedEvents"), missed => (bool?)missed is true);

        // A rebuild begins where StartFrom.Now began.
        await shop.PostAsync("projections/recent/rebuild?with-messages=true");
        await BecomesAsync("""{ "ann": 54000, "bob": 320 }""", async () =>
        {
            if ((await shop.SlicesAsync("recent", "error")).Any(error => $"{error}".Contains("accept-gap", StringComparison.Ordinal)))
                await shop.PostAsync("projections/recent/accept-gap");
            return await shop.CollectionsAsync("groups/recent");
        });

        for (var cart = 0; cart < 6; cart++)
            await shop.WebAsync("PUT", $"carts/{cart}/plums");
        await BecomesAsync("""{ "carts": 6 }""", () => shop.WebAsync("GET", "demand/plums"));
    }

    private static async Task RequireMessagesAsync(ReleasedShop shop)
    {
        await shop.CommandAsync("orders/done", "share", new() { ["with"] = "friend", ["isReadable"] = true });
        await BecomesAsync("""["from done", "from done"]""", () => shop.ReceiptsAsync("friend"));

        await shop.PostAsync("keyspaces/orders/backlog/return?list=messages&to=orders");
        await BecomesAsync("""["returned no command"]""", () => shop.ReceiptsAsync("sender"));
    }

    private static async Task RequireStateMachinesAsync(ReleasedShop shop)
    {
        await shop.CommandAsync("tickets", "sell", new() { ["guest"] = "di", ["price"] = 9.75 });
        Assert.Equal(["bob", "di", "ann"], (await shop.WebAsync("GET", "tickets/0")).AsArray().GetValues<string>().Take(3));
        Assert.Equal(3, (int)await shop.WebAsync("POST", "visits/home?once=3"));
        await shop.RequireAgreementAsync("tickets", "persistence", "demand", "visits", "orders.s1");
    }

    private ReleasedShop Start(int count, string settings) =>
        new(build.CommandLine, _folder, count, settings, _payments.Urls.Single(), output);

    private async Task RequireWorkAsync(ReleasedShop shop)
    {
        await RequireRememberedRequestsAsync(shop);
        await RequireProjectionsAsync(shop);
        await RequireEffectsAsync(shop);
        await RequireMessagesAsync(shop);
        await RequireStateMachinesAsync(shop);
        await BecomesAsync("[]", async () => (await shop.ReadAsync("status"))["stuck"] ?? new JsonArray());
    }

    private async Task RequireRememberedRequestsAsync(ReleasedShop shop)
    {
        var requests = _expected["requests"]!;
        Assert.Equal(21, await DepositAsync(20, $"{requests["ann 20"]}"));          // from the snapshot
        Assert.Equal(4321, await DepositAsync(4000, $"{requests["ann 4000"]}"));    // from an event
        Assert.Equal(54321, await DepositAsync(50000, $"{Guid.CreateVersion7()}"));

        Task<long> DepositAsync(int amount, string request) =>
            shop.WalletAsync("deposit", new() { ["id"] = "ann", ["amount"] = amount, ["request"] = request });
    }

    // The failed, the waiting and the claimed effect run with their old ids, and count once. No other one runs.
    private async Task RequireEffectsAsync(ReleasedShop shop)
    {
        await BecomesAsync("""["paid fails", "paid behind"]""", () => shop.ReceiptsAsync("fails"));
        await BecomesAsync("""["paid hangs"]""", () => shop.ReceiptsAsync("hangs"));
        RequireSame(new JsonArray("paid done"), await shop.ReceiptsAsync("done"));
        RequireSame(_expected["effects"], _charges.Where(charge => charge.Key != "behind").ToDictionary());
    }
}
