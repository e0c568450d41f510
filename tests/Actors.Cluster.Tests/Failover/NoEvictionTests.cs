using System.Diagnostics;
using System.Globalization;

namespace Actors.Cluster.Tests.Failover;

/// <summary>Troubles that must not cost a living member its place.</summary>
[Collection(nameof(Undisturbed))]
public sealed class NoEvictionTests(ITestOutputHelper output)
{
    [LongFact]
    [Trait("Part", "failover")]
    public Task Short_pauses_a_blocked_thread_pool_and_a_lost_quorum_evict_nobody() =>
        AccountsCluster.WithAsync(output, new(), async cluster =>
    {
        await CalmDownAsync(cluster);
        await PauseAsync(await PrimaryAsync());
        var primary = await PrimaryAsync();
        await PauseAsync(cluster.Nodes.First(node => node != primary));

        await CalmDownAsync(cluster);
        primary = await PrimaryAsync();
        cluster.Say($"block the thread pool of {primary}");
        await primary.PostAsync("/block-pool/8");
        await AllContinueAsync();

        await CalmDownAsync(cluster);
        cluster.Say("cut all nodes from each other");
        Array.ForEach(cluster.Nodes, node => cluster.Network.Cut(node.Number));
        await Task.Delay(TimeSpan.FromSeconds(12));
        Array.ForEach(cluster.Nodes, node => cluster.Network.Heal(node.Number));
        await AllContinueAsync();

        await cluster.RequireSafetyAsync();
        Assert.Single(cluster.Singletons);

        Task<AccountsNode> PrimaryAsync() => RealCluster.UntilAsync("the journal has a primary", async () =>
        {
            var journal = (await cluster.Nodes[0].Api.StatusAsync())?.Groups.Single(group => group.Name == "persistence");
            return Array.Find(cluster.Nodes, node => $"{node}" == journal?.Primary);
        });

        async Task PauseAsync(AccountsNode node)
        {
            cluster.Say($"pause {node}");
            node.Process.Send(Signal.Stop);
            Thread.Sleep(TimeSpan.FromSeconds(2));      // a continuation could come late
            node.Process.Send(Signal.Continue);
            await AllContinueAsync();
        }

        async Task AllContinueAsync()
        {
            await Task.WhenAll(cluster.Nodes.Select(node => cluster.ServesAsync(node, Customers.QuietAccounts)));
            await cluster.WholeAsync();
            await cluster.RequireNoEvictionAsync();
        }
    });

    [LongFact]
    [Trait("Part", "busy")]
    public async Task Five_nodes_start_and_run_beside_busy_programs()
    {
        Needs.RootAndNetworkNamespaces();
        var minutes = Variable("BUSY_MINUTES", 30);
        var programs = Variable("BUSY_PROGRAMS", 40);
        var setup = new AccountsSetup
        {
            Nodes = 5,
            AskTimeout = TimeSpan.FromSeconds(20),
            Interval = TimeSpan.FromSeconds(2),
            Limit = TimeSpan.FromMinutes(15),
        };
        using var progress = new ProgressFile(Path.Combine(AppContext.BaseDirectory, "busy.log"), output);
        progress.WriteLine($"{minutes} minutes beside {programs} busy programs");
        using var loops = new BusyLoops(programs);

        await AccountsCluster.WithAsync(progress, setup, async cluster =>
        {
            var clock = Stopwatch.StartNew();
            for (var minute = 1; minute <= minutes; minute++)
            {
                await cluster.ServesAsync(cluster.Nodes[minute % setup.Nodes], Customers.QuietAccounts);     // two on each node
                for (; clock.Elapsed.TotalMinutes < minute; await Task.Delay(TimeSpan.FromSeconds(10)))
                    await cluster.RequireNoEvictionAsync();

                cluster.Say($"minute {minute}: {cluster.Customers}");
                foreach (var (node, state) in cluster.Nodes.Zip(await cluster.RequireNoEvictionAsync()))
                    cluster.Say($"  {node}: {state?.ToString() ?? "no answer"}");
            }

            await cluster.WholeAsync();
            await cluster.RequireNoEvictionAsync();
            await cluster.RequireSafetyAsync();
        });
    }

    /// <summary>A pause raises the timeout for 20 s, which makes the next fault easy. On a busy machine, it stays.</summary>
    private static async Task CalmDownAsync(AccountsCluster cluster)
    {
        const double DefaultTimeout = 3;
        var states = await cluster.RequireNoEvictionAsync();
        for (var seconds = 0; seconds < 25 && states.Any(state => state?.Timeout != DefaultTimeout); seconds++)
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
            states = await cluster.RequireNoEvictionAsync();
        }

        cluster.Say($"the time-outs are {string.Join(", ", states.Select(state => state?.Timeout))} s");
    }

    private static int Variable(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;

    /// <summary>Copies the output of a test into a file, because xunit shows it only at the end.</summary>
    private sealed class ProgressFile(string path, ITestOutputHelper output) : ITestOutputHelper, IDisposable
    {
        private readonly StreamWriter _file = new(path) { AutoFlush = true };

        public void WriteLine(string message)
        {
            _file.WriteLine(message);
            output.WriteLine(message);
        }

        public void WriteLine(string format, params object[] args) => WriteLine(string.Format(CultureInfo.InvariantCulture, format, args));

        public void Dispose() => _file.Dispose();
    }
}
