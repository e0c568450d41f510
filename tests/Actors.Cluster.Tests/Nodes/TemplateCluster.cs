using System.Text.Json;

namespace Actors.Cluster.Tests;

/// <summary>Processes of the template's application, with default settings, and customers that put tea into new carts.</summary>
internal sealed class TemplateCluster(string settings) : IDisposable
{
    private const int MaxNodes = 4;
    private const int PortsPerNode = 3;

    private readonly Scratch _folder = new();
    private readonly int _port = Ports.FreeInARow(PortsPerNode * (MaxNodes + 1));
    private readonly Dictionary<int, LoggedProcess> _nodes = [];
    private int _carts;

    /// <summary>The carts from 0 to below this number are confirmed.</summary>
    public int Carts => Volatile.Read(ref _carts);

    /// <summary>The first arguments of each later start, for another program that is configured like the template.</summary>
    public IReadOnlyList<string> Arguments { get; set; } = [];

    /// <summary>The numbers of the processes that get only the seeds.</summary>
    public IReadOnlyList<int> ThinClients { get; init; } = [];

    /// <summary>The numbers of the processes that run entities, but have no name and no disk.</summary>
    public IReadOnlyList<int> ClientNodes { get; init; } = [];

    /// <summary>A command that runs the next processes, with its arguments.</summary>
    public IReadOnlyList<string> Launcher { get; set; } = [];

    public string Logs => string.Join('\n', _nodes.SelectMany(node => node.Value.Log.Split('\n').Select(line => $"n{node.Key} {line}")));

    public async Task StartAsync(string program, params int[] nodes)
    {
        foreach (var node in nodes)
            Launch(program, node);
        await AwaitHealthAsync(nodes);
    }

    /// <summary>Starts a process, and does not wait for its health.</summary>
    public LoggedProcess Launch(string program, int node)
    {
        var process = _nodes.GetValueOrDefault(node) ?? Configure(node);
        var root = Path.GetDirectoryName(program)!;
        process.CommandLine = [.. Launcher, NodeProgram.DotNet, "exec", program, .. Arguments, "--contentRoot", root];
        process.Start();
        return process;
    }

    /// <summary>Starts each process again when it has ended. Returns the number of these starts.</summary>
    public async Task<int> SuperviseAsync(Task until)
    {
        var restarts = 0;
        for (; !until.IsCompleted; await Task.Delay(200))
        {
            foreach (var node in _nodes.Values.Where(node => !node.IsRunning))
            {
                node.Start();
                restarts++;
            }
        }

        return restarts;
    }

    public async Task AwaitHealthAsync(params int[] nodes)
    {
        foreach (var node in nodes)
            await RealCluster.UntilAsync($"n{node} is healthy", () => TryAsync(UrlOf(node), HttpMethod.Get, "/healthz"));
    }

    public async Task StopAsync(int node)
    {
        _nodes[node].Send(Signal.Terminate);
        Assert.Equal(0, await _nodes[node].EndAsync(TimeSpan.FromMinutes(1)));
    }

    /// <summary>Replaces the program of one node after the other, as the manual says.</summary>
    public async Task RollOutAsync(string program, params int[] nodes)
    {
        foreach (var node in nodes)
        {
            await StopWhenSafeAsync(node);
            await StartAsync(program, node);
        }
    }

    /// <summary>Starts a node again with an empty data folder.</summary>
    public async Task ReplaceAsync(string program, int node)
    {
        await StopWhenSafeAsync(node);
        Directory.Delete(_folder.File($"n{node}"), recursive: true);
        await StartAsync(program, node);
    }

    public string UrlOf(int node) => $"http://127.0.0.1:{PortOf(node) + 2}";

    public Task<CommandResult> RunAsync(string line) => NodeProgram.RunAsync(_folder.Path, [.. line.Split(' '), "--at", ApiOf(2)]);

    public Task UntilAsync(string line, Func<CommandResult, bool> holds) =>
        RealCluster.UntilAsync($"'{line}' agrees", async () => await RunAsync(line) is var result && holds(result) ? result : null);

