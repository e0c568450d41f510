using System.Globalization;
using Actors.TestKit;

namespace Actors.Cluster.Tests;

/// <summary>An application outlives all its machines. A client node knows only the first one.</summary>
/// <remarks>The clients of HTTP follow the nodes, as they would follow a name in DNS.</remarks>
[Collection(nameof(Undisturbed))]
public sealed class ReplacedMachinesTests(ITestOutputHelper output) : IDisposable
{
    private const int Size = 3;
    private const int Machines = 3 * Size;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly Scratch _folder = new();
    private readonly int _port = Ports.FreeInARow(2 * Machines);
    private readonly List<LoggedProcess> _machines = [];
    private readonly List<HttpNode> _clients = [];

    [LongFact]
    public async Task Every_machine_is_replaced_twice_under_load_and_no_request_fails()
    {
        try
        {
            await Task.WhenAll(Enumerable.Range(0, Size).Select(_ => StartAsync(Enumerable.Range(0, Size))));
            var (orders, ledger, shop) = (Clients("keyspaces/orders"), Clients("groups/ledger"), Clients(""));
            using var keys = new Workload(orders, output, Random.Shared.Next(), Pause);
            using var chain = new Workload(ledger, output, Random.Shared.Next(), Pause);
            await using var client = await ClientApplication.StartAsync($"cluster = shop, seeds = [\"127.0.0.1:{_port}\"]");
            var replacing = ReplaceAllAsync();

            await foreach (var task in Task.WhenEach(replacing, ShopAsync(shop, replacing), CountAsync(client, replacing)))
                await task;

            foreach (var work in new[] { keys, chain })
            {
                await work.FinishAsync();
                Assert.Equal(1, work.MostAttempts);
                Assert.All(work.History.Entries, entry => Assert.Equal(OperationOutcome.Done, entry.Outcome));
            }
        }
        catch
        {
            _machines.ForEach(machine => output.WriteLine($"----\n{string.Join('\n', machine.Log.Split('\n').TakeLast(150))}"));
            throw;
        }
    }

    public void Dispose()
    {
        _machines.ForEach(machine => machine.Dispose());
        _clients.ForEach(client => client.Dispose());
        _folder.Dispose();
    }

    private static async Task CountAsync(ClientApplication client, Task until)
    {
        for (var step = 1L; !until.IsCompleted; step++)
        {
            var key = "steps"u8.ToArray();
            var sums = await Task.WhenAll(client.Keyspace("orders").TryIncrementAsync(key), client.Group("ledger").TryIncrementAsync(key));
            Assert.All(sums, sum => Assert.Equal(("", step), (sum.Error, sum.Number)));
            Assert.Equal(step, (await client.AddAsync("steps", "step")).Split(' ').Length);
            await Task.Delay(2 * Pause);
        }
    }

    // The journal keeps every item, the lease has ever higher tokens, and a member of the broadcast group delivers.
    private static async Task ShopAsync(List<HttpNode> nodes, Task until)
    {
        for (var (item, token) = (1, 0L); !until.IsCompleted; item++)
        {
            var node = nodes[item % Size];
            Assert.Equal(string.Join(' ', Enumerable.Range(1, item)), (await node.SendAsync(HttpMethod.Post, $"/cart/{item}")).Body);
            var turn = await node.SendAsync(HttpMethod.Post, "/lease");
            Assert.True(long.TryParse(turn.Body, CultureInfo.InvariantCulture, out var next) && next > token, $"after {token}: {turn}");
            token = next;
            var sent = await Task.WhenAll(nodes.Select(each => each.SendAsync(HttpMethod.Post, "/v1/broadcast/news", $"{item}")));
            Assert.True(sent.Count(answer => answer.Status is 200 or 204) >= Size - 1, string.Join<Answer>('\n', sent));
            await Task.Delay(5 * Pause);
        }
    }

    private async Task ReplaceAllAsync()
    {
        for (var old = 0; old + Size < Machines; old++)
        {
            await StartAsync(Enumerable.Range(old, Size));
            await NodeProgram.RunAsync(_folder.Path, "nodes", "decommission", $"n{old + 1}", "--at", UrlOf(old)).SucceedsAsync();
            foreach (var client in _clients.Where(client => client.Url == UrlOf(old)))
                client.Url = UrlOf(old + Size);
            await NodeProgram.RunAsync(_folder.Path, "broadcast", "news", "hello", "--at", UrlOf(old + Size)).SucceedsAsync();
            _machines[old].Send(Signal.Terminate);
            Assert.Equal(0, await _machines[old].EndAsync(TimeSpan.FromMinutes(1)));
            Directory.Delete(_folder.File($"n{old + 1}"), recursive: true);
        }
    }

    private async Task StartAsync(IEnumerable<int> seeds)
    {
        var (number, name) = (_machines.Count, $"n{_machines.Count + 1}");
        var ports = seeds.Prepend(number).Select(machine => $"{_port + (2 * machine)}");
        _machines.Add(
            new LoggedProcess([.. Program.CommandLine, "growing-shop", name, .. ports], _folder.File($"{name}.log"), _folder.Path));
        _machines[number].Start();
        using var http = new HttpNode(UrlOf(number), null);
        await http.ReadyAsync();
    }

    private List<HttpNode> Clients(string keys)
    {
        _clients.AddRange(Enumerable.Range(0, Size).Select(machine => new HttpNode(UrlOf(machine), null) { Keys = $"/v1/{keys}/keys" }));
        return _clients[^Size..];
    }

    private string UrlOf(int machine) => $"http://127.0.0.1:{_port + (2 * machine) + 1}/actors";
}
