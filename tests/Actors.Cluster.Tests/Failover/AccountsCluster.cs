using System.Diagnostics;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Cluster.Tests.Failover;

/// <summary>Processes of <see cref="AccountsProgram"/> under load, and their service manager. Needs root.</summary>
internal sealed class AccountsCluster : IDisposable
{
    private const int PrintedLogLines = 600;

    private readonly ITestOutputHelper _output;
    private readonly AccountsSetup _setup;
    private readonly Scratch _folder = new();
    private readonly Dictionary<int, int> _homes = [];      // quiet account → node
    private MemberState?[] _states = [];

    private AccountsCluster(ITestOutputHelper output, AccountsSetup setup)
    {
        _output = output;
        _setup = setup;
        Network = Network.Create(Network.OfThisProcess, setup.Nodes + setup.ClientNodes);
        Nodes = [.. Enumerable.Range(1, Network.Count).Select(NewNode)];
        Customers = new Customers(Nodes, setup);

        AccountsNode NewNode(int number) =>
            new(number, Network.Namespace(number), _folder.Path, setup.SettingsOf(number)) { HasFastFailover = setup.HasFastFailover };
    }

    public Network Network { get; }

    public AccountsNode[] Nodes { get; }

    public Customers Customers { get; }

    /// <summary>The node that had the singleton and the coordinator when the cluster was last whole.</summary>
    public AccountsNode Oldest => Nodes[Array.FindIndex(_states, state => state!.Self == state.Members[0])];

    public List<Ticker.Instance> Singletons => Ticker.InstancesIn(_folder.Path);

    /// <summary>Starts a cluster and its load, and runs a test. A failure prints the logs.</summary>
    public static async Task WithAsync(ITestOutputHelper output, AccountsSetup setup, Func<AccountsCluster, Task> test)
    {
        Needs.RootAndNetworkNamespaces();
        using var cluster = new AccountsCluster(output, setup);
        try
        {
            var seed = Random.Shared.Next();
            cluster.Say($"seed {seed}; the logs are in {cluster._folder.Path}");
            Array.ForEach(cluster.Nodes, node => node.Start());
            await cluster.WholeAsync();
            cluster.Customers.StartLoad(seed);
            await test(cluster);
        }
        catch
        {
            cluster.PrintLogs();
            throw;
        }
        finally
        {
            Array.ForEach(cluster.Nodes, node => node.Kill());
            await cluster.Customers.StopLoadAsync();
        }
    }

    public void Say(string line) => _output.WriteLine($"{DateTime.Now:HH:mm:ss.fff} {line}");

    /// <summary>The quiet accounts that ran on this node when the cluster was last whole.</summary>
    public int[] AccountsOn(AccountsNode node) => [.. _homes.Keys.Where(account => _homes[account] == node.Number)];

    public Task UntilAsync(string what, Func<Task<bool>> holds) =>
        new Poller(_setup.Limit, _setup.Interval.TotalMilliseconds).UntilAsync(holds, what);

    /// <summary>Waits until all nodes are members, each has its share of the shards, and the singleton works. No process may end.</summary>
    public async Task WholeAsync()
    {
        var clock = Stopwatch.StartNew();
        await UntilAsync("all nodes are members", AreMembersAsync);
        await UntilAsync("the shards are spread evenly", AreSpreadAsync);
        await SingletonWorksAsync();
        Array.ForEach(Nodes, node => node.IsInService = true);
        Say($"whole after {clock.Elapsed.TotalSeconds:f1} s; {Customers}; {Nodes[0]}: {_states[0]}");
    }

    /// <summary>Waits until each account has taken a deposit through this node, and prints the time.</summary>
    public async Task ServesAsync(AccountsNode node, int[] accounts)
    {
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(accounts.Select(account => UntilAsync($"account {account} answers at {node}", () => ServesOneAsync(account))));
        Say($"{accounts.Length} accounts took a deposit at {node} after {clock.Elapsed.TotalSeconds:f1} s");

        // The read goes first, so that no deposit waits in the socket of a frozen node.
        async Task<bool> ServesOneAsync(int account) =>
            await Customers.ReadAsync(node, account) is not null && await Customers.DepositAsync(node, account) is not null;
    }

    /// <summary>Waits until the newest singleton takes one more message.</summary>
    public Task SingletonWorksAsync()
    {
        var now = Stopwatch.GetTimestamp();
        return UntilAsync("the singleton works", () => Task.FromResult(Singletons is [.., var newest] && newest.LastSent > now));
    }

