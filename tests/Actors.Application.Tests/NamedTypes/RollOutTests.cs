using System.Globalization;
using Actors.Carts;
using Xunit.Abstractions;

namespace Actors.Application.Tests.NamedTypes;

/// <summary>Three processes change to declared names, one at a time, while each of them writes to all carts.</summary>
[Collection(nameof(RealProcesses))]
public sealed class RollOutTests(ITestOutputHelper output) : IDisposable
{
    private const int ItemsInEachStep = 20;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly string _folder = Directory.CreateTempSubdirectory("actors-names-").FullName;
    private readonly int[] _ports = Ports.Free(3);
    private readonly Dictionary<string, NodeProcess> _nodes = [];
    private readonly List<string> _confirmed = [];

    [LongFact]
    public async Task Both_roll_outs_and_the_way_back_from_the_second_fail_no_request_and_lose_no_event()
    {
        output.WriteLine($"the logs are in {_folder}");
        string[] names = ["n1", "n2", "n3"];
        foreach (var name in names)
            Start(name, Stage.WithoutCall);
        await AwaitProgressAsync();

        (Stage, string)[] steps = [(Stage.Reading, "''"), (Stage.Writing, "'cart-added'"), (Stage.Reading, "''")];
        foreach (var (stage, manifest) in steps)
        {
            foreach (var name in names)
            {
                await RestAsync(name);
                await AskAsync(name, "stop");
                _nodes[name].Dispose();
                Start(name, stage);
                await AwaitProgressAsync();
            }

            Assert.Equal(manifest, await AskAsync("n1", "forms"));
            output.WriteLine($"all nodes are in the stage {stage}");
        }

        foreach (var name in names)
            await RestAsync(name);
        output.WriteLine($"{_confirmed.Count} items are confirmed");
        Assert.Equal(_confirmed.Order(), (await AskAsync("n1", "items")).Split(' ').Order());
        await Eventually.TrueAsync("the projection has all events", async () => await NumberAsync("n1", "total") >= _confirmed.Count);
        Assert.Equal(_confirmed.Count, await NumberAsync("n1", "total"));

        // A repeated request would hide a message that a node could not read.
        Dispose();
        var logs = Directory.GetFiles(_folder, "*.log").SelectMany(File.ReadLines);
        Assert.DoesNotContain(logs, line => line.Contains("SerializationException"));
        Directory.Delete(_folder, recursive: true);
    }

    public void Dispose()
    {
        foreach (var node in _nodes.Values)
            node.Dispose();
        _nodes.Clear();
    }

    private void Start(string name, Stage stage)
    {
        string[] program = [Environment.ProcessPath!, "exec", typeof(RollOutNode).Assembly.Location, RollOutNode.Command];
        string[] arguments = [name, $"{stage}", _folder, .. _ports.Select(port => $"{port}")];
        _nodes[name] = new NodeProcess([.. program, .. arguments], Path.Combine(_folder, $"{name}.log"));
    }

    private Task<string> AskAsync(string name, string line) => _nodes[name].AskAsync(line).WaitAsync(Limit);

    private async Task<int> NumberAsync(string name, string line) => int.Parse(await AskAsync(name, line), CultureInfo.InvariantCulture);

    private async Task RestAsync(string name) => _confirmed.AddRange((await AskAsync(name, "rest")).Split(' '));

    /// <summary>Waits until each cart has confirmed further items to each node.</summary>
    private async Task AwaitProgressAsync()
    {
        foreach (var name in _nodes.Keys)
        {
            var goal = await NumberAsync(name, "least") + ItemsInEachStep;
            await Eventually.TrueAsync($"all carts answer {name}", async () => await NumberAsync(name, "least") >= goal);
        }
    }
}
