using System.Collections.Concurrent;
using System.Diagnostics;
using Actors.TestKit;

namespace Actors.Cluster.Tests.Failover;

/// <summary>Faults after which the entities of a member must move. A zombie is an evicted member that does not know it yet.</summary>
[Collection(nameof(Undisturbed))]
[Trait("Part", "failover")]
public sealed class EvictionTests(ITestOutputHelper output)
{
    [LongFact]
    public Task A_frozen_member_is_evicted_and_its_entities_stay_linearizable() => AccountsCluster.WithAsync(output, new(), async cluster =>
    {
        await FreezeAndThawAsync(cluster, cluster.Oldest);

        var states = await Task.WhenAll(cluster.Nodes.Select(node => node.StateAsync()));
        Assert.Contains(states, state => state?.Evictions > 0);
        await cluster.RequireSafetyAsync();
    });

    [LongFact]
    public Task Entities_stay_linearizable_through_a_cut_and_a_freeze() => AccountsCluster.WithAsync(output, new(), async cluster =>
    {
        var oldest = cluster.Oldest;
        await CutAsync(cluster, oldest, downsByHand: false);
        await HealAsync(cluster, oldest);

        await FreezeAndThawAsync(cluster, cluster.Oldest);

        await cluster.RequireSafetyAsync();
    });

    [LongFact]
    public Task Entities_stay_linearizable_through_a_client_node_that_is_downed_by_hand_and_a_kill() =>
        AccountsCluster.WithAsync(output, new() { ClientNodes = 1 }, async cluster =>
    {
        var clientNode = cluster.Nodes[^1];
        await CutAsync(cluster, clientNode, downsByHand: true);
        await HealAsync(cluster, clientNode);

        var oldest = cluster.Oldest;
        await StrikeAsync(cluster, oldest, "kill", oldest.Kill);
        await cluster.RestartOnFailureAsync(oldest);

        await cluster.RequireSafetyAsync();
    });

    [LongFact]
    public Task Entities_and_singletons_with_their_own_mailbox_stay_safe_through_a_cut()
    {
        const string OwnMailbox = "test.mailbox.mailbox-type = \"Akka.Dispatch.UnboundedDequeBasedMailbox\"";
        return AccountsCluster.WithAsync(output, new() { Settings = OwnMailbox }, async cluster =>
        {
            var oldest = cluster.Oldest;
            await CutAsync(cluster, oldest, downsByHand: false);
            await HealAsync(cluster, oldest);

            await cluster.RequireSafetyAsync();
        });
    }

    [LongFact]
    public Task Without_the_pause_a_zombie_answers_stale_reads_and_two_singletons_take_messages() =>
        AccountsCluster.WithAsync(output, new() { Settings = "test.leases-never-end = on" }, async cluster =>
    {
        await CutAsync(cluster, cluster.Oldest, downsByHand: false);

        var result = await cluster.CheckHistoryAsync(SurvivorOf(cluster, cluster.Oldest));
        Assert.Equal(LinearizabilityVerdict.NotLinearizable, result.Verdict);
        Assert.NotEmpty(Ticker.Overlapping(cluster.Singletons));
    });

    [LongFact]
    public Task Two_of_five_nodes_serve_when_they_have_the_quorum_of_the_journal()
    {
        const string Placement = "test.journal = [n1, n2, n3], actors.groups.default.members = [n3, n4, n5]";
        return AccountsCluster.WithAsync(output, new() { Nodes = 5, Settings = Placement }, async cluster =>
        {
            var two = cluster.Nodes[..2];
            var three = cluster.Nodes[2..];
            await cluster.CanStopAsync(three[0]);

            var partition = PartitionAsync();
            var pause = await LongestPauseAsync(cluster, three, partition);

            cluster.Say($"the group on the three paused for {pause.TotalSeconds:f1} s");
            await cluster.RequireSafetyAsync();

            async Task PartitionAsync()
            {
                cluster.Say("cut n1 and n2 from the rest");
                cluster.Network.CutOff(two.Select(node => node.Number));
                await Task.WhenAll(two.Select(node => cluster.ServesAsync(node, Customers.QuietAccounts)));
                await cluster.SingletonWorksAsync();
                await Task.WhenAll(three.Select(zombie => ReadOwnAccountsAsync(cluster, zombie)));

                Array.ForEach(two, node => cluster.Network.Heal(node.Number));
                await cluster.RestartOnFailureAsync(three);
            }
        });
    }

