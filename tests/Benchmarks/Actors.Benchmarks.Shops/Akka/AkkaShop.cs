using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using AppNamespace;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Benchmarks.Shops;

/// <summary>The template's carts under Cluster.Sharding.</summary>
internal sealed class AkkaShop<TCart>(ActorSystem system, Entities<TCart> carts, HealthCheckService health) : IShop<CartItems>
    where TCart : class
{
    private const double BaseLeaseSeconds = 0.6;
    private const double BaseTimeoutSeconds = 3;

    private static readonly string Version = $"Akka.NET {Shop.VersionOf(typeof(ActorSystem))}";

    /// <summary>Short, because a shard that moves may drop a question.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The same as that of <c>AddEntity</c>.</summary>
    public static IMessageExtractor Extractor { get; } = HashCodeMessageExtractor.Create(ShopStatus.Shards, _ => null);

    public Task<CartItems> AddAsync(string cart, string item, CancellationToken stop) => carts[cart].AskRepeating(new AddItem(item), stop);

    public Task<CartItems> GetAsync(string cart, CancellationToken stop) => carts[cart].AskRepeating(new GetItems(), stop);

    public async Task<ShopStatus> StatusAsync()
    {
        var checks = (await health.CheckHealthAsync()).Entries;
        var troubles = checks.Where(check => check.Value.Status is not HealthStatus.Healthy).Select(check => check.Key);
        var members = Cluster.Get(system).State.Members.Where(member => member.Status is MemberStatus.Up).Order(Member.AgeOrdering);
        return new ShopStatus(Version, [.. members.Select(member => member.Address.Host!)], [.. troubles])
        {
            IsCalm = !checks.TryGetValue("failover", out var failover) || HasBaseTimes(failover.Data),
        };
    }

    public async Task<string[]> LocalCartsAsync(string prefix)
    {
        var cartOfShard = new Dictionary<string, string>();
        for (var i = 0; cartOfShard.Count < ShopStatus.Shards; i++)
            cartOfShard.TryAdd(Extractor.ShardId($"{prefix}-{i}", null), $"{prefix}-{i}");
        await Task.WhenAll(cartOfShard.Values.Select(cart => carts[cart].Ask(new GetItems(), ProbeTimeout)));
        var region = await carts.Region.Ask<ShardRegionStats>(GetShardRegionStats.Instance, ProbeTimeout);
        return [.. region.Stats.Keys.Select(shard => cartOfShard[shard])];
    }

    private static bool HasBaseTimes(IReadOnlyDictionary<string, object> data) =>
        (double)data["lease"] <= BaseLeaseSeconds && (double)data["timeout"] <= BaseTimeoutSeconds;
}
