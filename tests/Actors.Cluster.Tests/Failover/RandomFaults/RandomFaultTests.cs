using System.Globalization;

namespace Actors.Cluster.Tests.Failover.RandomFaults;

/// <summary>Faults in a row on the template. A slow recovery is only reported. A missing one or a wrong answer fails the test.</summary>
[Collection(nameof(Undisturbed))]
public sealed class RandomFaultTests(ITestOutputHelper output)
{
    [LongFact]
    [Trait("Part", "faults")]
    public async Task The_template_recovers_from_each_random_fault_and_stays_linearizable()
    {
        var seed = Variable("FAULTS_SEED") ?? Random.Shared.Next();
        var random = new Random(seed);
        await using var cluster = new ShopCluster();
        var faults = Enumerable.Range(0, Variable("FAULTS") ?? 100).Select(_ => Fault.Next(random, cluster.Nodes.Length));

        await RunAsync(cluster, seed, [.. faults]);
    }

    // The first node has the coordinator. It begins a rebalance every 10 s, until the third node has its share again.
    [LongFact]
    [Trait("Part", "failover")]
    public async Task A_rebalance_continues_when_a_cut_link_of_its_coordinator_has_healed()
    {
        await using var cluster = new ShopCluster("akka.cluster.sharding.handoff-timeout = 1 h");
        Fault[] faults =
        [
            new(FaultKind.Kill, [3], TimeSpan.FromSeconds(5)),
            new(FaultKind.CutLink, [1, 2], TimeSpan.FromSeconds(6), AimsAtRebalance: true),
        ];

        await RunAsync(cluster, Random.Shared.Next(), faults);
    }

    private static int? Variable(string name) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    private async Task RunAsync(ShopCluster cluster, int seed, Fault[] faults)
    {
        var report = new FaultReport("faults", cluster, output);
        var pauses = new Random(seed);
        List<int> unrecovered = [];
        try
        {
            report.Say($"{faults.Length} faults, seed {seed}");
            await cluster.StartAsync(seed);
            for (var number = 1; number <= faults.Length; number++)
            {
                var fault = faults[number - 1];
                await Task.Delay(pauses.Next(2_000));
                var meetsRebalance = fault.AimsAtRebalance && await cluster.AimAtRebalanceAsync();
                await fault.StrikeAsync(cluster.Network, cluster.Nodes);
                var recovery = await cluster.RecoverAsync();
                report.Add(number, fault with { AimsAtRebalance = meetsRebalance }, recovery);
                if (recovery is not null)
                    continue;
                unrecovered.Add(number);
                await new Fault(FaultKind.Kill, [1, 2, 3], TimeSpan.Zero).StrikeAsync(cluster.Network, cluster.Nodes);
                Assert.NotNull(await cluster.RecoverAsync());
            }

            var result = await cluster.CheckHistoryAsync();
            report.Say($"{report.Slow} of {faults.Length} recoveries were slow; {result.Operations} requests: {result.Verdict}");
            Assert.True(result.IsLinearizable, result.Explanation);
            Assert.Empty(unrecovered);
        }
        finally
        {
            report.KeepWholeLogs();
        }
    }
}