    private static AccountsNode SurvivorOf(AccountsCluster cluster, AccountsNode victim) => cluster.Nodes.First(node => node != victim);

    private static async Task CutAsync(AccountsCluster cluster, AccountsNode victim, bool downsByHand)
    {
        var downing = Task.CompletedTask;
        await StrikeAsync(cluster, victim, downsByHand ? "cut and down" : "cut", () =>
        {
            cluster.Network.Cut(victim.Number);
            if (downsByHand)
                downing = SurvivorOf(cluster, victim).PostAsync($"/down/{Network.Address(victim.Number)}");
        });
        await downing;
        await ReadOwnAccountsAsync(cluster, victim);
    }

    private static Task HealAsync(AccountsCluster cluster, AccountsNode zombie)
    {
        cluster.Network.Heal(zombie.Number);
        return cluster.RestartOnFailureAsync(zombie);
    }

    private static async Task FreezeAndThawAsync(AccountsCluster cluster, AccountsNode victim)
    {
        await StrikeAsync(cluster, victim, "freeze", () => victim.Process.Send(Signal.Stop));

        // The reads wait in the sockets of the zombie, so they race with its verdict.
        var reads = ReadOwnAccountsAsync(cluster, victim);
        await cluster.SingletonWorksAsync();
        victim.Process.Send(Signal.Continue);
        await reads;
        await cluster.RestartOnFailureAsync(victim);
    }

    /// <summary>Causes a fault, and waits until the victim's accounts have changed on other nodes.</summary>
    private static async Task StrikeAsync(AccountsCluster cluster, AccountsNode victim, string name, Action fault)
    {
        await cluster.CanStopAsync(victim);
        await cluster.ServesAsync(victim, cluster.AccountsOn(victim));

        cluster.Say($"{name} {victim}");
        fault();
        await cluster.ServesAsync(SurvivorOf(cluster, victim), cluster.AccountsOn(victim));
    }

    private static async Task ReadOwnAccountsAsync(AccountsCluster cluster, AccountsNode zombie)
    {
        var balances = await Task.WhenAll(cluster.AccountsOn(zombie).Select(account => cluster.Customers.ReadAsync(zombie, account)));
        cluster.Say($"the zombie {zombie} answered {balances.Count(balance => balance is not null)} of {balances.Length} reads");
    }

    /// <summary>The longest time in which the group <c>default</c> took no write at any of these nodes.</summary>
    private static async Task<TimeSpan> LongestPauseAsync(AccountsCluster cluster, AccountsNode[] nodes, Task during)
    {
        var clock = Stopwatch.StartNew();
        ConcurrentBag<TimeSpan> acknowledged = [TimeSpan.Zero];
        await Task.WhenAll([during, .. nodes.Select(KeepWritingAsync)]);
        await cluster.UntilAsync("the other group takes a write", () => WriteAsync(nodes[0]));
        var times = acknowledged.Order().ToList();
        return times.Zip(times.Skip(1), (earlier, later) => later - earlier).Max();

        async Task KeepWritingAsync(AccountsNode node)
        {
            for (; !during.IsCompleted; await Task.Delay(200))
                await WriteAsync(node);
        }

        async Task<bool> WriteAsync(AccountsNode node)
        {
            if (await node.Api.PutAsync("key", "") is not { Status: 204 })
                return false;
            acknowledged.Add(clock.Elapsed);
            return true;
        }
    }
}
