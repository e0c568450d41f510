using Actors.Storage;
using CsCheck;

namespace Actors.Tests.StorageTests;

public sealed class NodeStartTests
{
    [Fact]
    public void Each_start_has_a_higher_number_even_if_the_wall_clock_went_back() =>
        Gen.Int[-1_000_000, 1_000_000].Array[1, 20].Sample(offsets =>
        {
            using var store = new InMemoryStore();
            var last = 0L;
            foreach (var seconds in offsets)
            {
                var clock = new HandClock { Offset = TimeSpan.FromSeconds(seconds) };
                var start = NodeStart.Next(store, clock);
                Assert.True(start > last);
                Assert.True(start == clock.UtcNow.UtcTicks || clock.UtcNow.UtcTicks <= last + TimeSpan.FromSeconds(10).Ticks);
                last = start;
            }
        });
}
