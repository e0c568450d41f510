using System.Diagnostics;
using System.Text.Json;

namespace Actors.Cluster.Tests.Failover;

/// <summary>What an operator sees of members and evictions, on real processes.</summary>
[Collection(nameof(Undisturbed))]
[Trait("Part", "failover")]
public sealed class EvictionReportTests(ITestOutputHelper output)
{
    [LongFact]
    public Task A_restarted_node_shows_its_own_eviction_and_the_entities_of_a_client_node() =>
        AccountsCluster.WithAsync(output, new() { ClientNodes = 1 }, async cluster =>
    {
        var (victim, survivor) = (cluster.Nodes[0], cluster.Nodes[1]);
        await cluster.CanStopAsync(victim);
        var clock = Stopwatch.StartNew();
        victim.Kill();
        await cluster.ServesAsync(survivor, cluster.AccountsOn(victim));
        cluster.Say($"the accounts were away for {clock.Elapsed.TotalSeconds:f1} s");
        await cluster.RestartOnFailureAsync(victim);

        JsonElement application = default;
        await cluster.UntilAsync("each member has a lease and entities", async () =>
        {
            application = JsonElement.Parse(await ReadAsync(victim, "/v1/application"));
            return application.GetProperty("members").EnumerateArray().Count(HasLeaseAndEntities) == cluster.Nodes.Length;
        });

        cluster.Say(application.GetRawText());
        var names = application.GetProperty("members").EnumerateArray().Select(member => Text(member, "name"));
        Assert.Equal(["n1", "n2", "n3", $"{Network.Address(4)}:4051"], names);
        var eviction = Assert.Single(application.GetProperty("evictions").EnumerateArray());
        Assert.Equal(("n1", "ended"), (Text(eviction, "member"), Text(eviction, "reason")));
        Assert.True(eviction.GetProperty("over").GetBoolean());
        Assert.InRange(eviction.GetProperty("seconds").GetDouble(), 0.6, clock.Elapsed.TotalSeconds);     // at least one lease

        var metrics = await ReadAsync(survivor, "/metrics");
        Assert.Matches("""actors_failover_evictions_total\{[^}]*reason="ended"\} 1\n""", metrics);
        Assert.Matches("""actors_failover_eviction_duration_seconds\{[^}]*member="n1",node="n2",reason="ended"\} \d""", metrics);
        await cluster.UntilAsync("a node counts the entities of the client node", async () =>
        {
            var scrapes = await Task.WhenAll(cluster.Nodes[..3].Select(node => ReadAsync(node, "/metrics")));
            return scrapes.SelectMany(scrape => scrape.Split('\n')).Any(line =>
                line.StartsWith("actors_sharding_entities", StringComparison.Ordinal)
                && line.Contains(Network.Address(4), StringComparison.Ordinal));
        });
    });

    private static bool HasLeaseAndEntities(JsonElement member) =>
        Text(member, "lease") == "held"
        && member.TryGetProperty("regions", out var regions)
        && regions.EnumerateArray().Any(region => region.GetProperty("entities").GetInt32() > 0);

    private static string? Text(JsonElement element, string name) => element.GetProperty(name).GetString();

    private static async Task<string> ReadAsync(AccountsNode node, string path) => (await node.Api.SendAsync(HttpMethod.Get, path)).Body;
}
