using System.Text.Json.Nodes;
using Actors.Carts;

namespace Actors.Cluster.Tests;

/// <summary>The sample with carts keeps its journal of each release.</summary>
[Collection(nameof(MostlyWaiting))]
[Gate]
[Trait("Part", "applications")]
public sealed class ReleasedJournalTests(ITestOutputHelper output) : IDisposable
{
    private const int Carts = 12;
    private static readonly string[] Current = [.. Program.CommandLine, "carts"];

    private readonly Scratch _scratch = new();
    private readonly int[] _ports = Ports.Free(3);
    private readonly NodeProcess?[] _nodes = new NodeProcess?[3];

    [Theory]
    [InlineData(ReleasedArchive.Second)]
    [InlineData(ReleasedArchive.Third)]
    public async Task The_journal_of_a_release_has_all_carts_and_takes_new_events(string archive)
    {
        var folder = await ReleasedArchive.UnpackAsync(archive, _scratch);
        var expected = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(folder, "expected.json")))!["carts"]!.AsArray();
        var nodes = StartAll(Current, Path.Combine(folder, "data", "carts"));

        await RealCluster.UntilAsync("the remembered carts are awake", async () =>
            (await Task.WhenAll(nodes.Select(node => node.AskAsync("awake")))).Sum(int.Parse) == Carts ? nodes : null);
        for (var cart = 0; cart < Carts; cart++)
            Assert.Equal($"{expected[cart]} plums", await nodes[cart % 3].AskAsync($"add {cart} plums"));
    }

    [LongFact]
    public async Task A_rolling_upgrade_keeps_every_confirmed_event()
    {
        var items = new List<string>();
        StartAll([NodeProgram.DotNet, "exec", await ReleasedCommit.BuildCartsAsync(ReleasedCommit.Latest)], _scratch.Path);
        await AddAtEachNodeAsync();
        for (var node = 0; node < _nodes.Length; node++)
        {
            Start(node, Current, _scratch.Path);
            await AddAtEachNodeAsync();
            await RequireAllItemsAsync(_nodes[node]!);
        }

        StartAll(Current, _scratch.Path);
        await AddAtEachNodeAsync();
        await RequireAllItemsAsync(_nodes[^1]!);

        // Sharding loses messages while it moves a cart, so an item is offered until it is confirmed, and may be there twice.
        async Task AddAtEachNodeAsync()
        {
            var carts = string.Join(' ', Enumerable.Range(0, Carts));
            foreach (var node in _nodes)
            {
                items.Add($"item{items.Count}");
                await RealCluster.UntilAsync($"all carts confirm {items[^1]}", async () =>
                    await node!.AskAsync($"offer {items[^1]} {carts}") == carts ? node : null);
            }
        }

        // The sample of a release does not repeat a read that is lost in such a move, and ends at its timeout.
        async Task RequireAllItemsAsync(NodeProcess upgraded)
        {
            for (var cart = 0; cart < Carts; cart++)
                Assert.Equal(items, (await upgraded.AskAsync($"show {cart}")).Split(' ').Distinct());
        }
    }

    public void Dispose()
    {
        foreach (var node in _nodes)
            node?.Dispose();

        // The test runner shows them only after a failure.
        foreach (var log in Directory.GetFiles(_scratch.Path, "n?.log", SearchOption.AllDirectories).Order())
            output.WriteLine($"---- {Path.GetFileName(log)}\n{File.ReadAllText(log)}");
        _scratch.Dispose();
    }

    private NodeProcess[] StartAll(string[] program, string folder) => [.. _nodes.Select((_, node) => Start(node, program, folder))];

    /// <summary>Kills the node if it runs, and starts it.</summary>
    private NodeProcess Start(int node, string[] program, string folder)
    {
        _nodes[node]?.Dispose();
        string[] command = [.. program, $"n{node + 1}", folder, .. _ports.Select(port => $"{port}")];
        return _nodes[node] = new NodeProcess(command, Path.Combine(folder, $"n{node + 1}.log"));
    }
}
