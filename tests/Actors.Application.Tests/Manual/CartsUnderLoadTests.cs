using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Actors.Carts;
using Xunit.Abstractions;

namespace Actors.Application.Tests;

/// <summary>Each node of the sample writes to all carts while nodes are killed. One round of kills runs, or more rounds for <c>CARTS_SECONDS</c>.</summary>
[Collection(nameof(RealProcesses))]
public sealed class CartsUnderLoadTests(ITestOutputHelper output) : IDisposable
{
    private static readonly string[] Carts = [.. Enumerable.Range(1, 30).Select(cart => $"{cart}")];

    private readonly string _folder = Directory.CreateTempSubdirectory("actors-carts-").FullName;
    private readonly int[] _ports = Ports.Free(3);
    private readonly Dictionary<int, (NodeProcess Process, Task Load)> _nodes = [];
    private readonly ConcurrentQueue<(int Node, string Cart, int Item)> _confirmed = [];
    private int _lastItem;
    private volatile bool _isOver;

    [LongFact]
    public async Task Every_confirmed_item_is_there_once_and_in_order_after_each_node_and_all_nodes_were_killed()
    {
        var (clock, seconds) = (Stopwatch.StartNew(), int.Parse(Environment.GetEnvironmentVariable("CARTS_SECONDS") ?? "0", CultureInfo.InvariantCulture));
        output.WriteLine($"the logs are in {_folder}");
        await RestartAsync([1, 2, 3]);
        do
        {
            foreach (var nodes in (int[][])[[1], [2], [3], [1, 2, 3]])
            {
                await RestartAsync(nodes);
                output.WriteLine($"{clock.Elapsed.TotalSeconds:f0} s: all carts answer after the kill of {string.Join(", ", nodes)}; {_confirmed.Count} items are confirmed");
            }
        }
        while (clock.Elapsed.TotalSeconds < seconds);

        _isOver = true;
        await Task.WhenAll(_nodes.Values.Select(node => node.Load));
        foreach (var cart in Carts)
        {
            var items = (await _nodes[1].Process.AskAsync($"show {cart}")).Split(' ').Select(item => int.Parse(item, CultureInfo.InvariantCulture)).ToList();
            Assert.Distinct(items);
            foreach (var ofNode in _confirmed.Where(write => write.Cart == cart).GroupBy(write => write.Node, write => write.Item))
                Assert.Equal(ofNode, items.Intersect(ofNode));
        }

        Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    public void Dispose()
    {
        foreach (var node in _nodes.Values)
            node.Process.Dispose();
        _nodes.Clear();
    }

    /// <summary>Kills and starts nodes. Then waits until every cart has confirmed a new item to every node.</summary>
    private async Task RestartAsync(int[] nodes)
    {
        foreach (var node in nodes.Where(_nodes.ContainsKey))
            _nodes[node].Process.Kill();
        foreach (var node in nodes)
        {
            if (_nodes.Remove(node, out var killed))
            {
                await killed.Load;
                killed.Process.Dispose();
            }

            var process = CartNode.Start($"n{node}", _ports, _folder);
            _nodes[node] = (process, LoadAsync(node, process));
        }

        var before = Volatile.Read(ref _lastItem);
        await Eventually.TrueAsync("all carts answer", () => _confirmed.Where(write => write.Item > before).DistinctBy(write => (write.Node, write.Cart)).Count() == 3 * Carts.Length);
    }

    private async Task LoadAsync(int node, NodeProcess process)
    {
        try
        {
            while (!_isOver)
            {
                var item = Interlocked.Increment(ref _lastItem);
                foreach (var cart in (await process.AskAsync($"offer {item} {string.Join(' ', Carts)}")).Split(' ', StringSplitOptions.RemoveEmptyEntries))
                    _confirmed.Enqueue((node, cart, item));
            }
        }
        catch (IOException)
        {
            // The node was killed.
        }
    }
}
