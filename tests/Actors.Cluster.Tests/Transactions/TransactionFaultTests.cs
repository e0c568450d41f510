using System.Text.Json;
using Actors.Cluster.Tests.Failover.RandomFaults;
using Actors.SimulatedBank;

namespace Actors.Cluster.Tests;

/// <summary>Transactions between three processes, each in a network namespace.</summary>
[Collection(nameof(Undisturbed))]
public sealed class TransactionFaultTests(ITestOutputHelper output) : IDisposable
{
    private const int Callers = 6;

    private readonly Scratch _folder = new();
    private readonly ListHistory _history = new();
    private readonly VisitDraws _draws = new(new Random(1));
    private ShopNode[] _nodes = [];

    [LongTheory, InlineData(1), InlineData(4)]
    public async Task They_stay_strictly_serializable_through_kills_pauses_and_cuts(int groups)
    {
        Needs.RootAndNetworkNamespaces();
        using var network = Network.Create(Network.OfThisProcess, count: 3);
        using var stop = new CancellationTokenSource();
        var program = typeof(ListsProgram).Assembly.Location;
        string[] arguments = ["lists", $"--groups={groups}"];
        _nodes = [.. Enumerable.Range(1, 3).Select(node => new ShopNode(node, network, program, _folder.Path, settings: "", arguments))];
        var supervision = Task.WhenAll(_nodes.Select(node => node.SuperviseAsync(stop.Token)));
        try
        {
            await RecoverAsync();
            var faults = StrikeAsync(network);
            await Task.WhenAll([faults, .. Enumerable.Range(0, Callers).Select(caller => CallAsync(_nodes[caller % 3], faults))]);

            await CheckAsync();
            output.WriteLine($"{_history.Answered} of {_history.Count} requests had an answer");
            Assert.InRange(_history.Answered, 200, int.MaxValue);
        }
        finally
        {
            await stop.CancelAsync();
            await supervision;
            Array.ForEach(_nodes, node => node.Dispose());
            Array.ForEach(_nodes, node => output.WriteLine(string.Join('\n', File.ReadLines(node.LogFile).TakeLast(60))));
        }
    }

    public void Dispose() => _folder.Dispose();

    private static async Task<int[]?> ReadAsync(ShopNode node, string list) =>
        await node.Http.SendAsync(HttpMethod.Get, $"/lists/{list}") is { Status: 200 } answer
            ? JsonSerializer.Deserialize<int[]>(answer.Body)
            : null;

    private async Task StrikeAsync(Network network)
    {
        foreach (var (number, kind) in Enum.GetValues<FaultKind>().Index())
        {
            await Task.Delay(3_000);
            int[] nodes = kind is FaultKind.CutLink ? [1, 2] : [number + 1];
            await new Fault(kind, nodes, TimeSpan.FromSeconds(4)).StrikeAsync(network, _nodes);
            await RecoverAsync();
        }
    }

    private Task<int[][]> RecoverAsync() => Task.WhenAll(
        from node in _nodes
        from list in VisitDraws.Names
        select RealCluster.UntilAsync($"{list} answers at {node}", () => ReadAsync(node, list)));

    private async Task CallAsync(ShopNode node, Task until)
    {
        for (; !until.IsCompleted; await Task.Delay(30))
        {
            (Visit Root, Manner Manner) next;
            lock (_draws)
                next = _draws.Next();
            var end = _history.Begin(next.Root);
            var body = JsonSerializer.Serialize(next.Root);
            var answer = await node.Http.SendAsync(HttpMethod.Post, $"/visits/{next.Manner}", body, ("Content-Type", "application/json"));
            Assert.True(answer.Status is not (500 or 422) || next.Root.Refuses, $"{answer}");
            if (answer.Status != 200)
                end(answer.NotApplied ? Ending.NotStored : Ending.Unknown, null);
            else if (next.Manner is Manner.Timer)
                end(Ending.Stored, null);
            else
                end(Ending.Stored, JsonSerializer.Deserialize<Sights>(answer.Body, JsonSerializerOptions.Web)!.All);
        }
    }

    // Timers and messages may still be under way.
    private Task<Exception?> CheckAsync() => new Poller(TimeSpan.FromMinutes(1), intervalMs: 500).UntilAsync(
        async () =>
        {
            Dictionary<string, int[]> lists = [];
            foreach (var name in VisitDraws.Names.Append(Lists.Copies))
                lists[name] = await RealCluster.UntilAsync($"{name} answers", () => ReadAsync(_nodes[0], name));
            return (Exception?)Record.Exception(() => _history.Check(lists));
        },
        failure => failure is null);
}
