using System.Diagnostics;
using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Sharding;
using Actors.Wire;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>Gives a new region a shard, and splits and merges the shards of a keyspace as <see cref="ShardSizes"/> decides. It makes one change at a time, because each change copies data.</summary>
internal sealed class ShardReshaper(KeyspaceSettings settings, Keyspace keyspace, ILoggingAdapter log)
{
    private readonly ShardSizes _sizes = new(settings);
    private Task _change = Task.CompletedTask;

    private static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    /// <summary>Begins the next change, unless another change is under way.</summary>
    /// <param name="measured">The size and load of each shard.</param>
    public void Continue(IReadOnlyDictionary<GroupId, (long Bytes, double EntriesPerSecond)> measured)
    {
        if (!_change.IsCompleted || keyspace.Map is not { } map || map.Moves.Any(move => move.IsUnderWay))
            return;
        if (settings.Homes.FirstOrDefault(home => map.Groups.All(shard => shard.Home != home)) is { } home)
            _change = LogAsync($"region {home} gets a shard", keyspace.ExtendAsync(home, settings));
        else if (map.Shards.All(shard => measured.ContainsKey(shard.Group)) && _sizes.Next([.. map.Shards.Select(SizeOf)], Now) is { } step)
            _change = TakeAsync(step);

        ShardSize SizeOf(Shard shard) => new(shard.Group, shard.Home, measured[shard.Group].Bytes, measured[shard.Group].EntriesPerSecond);
    }

    private async Task TakeAsync((GroupId Group, Reshaping How) step)
    {
        var (what, change) = step.How switch
        {
            Reshaping.SplitData => ("split by size", keyspace.SplitAsync(step.Group)),
            Reshaping.SplitWrites => ("split by load", keyspace.SplitWritesAsync(step.Group)),
            _ => ("merged", keyspace.MergeAsync(step.Group)),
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
