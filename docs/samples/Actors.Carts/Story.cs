using System.Globalization;

namespace Actors.Carts;

/// <summary>What the sample shows: all three nodes are killed at once, and every cart comes back by itself.</summary>
public static class Story
{
    private const int Carts = 12;

    /// <summary>Runs it, in less than a minute.</summary>
    /// <param name="ports">Three free ports.</param>
    /// <param name="folder">An empty folder.</param>
    /// <param name="output">Takes a line for each step.</param>
    public static async Task TellAsync(IReadOnlyList<int> ports, string folder, TextWriter output)
    {
        var nodes = Start(ports, folder);
        try
        {
            for (var cart = 1; cart <= Carts; cart++)
            {
                await nodes[cart % 3].AskAsync($"add {cart} apples");
                await nodes[(cart + 1) % 3].AskAsync($"add {cart} pears");
            }

            await output.WriteLineAsync($"{await AwakeAsync(nodes)} carts have two items each");
            foreach (var node in nodes)
                node.Dispose();
            await output.WriteLineAsync("all three nodes were killed");

            nodes = Start(ports, folder);
            while (await AwakeAsync(nodes) < Carts)
                await Task.Delay(200);
            await output.WriteLineAsync($"{await AwakeAsync(nodes)} carts are awake again, and nobody has called them");
            await output.WriteLineAsync($"cart 7 holds: {await nodes[0].AskAsync("show 7")}");
        }
        finally
        {
            foreach (var node in nodes)
                node.Dispose();
        }
    }

    private static NodeProcess[] Start(IReadOnlyList<int> ports, string folder) => [.. Enumerable.Range(1, 3).Select(i => CartNode.Start($"n{i}", ports, folder))];

    private static async Task<int> AwakeAsync(NodeProcess[] nodes)
        => (await Task.WhenAll(nodes.Select(node => node.AskAsync("awake")))).Sum(count => int.Parse(count, CultureInfo.InvariantCulture));
}
