namespace Actors.Benchmarks.Shops;

/// <summary>A node's answer to <c>GET /status</c>.</summary>
/// <param name="Members">The addresses of the members that are up, the oldest first.</param>
/// <param name="Troubles">The health checks that are not healthy.</param>
internal sealed record ShopStatus(string Version, string[] Members, string[] Troubles)
{
    /// <summary>The number of shards in the template.</summary>
    public const int ApiPort = 8081;
    public const int Shards = 50;

    /// <summary>False while the detection of a failure takes longer than usual: after a start, or on a busy machine.</summary>
    public bool IsCalm { get; init; } = true;

    public long AllocatedBytes { get; init; } = GC.GetTotalAllocatedBytes();
}