    /// <summary>Starts each of these nodes again as soon as it has ended with an error, and waits until the cluster is whole.</summary>
    public async Task RestartOnFailureAsync(params AccountsNode[] nodes)
    {
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(nodes.Select(RestartAsync));
        await WholeAsync();

        async Task RestartAsync(AccountsNode node)
        {
            var exitCode = await node.Process.EndAsync(_setup.Limit);
            Say($"{node} ended with exit code {exitCode} after {clock.Elapsed.TotalSeconds:f1} s");
            Assert.NotEqual(0, exitCode);
            node.Start();
        }
    }

    /// <summary>Restarts one node after the other, as the manual says.</summary>
    public async Task RollOutAsync(bool hasFastFailover)
    {
        foreach (var node in Nodes)
        {
            await CanStopAsync(node);
            Say($"SIGTERM for {node}");
            node.IsInService = false;
            node.Process.Send(Signal.Terminate);
            Assert.Equal(0, await node.Process.EndAsync(_setup.Limit));
            node.HasFastFailover = hasFastFailover;
            node.Start();
            await WholeAsync();
        }
    }

    public Task CanStopAsync(AccountsNode node) => UntilAsync($"{node} can stop", async () =>
    {
        var isClientNode = node.Number > _setup.Nodes;
        return isClientNode || await node.Api.SendAsync(HttpMethod.Get, "/healthz/can-stop") is { Status: 200 };
    });

    public async Task<MemberState?[]> RequireNoEvictionAsync()
    {
        var states = await StatesAsync();
        Assert.DoesNotContain(states, state => state?.Evictions > 0);
        return states;
    }

    /// <summary>Ends the load, visits each account once more, and checks the history.</summary>
    public async Task<LinearizabilityResult> CheckHistoryAsync(AccountsNode node)
    {
        await Customers.StopLoadAsync();
        await ServesAsync(node, [.. Customers.BusyAccounts, .. Customers.QuietAccounts]);
        var result = Linearizability.Check(new KeyValueModel(), Customers.History);
        Say($"{result.Verdict}: {Customers}; {Singletons.Count} singletons");
        return result;
    }

    /// <summary>The end of a test: the history is linearizable, and no two singletons took messages.</summary>
    public async Task RequireSafetyAsync()
    {
        var result = await CheckHistoryAsync(Nodes[0]);
        Assert.True(result.IsLinearizable, result.Explanation);
        Assert.Empty(Ticker.Overlapping(Singletons));
        RequireAllRunning();
    }

    public void Dispose()
    {
        Array.ForEach(Nodes, node => node.Dispose());
        Network.Dispose();
        _folder.Dispose();
    }

    private void RequireAllRunning() => Assert.All(Nodes, node => Assert.True(node.Process.IsRunning, $"{node} has ended"));

    private Task<MemberState?[]> StatesAsync()
    {
        RequireAllRunning();
        return Task.WhenAll(Nodes.Select(node => node.StateAsync()));
    }

    private async Task<bool> AreMembersAsync()
    {
        _states = await StatesAsync();
        var processes = _states.Select(state => state?.Self).ToHashSet();
        var mustRosterDecide = Nodes.All(node => node.HasFastFailover);
        return _states.All(state => state?.RosterDecides == mustRosterDecide && processes.SetEquals(state.Members));
    }

    private async Task<bool> AreSpreadAsync()
    {
        RequireAllRunning();
        var balances = await Task.WhenAll(Customers.QuietAccounts.Select(account => Customers.ReadAsync(Oldest, account)));
        foreach (var (account, balance) in Customers.QuietAccounts.Zip(balances))
            _homes[account] = balance?.Home ?? 0;
        var shares = Array.ConvertAll(Nodes, node => AccountsOn(node).Length);
        return shares.Sum() == Account.Shards && shares.Max() - shares.Min() <= 1;
    }

    private void PrintLogs()
    {
        Say($"{Customers}; homes: {string.Join(' ', _homes.Values)}\n{string.Join('\n', Customers.Failures.TakeLast(10))}");
        foreach (var (node, state) in Nodes.Zip(_states))
            _output.WriteLine($"---- {node}: {state}\n{string.Join('\n', node.Process.Log.Split('\n').TakeLast(PrintedLogLines))}");
    }
}
