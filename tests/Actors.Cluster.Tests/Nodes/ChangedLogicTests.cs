using System.Collections.Concurrent;
using System.Text.Json;

namespace Actors.Cluster.Tests;

/// <summary>Three processes of <see cref="TillProgram"/> go from release to release. Their customers repeat no request.</summary>
[Collection(nameof(Undisturbed))]
public sealed class ChangedLogicTests(ITestOutputHelper output) : IDisposable
{
    private static readonly int[] Nodes = [1, 2, 3];
    private static readonly string[] Tills = ["main", "north", "south", "east", "west"];
    private static readonly string Application = typeof(TillProgram).Assembly.Location;

    private readonly TemplateCluster _shop = new("");
    private readonly Dictionary<string, ConcurrentQueue<Receipt>> _receipts =
        Tills.ToDictionary(till => till, _ => new ConcurrentQueue<Receipt>());

    private readonly ConcurrentQueue<string> _failures = [];
    private readonly Dictionary<int, SemaphoreSlim> _gates = Nodes.ToDictionary(node => node, _ => new SemaphoreSlim(1));

    [LongFact]
    public Task Each_reply_stays_true_through_the_switch_a_change_of_logic_a_new_node_and_a_rollback() =>
        _shop.WithLogsAsync(output, async () =>
        {
            Use(TillRelease.RunsEverywhere);
            await _shop.StartAsync(Application, Nodes);
            await _shop.UntilAsync("verify --all", verify => verify.Error.Contains("4 of 4 groups agree", StringComparison.Ordinal));
            var releasing = ReleaseAsync();
            await Task.WhenAll(Nodes.Select(node => BuyAsync(node, until: releasing)).Append(releasing));
            output.WriteLine($"receipts by price: {string.Join(' ', _receipts.Values.SelectMany(all => all).CountBy(each => each.Price))}");

            using var http = new HttpNode(_shop.UrlOf(1), null);
            Assert.True(_failures.IsEmpty, string.Join('\n', _failures));
            foreach (var (till, confirmed) in _receipts)
            {
                var stored = Read<Receipt[]>(await http.SendAsync(HttpMethod.Get, $"/tills/{till}"));
                Assert.Equal(confirmed.OrderBy(receipt => receipt.Number), stored);
                Assert.Equal(stored.Sum(receipt => receipt.Price), stored[^1].Total);
            }

            Assert.Contains("4 of 4 groups agree", (await _shop.RunAsync("verify --all").SucceedsAsync()).Error, StringComparison.Ordinal);
            Assert.DoesNotContain("differ since", _shop.Logs, StringComparison.Ordinal);
        });

    public void Dispose()
    {
        _shop.Dispose();
        foreach (var gate in _gates.Values)
            gate.Dispose();
    }

    private static T Read<T>(Answer answer) => JsonSerializer.Deserialize<T>(answer.Body, JsonSerializerOptions.Web)!;

    private async Task ReleaseAsync()
    {
        await AwaitSalesAsync(TillRelease.RunsEverywhere);
        await RollOutAsync(TillRelease.RunsOnce);
        await _shop.UntilAsync("status", status => status.ToString().AsSpan().Count("only the leader runs its code") == 2);

        await RollOutAsync(TillRelease.Discount);
        await ExclusivelyAsync(1, () => _shop.ReplaceAsync(Application, 1));
        await _shop.UntilAsync("verify --all", verify => verify.Output.AsSpan().Count("3 replicas agree") == 4);
        await _shop.RunAsync("replace-state n1 --from n2 --group main --yes").SucceedsAsync();

        await RollOutAsync(TillRelease.RunsOnce);
    }

    private void Use(TillRelease release) => _shop.Arguments = ["till", $"{release}"];

    private async Task RollOutAsync(TillRelease release)
    {
        Use(release);
        foreach (var node in Nodes)
            await ExclusivelyAsync(node, () => _shop.RollOutAsync(Application, node));
        await AwaitSalesAsync(release);
    }

    private Task AwaitSalesAsync(TillRelease release)
    {
        var before = _receipts.ToDictionary(till => till.Key, till => till.Value.Count);
        return RealCluster.UntilAsync($"each till sells at the price of {release}", () => Tills.All(Sells));

        bool Sells(string till) => _receipts[till].Skip(before[till]).Count(receipt => receipt.Price == Till.PriceIn(release)) >= 30;
    }

    /// <summary>A node either serves customers or restarts, as behind a load balancer that drains it.</summary>
    private async Task ExclusivelyAsync(int node, Func<Task> work)
    {
        await _gates[node].WaitAsync();
        try
        {
            await work();
        }
        finally
        {
            _gates[node].Release();
        }
    }

    private async Task BuyAsync(int node, Task until)
    {
        using var http = new HttpNode(_shop.UrlOf(node), null);
        for (; !until.IsCompleted; await Task.Delay(50))
            await ExclusivelyAsync(node, () => Task.WhenAll(Tills.Select(BuyAtAsync)));

        async Task BuyAtAsync(string till)
        {
            var answer = await http.SendAsync(HttpMethod.Post, $"/tills/{till}");
            if (answer.Status == 200)
                _receipts[till].Enqueue(Read<Receipt>(answer));
            else
                _failures.Enqueue($"{DateTime.Now:HH:mm:ss.fff} {till} at n{node}: {answer}");
        }
    }
}
