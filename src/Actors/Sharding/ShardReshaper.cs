using Actors.Balancing;
using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Wire;
using Akka.Event;

namespace Actors.Sharding;

/// <summary>Gives a new region a shard, and splits and merges the shards of a keyspace as <see cref="ShardSizes"/> decides.</summary>
internal sealed class ShardReshaper(Func<KeyspaceSettings> present, Keyspace keyspace, ILoggingAdapter log)
{
    private readonly ShardSizes _sizes = new(present());

    private TimeSpan Now => keyspace.Time.GetElapsedTime(0);

    /// <summary>Makes the next change, unless another one is under way: each change copies data.</summary>
    /// <param name="looks">The size and load of each shard.</param>
    /// <param name="stop">Ends the waiting for the change.</param>
    public async Task ContinueAsync(IReadOnlyList<GroupSurvey> looks, CancellationToken stop)
    {
        if (keyspace.Map is not { } map || map.Moves.Any(move => move.IsUnderWay))
            return;
        var settings = present();
        (_sizes.Settings, _sizes.Founded) = (settings, map.Founding.Count);
        var measured = looks.ToDictionary(look => look.Group.Id);
        if (settings.Homes.FirstOrDefault(home => map.Groups.All(shard => shard.Home != home)) is { } home)
            await LogAsync($"region {home} gets a shard", keyspace.ExtendAsync(home, settings)).ConfigureAwait(false);
        else if (map.Shards.All(shard => measured.ContainsKey(shard.Group)) && _sizes.Next([.. map.Shards.Select(SizeOf)], Now) is { } step)
            await TakeAsync(step, stop).ConfigureAwait(false);

        ShardSize SizeOf(Shard shard, int number) =>
            new(shard.Group, shard.Home, measured[shard.Group].Bytes, measured[shard.Group].Group.EntriesPerSecond)
            {
                Width = map.Order.IsSorted ? 0 : map.RangeOf(number).Width(map.Order.HomeOf(shard.Home)),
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
