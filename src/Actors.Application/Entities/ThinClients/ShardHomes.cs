namespace Actors.ThinClients;

/// <summary>Where a client has last seen the shards of one type of entity. A wrong entry costs only a hop between two nodes.</summary>
internal sealed class ShardHomes
{
    private readonly Dictionary<int, GatewayLink> _homes = [];
    private int _shardCount = 1;

    public GatewayLink? Of(string entity) => _homes.GetValueOrDefault(EntityIds.ShardOf(entity, _shardCount));

    public void Clear() => _homes.Clear();

    /// <param name="shardCount">0 when the shard is not at that gateway.</param>
    public void Note(string entity, GatewayLink link, int shardCount)
    {
        if (shardCount > 0)
        {
            _shardCount = shardCount;
            _homes[EntityIds.ShardOf(entity, _shardCount)] = link;
        }
        else if (Of(entity) == link)
        {
            _homes.Remove(EntityIds.ShardOf(entity, _shardCount));
        }
    }
}
