using Actors.TestKit;

namespace Actors.Cluster.Tests.Failover;

/// <summary>Nodes that end under load, and start again at once at the same address.</summary>
[Collection(nameof(Undisturbed))]
[Trait("Part", "failover")]
public sealed class RestartTests(ITestOutputHelper output)
{
    [LongFact]
    public Task After_a_kill_of_all_nodes_all_serve_again() => AccountsCluster.WithAsync(output, new(), async cluster =>
    {
        await cluster.ServesAsync(cluster.Oldest, Customers.QuietAccounts);

        Array.ForEach(cluster.Nodes, node => node.Kill());
        await cluster.RestartOnFailureAsync(cluster.Nodes);

        await Task.WhenAll(cluster.Nodes.Select(node => cluster.ServesAsync(node, Customers.QuietAccounts)));
        await cluster.RequireSafetyAsync();
    });

    // After each restart, the health checks must agree that the roster decides exactly when all nodes have the call.
    [LongFact]
    public Task One_rolling_restart_turns_fast_failover_on_and_another_turns_it_off() =>
        AccountsCluster.WithAsync(output, new() { HasFastFailover = false }, async cluster =>
    {
        await cluster.RollOutAsync(hasFastFailover: true);
        await cluster.RequireNoEvictionAsync();

        await cluster.RollOutAsync(hasFastFailover: false);
        await cluster.RequireSafetyAsync();
    });

    [LongFact]
    public Task No_repeating_request_fails_or_counts_twice_through_ten_kills_and_a_rolling_restart() =>
        AccountsCluster.WithAsync(output, new() { Repeats = true, AskTimeout = TimeSpan.FromSeconds(25) }, async cluster =>
    {
        var victim = cluster.Oldest;
        for (var kill = 0; kill < 10; kill++)
        {
            if (kill % 2 == 0)
                victim = cluster.Oldest;        // it is the youngest at the next kill
            await cluster.CanStopAsync(victim);
            cluster.Say($"kill {victim}");
            victim.Kill();
            var failover = cluster.ServesAsync(cluster.Nodes.First(node => node != victim), cluster.AccountsOn(victim));
            await Task.WhenAll(failover, cluster.RestartOnFailureAsync(victim));
            Assert.Empty(cluster.Customers.Failures);
        }

        await cluster.RollOutAsync(hasFastFailover: true);

        // All outcomes are known, so the history is linearizable only if each deposit counts exactly once.
        await cluster.RequireSafetyAsync();
        Assert.Empty(cluster.Customers.Failures);
        Assert.DoesNotContain(cluster.Customers.History.Entries, entry => entry.Outcome is not OperationOutcome.Done);
    });
}
