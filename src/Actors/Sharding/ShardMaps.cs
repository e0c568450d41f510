using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;
using Akka.Event;

namespace Actors.Sharding;

/// <summary>Reads the map of a keyspace, or founds it, and opens the keyspace on this node. Then it follows the changes of the map.</summary>
/// <remarks>The maps are in a replicated group. So all nodes see the same map, even if their settings differ.</remarks>
/// <param name="keyspace">The client to open.</param>
/// <param name="settings">Null for a client that knows only the name.</param>
/// <param name="start">Starts a group on this node.</param>
/// <param name="log">Gets the reason why this node cannot serve the keyspace.</param>
internal sealed class ShardMaps(Keyspace keyspace, KeyspaceSettings? settings, Action<GroupSettings> start, ILoggingAdapter log)
{
    /// <summary>The group that holds the maps.</summary>
    public static readonly GroupId Group = new($"{ReservedGroups.Prefix}keyspaces");

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly HashSet<(GroupId Group, string Home)> _started = [];        // a released group may begin on other nodes
    private bool _isRefused;

    /// <summary>This node.</summary>
    public NodeId Self { get; init; }

    /// <summary>Null where the nodes are those of the settings.</summary>
    public IShardNodes? Cluster { get; init; }

    /// <summary>Makes the map with which the keyspace begins.</summary>
    public Func<KeyspaceSettings, ShardMap> FirstMapOf { get; init; } = first => ShardMap.Found(first);

    private ShardMapTable Table => keyspace.Table!;

    /// <summary>Reads the map again when a request meets an outdated one. A node also follows it, to start new groups.</summary>
    public void Start(Jobs jobs)
    {
        var present = jobs.OnDemand($"read the map of {keyspace.Name}", _ => ReadAsync(ReadMode.Linearizable));
        var earlier = jobs.OnDemand($"read any map of {keyspace.Name}", _ => ReadAsync(ReadMode.Stale));
        keyspace.Refresh = present + earlier;       // without a quorum, only the second gets an answer, and no watch does
        if (settings is not null)
            jobs.Repeat($"follow the map of {keyspace.Name}", Pause, stop => FollowAsync(settings, stop));
    }

    private async Task ReadAsync(ReadMode mode) => Open(await Table.ReadAsync(mode).ConfigureAwait(false));

    // An earlier map is enough to begin with: a group refuses what it no longer holds.
    private async Task FollowAsync(KeyspaceSettings own, CancellationToken stop)
    {
        if (keyspace.Map is null)
            await Table.FoundAsync(() => FirstMapOf(FirstSettings(own))).ConfigureAwait(false);
        await Table.FollowAsync(Open, stop).ConfigureAwait(false);
    }

    private KeyspaceSettings FirstSettings(KeyspaceSettings own) => Cluster?.MayBegin(own) is false
        ? throw new OperationFailedException(Outcome.Unavailable, $"too few nodes know keyspace '{own.Name}' yet")
        : Cluster?.Present(own) ?? own;

    private void Open(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            Open(ShardMap.Decode(keyspace.Name, bytes));
        }
        catch (MalformedException e)
        {
            Refuse(e.Message);
        }
    }

    private void Open(ShardMap map)
    {
        lock (_lock)
        {
            if (settings is not null)
            {
                if (map.Generation != settings.Generation)
                    return;
                if (Conflict(map, settings) is { } why)
                {
                    Refuse(why);
                    return;
                }

                foreach (var group in map.Groups.Where(group => _started.Add((group.Group, group.Home))))
                    start(Here(settings.GroupOf(map, group), settings.NodesOf(group.Home)));
                if (keyspace.Map is null)
                    log.Info("keyspace '{0}' has {1} shards", keyspace.Name, map.Shards.Count);
            }

            keyspace.Open(map);
        }
    }

    private GroupSettings Here(GroupSettings shard, IReadOnlyList<NodeId> nodes) =>
        shard with { MayBeHere = nodes.Contains(Self), IsNew = keyspace.Map is not null };

    private static string? Conflict(ShardMap map, KeyspaceSettings settings)
    {
        if (Differing(map, settings) is var (setting, founding, own))
        {
            return $"the keyspace was founded with {setting} = {founding}, and this node is configured with {setting} = {own}: "
                + "use the founding value";
        }

        if (settings.IsOpen)
            return null;
        return map.Shards.FirstOrDefault(shard => shard.Home.Length > 0 && !settings.Homes.Contains(shard.Home)) is { Home: var home }
            ? $"the keyspace has keys of region {home}, and this node knows no node there that may hold shards: "
                + $"add nodes to actors.regions.{home}"
            : null;
    }

    /// <summary>A setting that cannot be changed, with its value in the map and on this node; null when all agree.</summary>
    private static (string Setting, object Founding, object Own)? Differing(ShardMap map, KeyspaceSettings own)
        => map.Order.Parts != own.ShardKeyParts ? ("shard-key", map.Order.Parts, own.ShardKeyParts)
        : map.Order.IsSorted != own.IsSorted ? ("by", map.Order.IsSorted ? "range" : "hash", own.IsSorted ? "range" : "hash")
        : map.Order.HasHomes != own.HasHomes ? ("home", HomeWord(map.Order.HasHomes), HomeWord(own.HasHomes))
        : own.Shards > 0 && map.Founding.Count != own.Shards ? ("shards", map.Founding.Count, own.Shards)
        : null;

    private static string HomeWord(bool hasHomes) => hasHomes ? "key" : "a region, or none";

    private void Refuse(string why)
    {
        if (!Interlocked.Exchange(ref _isRefused, true))
            log.Error("keyspace '{0}': {1}", keyspace.Name, why);
        keyspace.Refuse($"keyspace '{keyspace.Name}': {why}");
    }
}
