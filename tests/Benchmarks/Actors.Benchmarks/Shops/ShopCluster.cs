using System.Diagnostics;
using Actors.Benchmarks.Systems;
using Npgsql;

namespace Actors.Benchmarks.Shops;

/// <summary>The work of one child process, which runs in the hub of the network.</summary>
internal sealed record ShopOrder(ShopSystem System, ShopRun.Options Options, Network Network, string DataFolder);

/// <param name="Carts">A new cart in each shard of the node.</param>
internal sealed record ShopNode(int Number, ServerProcess Process, string[] Carts);

/// <summary>From the start of three empty nodes until each has confirmed a write.</summary>
internal sealed record Launch(double Seconds, double CpuSeconds);

/// <summary>Three nodes of a shop, each in a network namespace. Their database runs in the hub.</summary>
internal sealed class ShopCluster(ShopOrder order) : IDisposable
{
    public static readonly IReadOnlyList<int> Numbers = [1, 2, 3];

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly string _folder = Site.Loopback(order.DataFolder).NewFolder(order.System.Name);
    private readonly List<ServerProcess> _nodes = [];
    private PostgresServer? _database;
    private ServerProcess? _frontEnd;
    private int _prefixes;

    public ShopClient Client { get; } = new();

    public List<string> Versions { get; } = [];

    /// <summary>The processor time so far of the nodes and the database.</summary>
    public double CpuSeconds() =>
        _nodes.Sum(node => ProcessCpu.Seconds(node.Pid)) + (_database is null ? 0 : ProcessCpu.SecondsOfTree(_database.Pid));

    public async Task<Launch> StartAsync(CancellationToken cancellation)
    {
        Log("starting");
        var database = order.System.UsesPostgres ? await StartDatabaseAsync(cancellation) : "";
        _nodes.AddRange(Numbers.Select(node => new ServerProcess(
            $"n{node}", Machine.In(order.Network, node).CommandLine(CommandLine(node, order.System.Name, database)))));
        var cpuBefore = _database is null ? 0 : ProcessCpu.SecondsOfTree(_database.Pid);
        var clock = Stopwatch.StartNew();
        _nodes.ForEach(node => node.Start());
        await Task.WhenAll(Numbers.Select(node => Wait.ForAsync("no first write", _nodes, async () =>
        {
            await Client.AddAsync(node, $"first{node}", "item", cancellation);
            return this;
        }, cancellation)));
        var launch = new Launch(clock.Elapsed.TotalSeconds, CpuSeconds() - cpuBefore);
        await WholeAsync(cancellation);
        Versions.Add((await StatusesAsync(cancellation))[0].Version);
        return launch;
    }

    public async Task StartFrontEndAsync(CancellationToken cancellation)
    {
        _frontEnd = new ServerProcess("the front end", CommandLine(ShopClient.FrontEnd, "front-end", database: ""));
        _frontEnd.Start();
        await Wait.ForAsync("no front end", [_frontEnd], async () =>
        {
            await Client.SendAsync(HttpMethod.Get, ShopClient.FrontEnd, "healthz/ready", cancellation);
            return this;
        }, cancellation);
    }

    /// <summary>Waits until all nodes are healthy members with a third of the shards. Returns them, the oldest first.</summary>
    public async Task<IReadOnlyList<ShopNode>> WholeAsync(CancellationToken cancellation)
    {
        var members = await Wait.ForAsync("no three healthy members", _nodes, async () =>
        {
            await Task.Delay(PollInterval, cancellation);
            var statuses = await StatusesAsync(cancellation);
            var areHealthy = statuses.All(status => status is { Members.Length: Site.Servers, Troubles: [] });
            return areHealthy ? statuses[0].Members : null;
        }, cancellation);

        var path = $"local/p{++_prefixes}";
        var carts = await Wait.ForAsync("no even spread of the shards", _nodes, async () =>
        {
            await Task.Delay(PollInterval, cancellation);
            var found = await Task.WhenAll(Numbers.Select(node => Client.GetAsync<string[]>(node, path, cancellation)));
            var areAll = found.Sum(local => local.Length) >= ShopStatus.Shards;
            var areEven = found.Max(local => local.Length) - found.Min(local => local.Length) <= 1;
            return areAll && areEven ? found : null;
        }, cancellation);

        var byAge = Numbers.OrderBy(node => Array.IndexOf(members, Network.Address(node)));
        return [.. byAge.Select(node => new ShopNode(node, _nodes[node - 1], carts[node - 1]))];
    }

    /// <summary>Waits until all nodes have their usual time-outs. Returns false if that takes too long.</summary>
    public async Task<bool> SettleAsync(CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        while (!(await StatusesAsync(cancellation)).All(status => status.IsCalm))
        {
            if (clock.Elapsed.TotalSeconds >= order.Options.SettleSeconds)
                return false;
            await Task.Delay(2 * PollInterval, cancellation);
        }

        return true;
    }

    public async Task<long> AllocatedBytesAsync(CancellationToken cancellation) =>
        (await StatusesAsync(cancellation)).Sum(status => status.AllocatedBytes);

    /// <summary>Prints a line with the time of day, as in the logs of the nodes.</summary>
    public void Log(string line) => Report.Progress($"{DateTime.Now:HH:mm:ss.fff} {order.System.Name}: {line}");

    public void Dispose()
    {
        Client.Dispose();
        _frontEnd?.Dispose();
        _nodes.ForEach(node => node.Dispose());
        _database?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private Task<ShopStatus[]> StatusesAsync(CancellationToken cancellation) =>
        Task.WhenAll(Numbers.Select(node => Client.GetAsync<ShopStatus>(node, "status", cancellation)));

    private async Task<string> StartDatabaseAsync(CancellationToken cancellation)
    {
        _database = new PostgresServer(_folder, Network.HubAddress, port: 5432, connections: 500);      // a node's pool may open 100
        await _database.ReadyAsync(cancellation);
        Versions.Add(_database.Version);
        var connection = $"{_database.Connection};GSS Encryption Mode=Disable";
        await using var source = NpgsqlDataSource.Create(connection);
        foreach (var script in order.System.Scripts)
        {
            await using var command = source.CreateCommand(await File.ReadAllTextAsync(script, cancellation));
            await command.ExecuteNonQueryAsync(cancellation);
        }

        return $"{connection};Max Auto Prepare=20";
    }

    private string[] CommandLine(int node, string system, string database) =>
    [
        "sh", "-c", """exec "$@" >>"$0" 2>&1""", Path.Combine(order.Options.Logs, $"{order.System.Name}-n{node}.log"),
        "env", "-u", "DOTNET_TieredPGO", "-u", "DOTNET_GCgen0size",       // these are for the load generator
        .. order.System.Dotnet, $"--urls={ShopClient.UrlOf(node)}", $"--system={system}", $"--node=n{node}",
        $"--host={Network.Address(node)}", $"--hosts={string.Join(',', Numbers.Select(Network.Address))}",
        $"--data={_folder}/n{node}", $"--database={database}", $"--relays={order.Options.Parts.Contains(ShopPart.Messages)}",
        $"--users={order.Options.Parts.Any(part => part is ShopPart.Indexes or ShopPart.IndexGrowth or ShopPart.Chores)}",
        $"--accounts={order.Options.Parts.Contains(ShopPart.Transfers)}", $"--chores={order.Options.Parts.Contains(ShopPart.Chores)}",
    ];
}
