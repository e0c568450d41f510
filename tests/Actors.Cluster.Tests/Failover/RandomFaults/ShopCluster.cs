using System.Diagnostics;
using Actors.TestKit;

namespace Actors.Cluster.Tests.Failover.RandomFaults;

/// <summary>Three supervised processes of the template, under a light load. Needs root.</summary>
internal sealed class ShopCluster : IAsyncDisposable
{
    private const int NodeCount = 3;
    private const int ProbesPerNode = 10;

    private static readonly TimeSpan LoadInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RebalanceInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly Scratch _folder = new();
    private readonly Carts _carts = new();
    private readonly CancellationTokenSource _stop = new();
    private Task _supervision = Task.CompletedTask;
    private Task _load = Task.CompletedTask;
    private volatile bool _isLoadStopped;

    /// <param name="settings">More HOCON for all processes.</param>
    public ShopCluster(string settings = "")
    {
        Needs.RootAndNetworkNamespaces();
        Network = Network.Create(Network.OfThisProcess, NodeCount);
        var program = TemplateBuild.Program;
        Nodes = [.. Enumerable.Range(1, NodeCount).Select(number => new ShopNode(number, Network, program, _folder.Path, settings))];
    }

    public Network Network { get; }

    public ShopNode[] Nodes { get; }

    /// <summary>The median time from the start of a process to its first answer.</summary>
    public TimeSpan StartTime
    {
        get
        {
            var times = Nodes.SelectMany(node => node.StartTimes).Order().ToList();
            return times.ElementAtOrDefault(times.Count / 2);
        }
    }

    public async Task StartAsync(int seed)
    {
        await TemplateBuild.BuildAsync();
        _supervision = Task.WhenAll(Nodes.Select(node => node.SuperviseAsync(_stop.Token)));
        Assert.NotNull(await RecoverAsync());
        _load = LoadAsync(new Random(seed));
    }

    /// <summary>The time until each cart has answered at each node, and has taken a write. Null at the limit.</summary>
    public async Task<TimeSpan?> RecoverAsync()
    {
        var clock = Stopwatch.StartNew();
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            // The answers of a process that has ended since do not count.
            for (var starts = -1; starts != Nodes.Sum(node => node.Starts);)
            {
                starts = Nodes.Sum(node => node.Starts);
                await Task.WhenAll(Nodes.Select(node => VisitAllAsync(node, limit.Token)));
            }

            return clock.Elapsed;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Returns just before the coordinator's next rebalance. False if it moves no shards.</summary>
    public async Task<bool> AimAtRebalanceAsync()
    {
        var lead = TimeSpan.FromMilliseconds(500);
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < RebalanceInterval + lead; await Task.Delay(lead))
        {
            var wait = RebalanceInterval - lead - Nodes.Min(node => node.SinceRebalance);
            if (wait is not { Ticks: > 0 })
                continue;
            await Task.Delay(wait.Value);
            return true;
        }

        return false;
    }

    /// <summary>Ends the load, visits each cart once more, and checks the history.</summary>
    public async Task<LinearizabilityResult> CheckHistoryAsync()
    {
        _isLoadStopped = true;
        await _load;
        var poller = new Poller(Limit);
        await poller.UntilAsync(() => !_carts.HasOpenRequests);
        Assert.NotNull(await RecoverAsync());
        await poller.UntilAsync(() => !_carts.HasOpenRequests);
        return _carts.Check();
    }

    public async ValueTask DisposeAsync()
    {
        _isLoadStopped = true;
        await _stop.CancelAsync();
        Array.ForEach(Nodes, node => node.Kill());
        await Task.WhenAll(_supervision, _load).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Array.ForEach(Nodes, node => node.Dispose());
        Network.Dispose();
        _folder.Dispose();
        _stop.Dispose();
    }

    /// <summary>A new attempt does not wait for the earlier ones, so that the time does not depend on their time-out.</summary>
    private static async Task UntilAnsweredAsync(Func<Task<bool>> request, CancellationToken limit)
    {
        var answered = new TaskCompletionSource();
        while (!answered.Task.IsCompleted)
        {
            limit.ThrowIfCancellationRequested();
            _ = AttemptAsync();
            await Task.WhenAny(answered.Task, Task.Delay(ProbeInterval, limit));
        }

        async Task AttemptAsync()
        {
            if (await request())
                answered.TrySetResult();
        }
    }

    private Task VisitAllAsync(ShopNode node, CancellationToken limit)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = ProbesPerNode, CancellationToken = limit };
        return Parallel.ForEachAsync(Carts.All.Index(), options, async (cart, stop) =>
        {
            await UntilAnsweredAsync(() => _carts.ReadAsync(node, cart.Item), stop);
            if (Nodes[cart.Index % NodeCount] == node)
                await UntilAnsweredAsync(() => _carts.AddAsync(node, cart.Item), stop);
        });
    }

    // The load does not wait for answers. So reads wait in the sockets of a frozen node, and race with its verdict.
    private async Task LoadAsync(Random random)
    {
        for (; !_isLoadStopped; await Task.Delay(LoadInterval))
        {
            var node = Nodes[random.Next(NodeCount)];
            var cart = Carts.All[random.Next(Carts.All.Length)];
            _ = random.Next(4) == 0 ? _carts.AddAsync(node, cart) : _carts.ReadAsync(node, cart);
        }
    }
}
