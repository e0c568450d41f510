using System.Diagnostics;
using Orleans.Runtime.Placement;

namespace Actors.Benchmarks.Shops;

/// <summary>The carts as grains.</summary>
internal sealed class OrleansShop(IGrainFactory grains, IClusterMembershipService membership, ILocalSiloDetails self) : IShop<CartItems>
{
    private static readonly string Version = $"Orleans {Shop.VersionOf(typeof(Grain))}";

    /// <summary>Orleans probes a new silo each 5 s, and up to twice as often after four answers.</summary>
    private static readonly TimeSpan TimeToAdaptProbes = TimeSpan.FromSeconds(25);

    private readonly Stopwatch _age = Stopwatch.StartNew();

    public Task<CartItems> AddAsync(string cart, string item, CancellationToken stop) =>
        grains.GetGrain<ICart>(cart).Add(item).WaitAsync(stop);

    public Task<CartItems> GetAsync(string cart, CancellationToken stop) => grains.GetGrain<ICart>(cart).Get().WaitAsync(stop);

    public Task<ShopStatus> StatusAsync()
    {
        var members = from member in membership.CurrentSnapshot.Members.Values
                      where member.Status is SiloStatus.Active
                      orderby member.SiloAddress.Generation, member.SiloAddress
                      select member.SiloAddress.Endpoint.Address.ToString();
        return Task.FromResult(new ShopStatus(Version, [.. members], []) { IsCalm = _age.Elapsed > TimeToAdaptProbes });
    }

    /// <summary>Orleans has no shards. So this silo starts as many carts as a node of Akka has shards.</summary>
    public async Task<string[]> LocalCartsAsync(string prefix)
    {
        RequestContext.Set(IPlacementDirector.PlacementHintKey, self.SiloAddress);
        var carts = Enumerable.Range(0, (ShopStatus.Shards / 3) + 1).Select(i => $"{prefix}-{self.Name}-{i}").ToList();
        var silos = await Task.WhenAll(carts.Select(cart => grains.GetGrain<ICart>(cart).Silo()));
        return [.. carts.Where((_, i) => silos[i].Equals(self.SiloAddress))];
    }
}
