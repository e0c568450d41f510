using Actors.Node.Up;
using CsCheck;

namespace Actors.Tests.NodeTests;

/// <summary>The check of the built-in writer.</summary>
public sealed class CountedWritesTests
{
    [Fact]
    public void A_group_that_keeps_each_write_once_is_never_blamed() => Gen.Select(Gen.Int[0, 3].Array, Gen.Int[0, 1000]).Sample((fates, start) =>
    {
        var (writes, value) = (new CountedWrites(), start);
        foreach (var fate in fates)
        {
            if (fate != 1)
                value++;                // 1: no answer, and never applied
            if (fate is 1 or 2)
                writes.LeaveOpen();     // 2: no answer, but applied
            else
                writes.Acknowledge(value);
        }

        Assert.Equal((0L, 0L, fates.Count(fate => fate is 0 or 3)), (writes.Lost, writes.Repeated, (int)writes.Acknowledged));
    });

    [Fact]
    public void Lost_and_repeated_writes_are_counted()
    {
        var writes = new CountedWrites();
        writes.Acknowledge(10);
        writes.Acknowledge(11);
        writes.Acknowledge(9);      // it should be 12
        Assert.Equal((3L, 0L), (writes.Lost, writes.Repeated));
        writes.Acknowledge(12);     // it should be 10
        writes.Acknowledge(13);
        Assert.Equal((3L, 2L), (writes.Lost, writes.Repeated));
    }
}