    /// <summary>Fills one cart after the other. A request that fails is repeated at the next node, as by a load balancer.</summary>
    public async Task ShopAsync(Task until)
    {
        for (var turn = 0; !until.IsCompleted; Interlocked.Increment(ref _carts))
        {
            await RealCluster.UntilAsync(
                $"cart {Carts} has its tea", () => TryAsync(UrlOf(1 + (turn++ % MaxNodes)), HttpMethod.Put, $"/carts/{Carts}/tea"));
            await Task.Delay(20);
        }
    }

    /// <summary>Counts the carts with tea, up to the first one without it. The index and the projection must agree.</summary>
    public async Task<int> CountAsync()
    {
        var carts = 0;
        while ((await GetAsync($"/carts/{carts}")).GetProperty("items").GetArrayLength() == 1)
            carts++;
        await RealCluster.UntilAsync($"the read model has {carts} carts", async () => await TallyAsync() >= carts ? "" : null);
        Assert.Equal((carts, carts), (await TallyAsync(), await CartsAtAsync("/demand/tea")));
        return carts;

        Task<int> TallyAsync() => CartsAtAsync(TemplateProjection.Route);

        async Task<int> CartsAtAsync(string path) => (await GetAsync(path)).GetProperty("carts").GetInt32();
    }

    /// <summary>Runs a test, and then kills the nodes. A failure prints the status and the logs.</summary>
    public async Task WithLogsAsync(ITestOutputHelper output, Func<Task> test)
    {
        try
        {
            await test();
            Kill();
        }
        catch
        {
            output.WriteLine($"{await RunAsync("status")}\n{Logs}");
            throw;
        }
    }

    public void Kill(int node) => _nodes[node].Kill();

    public void Kill() => _nodes.Values.Where(node => node.IsRunning).ToList().ForEach(node => node.Kill());

    public void Dispose()
    {
        _nodes.Values.ToList().ForEach(node => node.Dispose());
        _folder.Dispose();
    }

    public async Task StopWhenSafeAsync(int node)
    {
        await RealCluster.UntilAsync($"n{node} can stop", () => TryAsync(ApiOf(node), HttpMethod.Get, "/healthz/can-stop"));
        await StopAsync(node);
    }

    private async Task<JsonElement> GetAsync(string path) =>
        JsonElement.Parse(await RealCluster.UntilAsync($"{path} answers", () => TryAsync(UrlOf(2), HttpMethod.Get, path)));

    private static async Task<string?> TryAsync(string url, HttpMethod method, string path)
    {
        using var http = new HttpNode(url, null);
        return await http.SendAsync(method, path) is { Status: 200 } answer ? answer.Body : null;
    }

    private LoggedProcess Configure(int node)
    {
        var own = $"""
            cluster = shop, node = n{node}, data-directory = n{node}, initial-nodes = [n1, n2, n3]
            address = "127.0.0.1:{PortOf(node)}", http.port = {PortOf(node) + 1}, insecure = on
            """;
        if (ClientNodes.Contains(node))
            own = $"cluster = shop, address = \"127.0.0.1:{PortOf(node)}\"";
        File.WriteAllText(_folder.File($"n{node}.conf"), $$"""
            actors {
              {{(ThinClients.Contains(node) ? "" : own)}}
              seeds = ["127.0.0.1:{{PortOf(1)}}", "127.0.0.1:{{PortOf(2)}}", "127.0.0.1:{{PortOf(3)}}"]
              {{settings}}
            }
            """);
        return _nodes[node] = new LoggedProcess([], _folder.File($"n{node}.log"), _folder.Path)
        {
            Variables = { ["ACTORS_CONFIG"] = $"n{node}.conf", ["ASPNETCORE_URLS"] = UrlOf(node) },
        };
    }

    private int PortOf(int node) => _port + (PortsPerNode * (node - 1));

    private string ApiOf(int node) => $"http://127.0.0.1:{PortOf(node) + 1}";
}
