using Actors.Replication.KeyValue;
using Actors.Sharding;

namespace Actors.Tests.ShardingTests;

public sealed class HandoverLevelTests
{
    [Fact]
    public async Task A_range_stays_when_the_level_of_its_source_rises_at_any_moment_before_the_seal()
    {
        // The moments count from the first step. Before it, the mover sees the new level and waits.
        for (var moment = 0; ; moment++)
        {
            var orders = new MovingKeyspace();
            await orders.Keys.TryPutAsync("a/b/c", "x");
            await orders.BeginAsync(isSplit: false, 1);
            var source = orders.Groups[new("orders.s2")];
            var left = moment;
            var wasSealed = false;

            var time = TimeProvider.System;
            await new RangeMover(orders.Table, id => new LateGroup(orders.Groups[id], Raise, time), time, orders.Log.Add).RunAsync();

            Assert.Equal(2, (await orders.Table.ReadAsync()).Shards.Count);
            Assert.Contains("lower level", orders.Log[0], StringComparison.Ordinal);
            if (wasSealed)
                return;

            int Raise()
            {
                if (!source.Commands.Any(command => command[0] == (byte)RangeStepKind.Give))
                    return 0;
                if (left == 0)
                {
                    wasSealed = source.Commands[^1][0] == (byte)RangeStepKind.Seal;
                    source.RaiseLevel(machineLevel: 1);
                }

                left--;
                return 0;
            }
        }
    }
}
