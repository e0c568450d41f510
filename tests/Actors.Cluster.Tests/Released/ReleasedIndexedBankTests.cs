using System.Text.Json;
using System.Text.Json.Nodes;
using static Actors.Cluster.Tests.ExpectedJson;

namespace Actors.Cluster.Tests;

/// <summary>An application of release 0.6.0 gets the current libraries. The archive's README.txt says what its data has.</summary>
[Collection(nameof(Undisturbed)), Gate]
[Trait("Part", "applications")]
public sealed class ReleasedIndexedBankTests(IndexedBankBuild build, ITestOutputHelper output)
    : IClassFixture<IndexedBankBuild>, IAsyncLifetime, IDisposable
{
    private const string Newcomer = "newcomer";

    private readonly Scratch _scratch = new();
    private string _folder = "";
    private JsonNode _expected = null!;

    private JsonNode State => _expected["state"]!;

    private string Erased => $"{_expected["erased"]}";

    private string SameCluster => $"cluster-id = \"{_expected["cluster"]}\"";

    public async Task InitializeAsync()
    {
        _folder = await ReleasedArchive.UnpackAsync(ReleasedArchive.Eighth, _scratch);
        _expected = await ExpectedInAsync(_folder);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public async Task The_journal_has_an_undecided_transaction_and_a_decided_one_with_an_intent()
    {
        using var bank = new IndexedBank(build.CommandLine, _folder, SameCluster, output, IndexedBank.WithoutAccounts);
        await bank.HealthyAsync();

        RequireSame(_expected["open runs"], await bank.OpenRunsAsync());
    }

    [Fact]
    public async Task The_bank_ends_each_open_transaction_whole_and_keeps_its_lists_keys_and_erasure()
    {
        using var bank = new IndexedBank(build.CommandLine, _folder, SameCluster, output);
        await bank.HealthyAsync();

        // The keys come first, because the owner of one has it only in an intent.
        await RequireTakenKeysAsync(bank, State);
        await RequireStateAsync(bank, State);
        await RequireFreeKeysAsync(bank, _expected["free keys"].Deserialize<string[]>()!);
        await RequireOpenErasureAsync(bank);
        await RequireRestOfScanAsync(bank);
        await RequireOneTransferForEachTokenAsync(bank);

        var noRuns = new { intents = Array.Empty<string>(), decisions = Array.Empty<string>() };
        await BecomesAsync(JsonSerializer.Serialize(IndexedBank.Groups.ToDictionary(group => group, _ => noRuns)), bank.OpenRunsAsync);
        await bank.RequireAgreementAsync(IndexedBank.Groups);
    }

    [Fact]
    public async Task A_restore_repeats_the_erasure_that_has_followed_the_backup()
    {
        foreach (var node in Directory.GetDirectories(Path.Combine(_folder, IndexedBank.Data), "n?"))
            Directory.Delete(node, recursive: true);
        using var bank = new IndexedBank(build.CommandLine, _folder, $"restore-from = {IndexedBank.Data}/backups", output);
        await bank.HealthyAsync();

        await RequireStateAsync(bank, _expected["restored"]!);
        await RequireTakenKeysAsync(bank, _expected["restored"]!);
        await RequireFreeKeysAsync(bank, $"{Erased}@example.com");
        Assert.Contains((await bank.ErasureAsync(Erased)).Done, line => line.StartsWith("journal:", StringComparison.Ordinal));
    }

    private static Dictionary<string, long> BalancesIn(JsonNode state) =>
        state["accounts"]!.AsObject().ToDictionary(account => account.Key, account => (long)account.Value!["cents"]!);

    private static async Task RequireFreeKeysAsync(IndexedBank bank, params string[] mails)
    {
        foreach (var mail in mails)
        {
            Assert.Null(await bank.OwnerOfAsync(mail));
            Assert.Equal(200, await bank.TakeMailAsync(Newcomer, mail));
            Assert.Equal(Newcomer, await bank.OwnerOfAsync(mail));
        }
    }

    // Only its claim keeps a key from an account of the other group.
    private async Task RequireTakenKeysAsync(IndexedBank bank, JsonNode state)
    {
        var rivals = _expected["one account of each group"].Deserialize<string[]>()!;
        foreach (var (owner, account) in state["accounts"]!.AsObject())
        {
            var mail = $"{account!["mail"]}";
            foreach (var rival in rivals.Except([owner]))
                Assert.Equal((rival, mail, 409), (rival, mail, await bank.TakeMailAsync(rival, mail)));
            Assert.Equal(owner, await bank.OwnerOfAsync(mail));
        }
    }

    private async Task RequireStateAsync(IndexedBank bank, JsonNode state)
    {
        foreach (var (id, account) in state["accounts"]!.AsObject())
            RequireSame(account, await bank.AccountAsync(id));
        Assert.Equal("", (string?)(await bank.AccountAsync(Erased))["mail"]);

        foreach (var (name, rows) in state["lists"]!.AsObject())
            RequireSame(rows, (await bank.ReadAsync($"{IndexedBank.Journal}/index/rows?name={name}"))["rows"]);
        foreach (var (city, total) in state["cities"]!.AsObject())
        {
            var key = Uri.EscapeDataString($"[\"{city}\"]");
            RequireSame(total, await bank.ReadAsync($"{IndexedBank.Journal}/index/total?name=by-city&key={key}"));
        }

        await RequireAllMoneyAsync(bank);
    }

    private async Task RequireAllMoneyAsync(IndexedBank bank)
    {
        var total = await bank.ReadAsync($"{IndexedBank.Journal}/index/total?name=by-city");
        Assert.Equal($"{_expected["money"]}", $"{total["sum"]}");
    }

    private async Task RequireOpenErasureAsync(IndexedBank bank)
    {
        var (done, waiting) = await bank.ErasureAsync(Erased);
        Assert.Contains("restores: they repeat the erasure", done);
        Assert.Contains(waiting, line => line.StartsWith("nodes:", StringComparison.Ordinal));
    }

    // The first part of the scan has given the erased account a balance.
    private async Task RequireRestOfScanAsync(IndexedBank bank)
    {
        await BecomesAsync($"[{_expected["offset"]!.ToJsonString()}]", () => bank.SlicesAsync("balances", "offset"));

        await bank.PostAsync("projections/balances/resume");

        var balances = BalancesIn(State);
        balances[Newcomer] = 0;
        await BecomesAsync(JsonSerializer.Serialize(balances), () => bank.WebAsync("GET", "balances"));
    }

    // The callers of both transactions have had no answer, so they repeat their requests. Only the undecided one may run.
    private async Task RequireOneTransferForEachTokenAsync(IndexedBank bank)
    {
        var undecided = _expected["undecided"]!;
        var cents = (long)undecided["request"]!["cents"]!;
        var balances = BalancesIn(State);
        balances[$"{undecided["from"]}"] -= cents;
        balances[$"{undecided["request"]!["to"]}"] += cents;

        await bank.TransferAsync(_expected["decided"]!);
        await bank.TransferAsync(undecided);

        foreach (var (id, balance) in balances)
            Assert.Equal((id, balance), (id, (long)(await bank.AccountAsync(id))["cents"]!));
        await RequireAllMoneyAsync(bank);
    }
}
