using static Actors.Cluster.Tests.ExpectedJson;

namespace Actors.Cluster.Tests;

/// <summary>The bank of release 0.4.0 runs on the libraries of a release, and gets the current ones node by node.</summary>
[Collection(nameof(Undisturbed))]
public sealed class ReleasedEntityTests(ITestOutputHelper output) : IDisposable
{
    private const int CurrentLevel = 10;

    /// <summary>So each wallet gets a snapshot from both versions.</summary>
    private const int Credits = 40;

    private static readonly string[] Wallets = ["ann", "bob", "cat", "dan"];

    private readonly Scratch _scratch = new();
    private readonly EntityBankBuild _released = new();
    private readonly EntityBankBuild _current = new();
    private readonly List<(WalletRequest Request, string Token, string Answer)> _answered = [];

    [LongFact]
    public async Task A_rolling_upgrade_keeps_the_events_receipts_and_messages_of_entities()
    {
        const int ReleasedLevel = 9;
        await _released.CompileAsync(await ReleasedCommit.BuildBankAsync(ReleasedCommit.Latest));
        await _current.InitializeAsync();
        using var bank = new ReleasedBank(_released.CommandLine, _scratch.Path, count: 3, settings: "", output);
        await WorkAsync(bank);

        // A node can return to the release until the last one is upgraded.
        foreach (var (node, build) in ((int, ArchivedBuild)[])[(0, _current), (0, _released), (0, _current), (1, _current)])
        {
            bank.Restart(node, build.CommandLine);
            await WorkAsync(bank);
            Assert.Equal([ReleasedLevel, ReleasedLevel], await bank.LevelsAsync());
        }

        bank.Restart(node: 2, _current.CommandLine);
        await BecomesAsync($"[{CurrentLevel}, {CurrentLevel}]", bank.LevelsAsync);
        await WorkAsync(bank);
        await bank.RequireAgreementAsync(ReleasedBank.Groups);
    }

    [LongFact]
    public async Task A_roll_out_that_switches_to_the_target_of_a_move_too_early_serves_no_empty_entity()
    {
        const string Switch = """
            akka.persistence.journal.plugin = akka.persistence.journal.large
            akka.persistence.journal.large {
              class = "Actors.Persistence.ReplicatedJournal, Actors.Application"
              moves-from = akka.persistence.journal.replicated
            }
            """;
        string[] wallets = [.. Enumerable.Range(0, 20).Select(number => $"w{number}")];
        await _released.CompileAsync(await ReleasedCommit.BuildBankAsync(ReleasedCommit.Latest));
        await _current.InitializeAsync();
        using var bank = new ReleasedBank(_released.CommandLine, _scratch.Path, count: 3, settings: "", output);
        await bank.HealthyAsync();
        await Task.WhenAll(wallets.Select(wallet => bank.AskAsync(new WalletRequest(wallet, "credit", Number: Credits))));

        // The first node stays, so it becomes the primary of the source.
        foreach (var node in (int[])[1, 2])
        {
            await File.AppendAllTextAsync(Path.Combine(_scratch.Path, $"n{node + 1}.conf"), $"\n{Switch}");
            bank.Restart(node, _current.CommandLine);
            await RealCluster.UntilAsync($"node {node} listens", async () =>
                await bank.Servers[node].SendAsync(HttpMethod.Get, "healthz") is { Status: 200 or 503 } answer ? answer : null);
        }

        await RealCluster.UntilAsync("the journal of an upgraded node refuses a wallet", async () =>
        {
            var answers = await Task.WhenAll(wallets.Select(wallet => bank.Servers[1].SendAsync(HttpMethod.Get, $"wallets/{wallet}")));
            Assert.All(answers.Where(answer => answer.Status is 200), answer => Assert.Equal($"{Credits}", answer.Member("cents")));
            return bank.LogOf(node: 1).Contains("is an incomplete copy of 'persistence'", StringComparison.Ordinal) ? answers : null;
        });
    }

    public void Dispose()
    {
        _released.Dispose();
        _current.Dispose();
        _scratch.Dispose();
    }

    /// <summary>Each node repeats all earlier requests, and takes new ones.</summary>
    private async Task WorkAsync(ReleasedBank bank)
    {
        await bank.HealthyAsync();
        for (var node = 0; node < bank.Count; node++)
        {
            foreach (var (request, token, answer) in _answered)
                Assert.Equal(answer, await bank.AskAsync(request, token, node));
            foreach (var wallet in Wallets)
            {
                await AskAsync(bank, node, new WalletRequest(wallet, "credit", Number: Credits));
                await AskAsync(bank, node, new WalletRequest(wallet, "refuse"));
                await AskAsync(bank, node, new WalletRequest(wallet, "send", $"{_answered.Count}", To: "eve"));
            }
        }

        await RequireEachCountedOnceAsync(bank);
    }

    private async Task AskAsync(ReleasedBank bank, int node, WalletRequest request)
    {
        var token = $"token-{_answered.Count}";
        _answered.Add((request, token, await bank.AskAsync(request, token, node)));
    }

    private async Task RequireEachCountedOnceAsync(ReleasedBank bank)
    {
        var requests = _answered.ToLookup(each => each.Request.Kind, each => each.Request);
        var letters = await RealCluster.UntilAsync("all letters arrive", async () =>
        {
            var lines = await bank.LinesAsync("eve");
            return lines.Length >= requests["send"].Count() ? lines : null;
        });
        foreach (var wallet in Wallets)
        {
            var credits = requests["credit"].Where(credit => credit.Wallet == wallet);
            Assert.Equal(credits.Sum(credit => credit.Number), (int)(await bank.WalletAsync(wallet))["cents"]!);
            var sent = requests["send"].Where(send => send.Wallet == wallet).Select(send => $"letter {send.Text} {wallet} 0");
            Assert.Equal(sent, letters.Where(line => line.EndsWith($" {wallet} 0", StringComparison.Ordinal)));
        }
    }
}
