using Actors.Balancing;
using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Wire;
using Akka.Event;

namespace Actors.Sharding;

/// <summary>Splits and merges the shards of a keyspace as <see cref="ShardSizes"/> decides.</summary>
internal sealed class ShardReshaper(Func<KeyspaceSettings> present, Keyspace keyspace, ILoggingAdapter log)
{
    private readonly ShardSizes _sizes = new(present());

    private TimeSpan Now => keyspace.Time.GetElapsedTime(0);

    /// <summary>Makes the next change, unless another one copies data. A hand-over that is stuck holds up only its own shards.</summary>
    /// <param name="looks">The size and load of each shard.</param>
    /// <param name="stop">Ends the waiting for the change.</param>
    public async Task ContinueAsync(IReadOnlyList<GroupSurvey> looks, CancellationToken stop)
    {
        var measured = looks.ToDictionary(look => look.Group.Id);
        if (keyspace.Map is not { } map || map.Moves.Any(move => move.State is MoveState.Open && IsLed(move.Source) && IsLed(move.Target)))
            return;
        var settings = present();
        (_sizes.Settings, _sizes.Founded) = (settings, map.Founding.Count / map.Founding.Homes.Count);
        var blockedHomes = map.Shards.Select(shard => shard.Home).Distinct().Where(IsBlocked).ToHashSet();
        if (map.Shards.All(shard => measured.ContainsKey(shard.Group)) && _sizes.Next([.. map.Shards.Select(SizeOf)], Now) is { } step)
            await TakeAsync(step, stop).ConfigureAwait(false);

        bool IsLed(GroupId group) => measured.GetValueOrDefault(group) is { Group.Primary.IsNone: false };

        // On a development node, one shard has the keys of all regions, and no place divides them.
        bool IsBlocked(string home) =>
            map.IsClosed(home) || KeyspaceRegions.Shortage(settings, home) is not null || (map.Order.HasHomes && home.Length == 0);

        ShardSize SizeOf(Shard shard, int number) =>
            new(shard.Group, shard.Home, measured[shard.Group].Bytes, measured[shard.Group].Group.EntriesPerSecond)
            {
                Width = map.Order.IsSorted ? 0 : map.RangeOf(number).Width(map.Order.HomeOf(shard.Home)),
                IsBlocked = blockedHomes.Contains(shard.Home) || map.IsMoving(shard.Group) || !IsLed(shard.Group),
            };
    }

    private async Task TakeAsync((GroupId Group, Reshaping How) step, CancellationToken stop)
    {
        var (what, change) = step.How switch
        {
            Reshaping.SplitData => ("split by size", keyspace.SplitAsync(step.Group, stop)),
            Reshaping.SplitWrites => ("split by load", keyspace.SplitWritesAsync(step.Group)),
            Reshaping.SplitForNode => ("split for a further node", keyspace.SplitAsync(step.Group, stop)),
            _ => ("merged", keyspace.MergeAsync(step.Group, stop)),
        };
        await LogAsync($"{step.Group} is {what}", change).ConfigureAwait(false);
        _sizes.PutOff(step, Now);
    }

    private async Task LogAsync(string what, Task change)
    {
        try
        {
            await change.ConfigureAwait(false);
            log.Info("balance: {0}", what);
        }
        catch (Exception e) when (e is OperationFailedException or MalformedException)
        {
            log.Warning("balance: {0} later: {1}", what, e.Message);
        }
    }
}
