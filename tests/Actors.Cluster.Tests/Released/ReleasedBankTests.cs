using System.Text.Json;
using System.Text.Json.Nodes;
using static Actors.Cluster.Tests.ExpectedJson;

namespace Actors.Cluster.Tests;

/// <summary>An application of release 0.4.0 gets the current libraries. The archive's README.txt says what its data has.</summary>
[Collection(nameof(Undisturbed))]
[Trait("Part", "applications")]
public sealed class ReleasedBankTests(EntityBankBuild build, ITestOutputHelper output)
    : IClassFixture<EntityBankBuild>, IAsyncLifetime, IDisposable
{
    private const string Json = "application/json";

    // The journal keeps a token for 24 hours, and forgets it at its first commit after 30 hours.
    private static readonly TimeSpan TokensAreKept = TimeSpan.FromHours(23);
    private static readonly TimeSpan TokensAreForgotten = TimeSpan.FromHours(31);

    /// <summary>The requests that the archive has receipts for. The token of each has its index.</summary>
    private static readonly WalletRequest[] Answered =
    [
        new("ann", "credit", Number: 3), new("ann", "note", "a large reply", 200_000),
        new("bob", "refuse"), new("bob", "throw"), new("dan", "read"),
    ];

    private readonly Scratch _scratch = new();
    private string _folder = "";
    private JsonNode _expected = null!;

    private string Parent => $"{_expected["parent"]!["cluster"]}";

    private string Child => $"{_expected["child"]!["cluster"]}";

    public async Task InitializeAsync()
    {
        _folder = await ReleasedArchive.UnpackAsync(ReleasedArchive.Sixth, _scratch);
        _expected = await ExpectedInAsync(_folder);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _scratch.Dispose();

    [Fact, Gate]
    public async Task The_bank_reads_all_its_data_and_finishes_its_backlog()
    {
        using var bank = Start(count: 3, $"cluster-id = \"{Child}\"");
        await bank.HealthyAsync();

        await RequireDataAndOverdueTimerAsync(bank);
        await Task.WhenAll(RequireTokensAsync(bank), RequireTopicAsync(bank), RequireOutboxAsync(bank));
        await HeldWork.RequireFinishedAsync(bank);
        await bank.RequireAgreementAsync(ReleasedBank.Groups);
        await RequireNewBackupAsync(bank);
    }

    [Fact, Gate]
    public async Task A_new_node_restores_the_increments_and_finishes_their_backlog()
    {
        using var bank = Restore("child");

        await RequirePointAsync(bank, "child");
        await HeldWork.RequireFinishedAsync(bank);
    }

    [Fact, Gate]
    public async Task The_tool_lists_the_backups_of_both_timelines()
    {
        var list = await NodeProgram.RunAsync(_folder, "backups", "list", ReleasedBank.Backups).SucceedsAsync();

        Assert.All([Parent, Child], cluster => Assert.Contains(cluster, $"{list}", StringComparison.Ordinal));
    }

    [LongFact]
    public async Task The_timeline_of_a_restored_cluster_has_the_earlier_points_of_its_parent()
    {
        using var bank = Restore("parent", $"restore-cluster = \"{Child}\"");

        await RequirePointAsync(bank, "parent");
    }

    [LongFact]
    public async Task A_point_that_a_restore_has_undone_is_restored_only_with_the_id_of_its_cluster()
    {
        using (var refused = Restore("undone"))
        {
            await RealCluster.UntilAsync("the refusal", () => refused.Log.Contains($"history name {Parent}", StringComparison.Ordinal));
            Assert.NotEqual(200, (await refused.Servers[0].SendAsync(HttpMethod.Get, "healthz")).Status);
        }

        using var bank = Restore("undone", $"restore-cluster = \"{Parent}\"");
        await RequirePointAsync(bank, "undone");
    }

    private static async Task<string[]> RepeatAnsweredAsync(ReleasedBank bank)
    {
        var answers = new List<string>();
        foreach (var (number, request) in Answered.Index())
            answers.Add(await bank.AskAsync(request, $"token-{number}"));
        return [.. answers];
    }

    private static async Task RequireStateAsync(ReleasedBank bank, JsonNode expected, JsonNode found)
    {
        foreach (var (part, value) in found.AsObject())
            RequireSame(expected[part], value);
        await BecomesAsync(expected["backlog"]!.ToJsonString(), bank.BacklogAsync);
    }

    private ReleasedBank Start(int count, string settings) =>
        new(build.CommandLine, _folder, count, $"{ArchivedBackups.Schedule}\n{settings}", output);

    private ReleasedBank Restore(string point, string settings = "")
    {
        Directory.Delete(Path.Combine(_folder, ReleasedBank.Data, "n1"), recursive: true);
        return Start(count: 1, $"restore-from = {ReleasedBank.Backups}, restore-time = \"{_expected[point]!["time"]}\"\n{settings}");
    }

    private async Task RequirePointAsync(ReleasedBank bank, string point)
    {
        await bank.HealthyAsync();
        await RequireStateAsync(bank, _expected[point]!["state"]!, await bank.StateAsync());
    }

    // The timer adds one event to what the release has left.
    private async Task RequireDataAndOverdueTimerAsync(ReleasedBank bank)
    {
        const string Line = "timer due while all are down";
        await RealCluster.UntilAsync("the overdue timer fires", async () => (await bank.LinesAsync("fay")).Contains(Line) ? Line : null);
        var found = await bank.StateAsync();
        var expected = _expected["data"]!.DeepClone();

        var events = expected["events"]!["wallets|fay"]!.AsArray();
        events.Add(found["events"]!["wallets|fay"]!.AsArray()[^1]!.DeepClone());
        expected["persistence ids"]!.AsArray().Single(id => $"{id![0]}" is "wallets|fay")![1] = events.Count;
        var wallet = expected["entities"]!["wallets fay"]!;
        wallet[1] = events.Count;
        wallet[2]!.AsArray().Add(JsonValue.Create(Line));

        await RequireStateAsync(bank, expected, found);
    }

    private async Task RequireTokensAsync(ReleasedBank bank)
    {
        foreach (var wallet in Answered.Select(request => request.Wallet).Distinct())
            await bank.AskAsync(new WalletRequest(wallet, "read"));     // its receipt is a commit, which expires old tokens
        var age = AgeOf(_expected["made at"]);
        var events = (int)(await bank.WalletAsync("ann"))["events"]!;

        var answers = await RepeatAnsweredAsync(bank);

        var isNew = _expected["tokens"]!.AsArray().GetValues<string>().Zip(answers, (first, again) => first != again).ToList();
        if (age < TokensAreKept)
            RequireSame(_expected["tokens"], answers);
        if (age > TokensAreForgotten)
            Assert.All(isNew, Assert.True);

        // At any age, a request has either its old receipt, or has run once and has a new one.
        Assert.Equal(answers, await RepeatAnsweredAsync(bank));
        var credits = isNew[0] ? Answered[0].Number : 0;
        var notes = isNew[1] ? 1 : 0;
        Assert.Equal(events + credits + notes, (int)(await bank.WalletAsync("ann"))["events"]!);
        var other = JsonSerializer.Serialize(new WalletRequest("ann", "other"));
        var refusal = await bank.Servers[0].SendAsync(HttpMethod.Post, "wallets/ann?token=token-0", other, ("Content-Type", Json));
        Assert.Equal(422, refusal.Status);
    }

    private async Task RequireTopicAsync(ReleasedBank bank)
    {
        var prices = _expected["prices"]!.ToJsonString();
        await Task.WhenAll(Enumerable.Range(0, bank.Count).Select(node => BecomesAsync(prices, () => bank.PricesAsync(node))));

        await bank.WebTextAsync("POST", "prices/new");
        await BecomesAsync("""["12", "13"]""", async () =>
            (await bank.PricesAsync(node: 0, "?after=11")).AsArray().GetValues<string>().Select(line => line.Split(' ')[0]));
    }

    private async Task RequireOutboxAsync(ReleasedBank bank)
    {
        var lines = await bank.WebAsync("POST", $"link/empty?folder={ReleasedBank.Data}/link");

        var nameWithSuffix = $"{_expected["link"]![0]}";
        Assert.Equal([nameWithSuffix, "job 0", "job 1", "job 2", "job 3", "job 4"], lines.AsArray().GetValues<string>());
    }

    private async Task RequireNewBackupAsync(ReleasedBank bank)
    {
        var target = Path.Combine(_folder, ReleasedBank.Backups);
        var manifests = Path.Combine(target, Child, "backups");
        var released = Directory.GetFiles(manifests, "*.json");
        var backups = new ArchivedBackups(target, bank.ReadAsync, bank.PostAsync);

        await backups.RunAsync(new { kind = "backup", scope = "all" });

        var added = Directory.GetFiles(manifests, "*.json").Except(released).ToList();
        Assert.NotEmpty(added);
        Assert.All(added, manifest => Assert.Contains(Parent, File.ReadAllText(manifest), StringComparison.Ordinal));
        await backups.RequireNoDamageAsync();
    }
}
