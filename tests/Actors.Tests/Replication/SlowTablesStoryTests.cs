using Actors.Replication;
using Actors.Swarms;

namespace Actors.Tests.ReplicationTests;

public sealed class SlowTablesStoryTests
{
    private static readonly string Value = new('x', 60_000);

    [Fact]
    public void The_time_of_a_long_query_does_not_count_as_a_stall_of_the_disk() => Assert.Null(GroupSwarm.Run(7300910).Failure);

    [Theory, Gate]
    [InlineData(Protocol.PrimaryBackup, CommitRule.All, 3)]
    [InlineData(Protocol.PrimaryBackup, CommitRule.Majority, 1)]
    [InlineData(Protocol.Chain, CommitRule.All, 3)]
    public void Clients_wait_for_slow_tables_only_when_the_next_batch_is_full(Protocol protocol, CommitRule commit, int slowNodes)
    {
        var authority = protocol is Protocol.Chain ? ViewAuthority.Directory : ViewAuthority.Self;
        using var story = new Story(3, s => s with { Protocol = protocol, Commit = commit, Authority = authority }).Begin();
        var (leader, epoch, delay) = (story.Primary, story.Epoch, TimeSpan.FromSeconds(3));
        story.Ended(story.Put(leader, "session", "1"));
        foreach (var node in story.Backups.Prepend(leader).Take(slowNodes))
            story.Node(node).Disk.InsertsTake = delay;

        var writes = Enumerable.Range(0, 80).Select(i => story.Ended(story.Put(leader, $"k{i}", Value))).ToList();

        Assert.All(writes, write => Assert.Equal(Outcome.Ok, write.Outcome));
        var bytesWithoutWait = writes.FindIndex(write => write.Took > delay / 10) * Value.Length;
        Assert.InRange(bytesWithoutWait, GroupSettings.StateFlushBytes, GroupSettings.StateFlushBytes + 500_000);

        // The tail of a chain applies first, so it alone makes the others wait, and is left out.
        Assert.Equal(leader, story.Primary);
        Assert.Equal(protocol is Protocol.Chain ? 1 : 0, story.Epoch.Value - epoch.Value);
    }
}
