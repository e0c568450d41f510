using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Swarms;

namespace Actors.Tests.ReplicationTests;

/// <summary>Queries that together take longer than their client waits before it asks again.</summary>
public sealed class SlowQueryStoryTests
{
    private const int Readers = 30;
    private const int Rounds = 5;

    private static readonly TimeSpan QueryTime = TimeSpan.FromMilliseconds(6);

    [Theory]
    [InlineData(Protocol.PrimaryBackup, ReadMode.Linearizable, false)]
    [InlineData(Protocol.PrimaryBackup, ReadMode.Linearizable, true)]
    [InlineData(Protocol.PrimaryBackup, ReadMode.Stale, true)]
    [InlineData(Protocol.Chain, ReadMode.Linearizable, true)]
    public void Most_copies_of_slow_reads_are_dropped_and_a_write_follows(Protocol protocol, ReadMode mode, bool isRemote)
    {
        var (queries, block) = (0, (Action<TimeSpan>?)null);
        using var story = new Story(3, settings => settings with { Protocol = protocol }, wiring: new SimGroupOptions
        {
            Machine = () => new HesitantMachine(new KeyValueMachine(), () => QueryTime, time => block?.Invoke(time)),
        }).Begin();
        var at = isRemote ? story.Backup : story.Primary;
        for (var i = 0; i < 20; i++)
            story.Ended(story.Get(at, "key", mode));        // the client learns a short time-out
        block = time =>
        {
            queries++;
            story.Simulation.World.Block(time.Ticks);
        };

        for (var round = 0; round < Rounds; round++)
        {
            var reads = Enumerable.Range(0, Readers).Select(_ => story.Get(at, "key", mode)).ToList();
            Assert.All(reads, read => Assert.Equal(Outcome.Ok, story.Ended(read).Outcome));
        }

        var put = story.Ended(story.Put(at, "key", "value"));
        Assert.Equal(Outcome.Ok, put.Outcome);
        Assert.InRange(queries, Readers * Rounds, 2 * Readers * Rounds);
    }
}
