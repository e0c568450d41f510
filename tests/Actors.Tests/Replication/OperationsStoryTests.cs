using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Wire;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>Stories of operations on a group: restores that are not complete, and checks.</summary>
public sealed class OperationsStoryTests
{
    [Fact]
    public void A_partly_restored_group_reports_that_after_a_crash_of_all_nodes_and_the_restore_continues()
    {
        using var story = new Story(3);
        story.Simulation.RunUntil(() => !story.Primary.IsNone, Seconds(30));
        var begin = Operation.BeginFileRestore(7, 0, MachineOf(story));
        Assert.Equal(0, Next(story, begin));
        Assert.Equal(1, Next(story, Chunk(0, ("a", "1"))));
        Assert.Equal(1, Next(story, Chunk(0, ("a", "1"))));      // a copy changes nothing
        Assert.Equal(1, Next(story, Chunk(5, ("z", "9"))));      // nor does a chunk that comes too early

        foreach (var node in story.Settings.InitialMembers)
            story.Node(node).Crash();
        foreach (var node in story.Settings.InitialMembers)
            story.Node(node).Restart();
        story.Simulation.RunUntil(() => !story.Primary.IsNone, Seconds(30));
        Assert.Equal(Outcome.Unavailable, story.Ended(story.Put(story.Primary, "a", "2")).Outcome);
        Assert.Equal(Outcome.Unavailable, story.Ended(story.Get(story.Backup, "a", ReadMode.Stale)).Outcome);
        Assert.All(story.Statuses(story.Primary), s => Assert.Contains("1 chunks", s.Condition, StringComparison.Ordinal));

        Assert.Equal(1, Next(story, begin));
        Assert.Equal(2, Next(story, Chunk(1, ("b", "2"))));
        var end = Operation.EndRestore(7, 2, null);
        Assert.Equal(Restore.Complete, Next(story, end));
        Assert.Equal(Restore.Complete, Next(story, end));        // the first answer may be lost, and a repetition does no harm
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Primary, "c", "3")).Outcome);
        story.Whole();
        Assert.Equal(Outcome.Failed, story.Ended(story.Operate(story.Primary, begin)).Outcome);     // the group is not empty
    }

    [Fact]
    public void A_member_that_gets_the_state_of_a_partly_restored_group_knows_how_far_the_restore_is()
    {
        using var story = new Story(3, s => s with { LogLimitBytes = 2_000, TransferChunkBytes = 256 });
        story.Simulation.RunUntil(() => !story.Primary.IsNone, Seconds(30));
        Assert.Equal(0, Next(story, Operation.BeginFileRestore(7, 1_000, MachineOf(story))));
        var away = story.Backup;
        story.Node(away).Crash();
        var offers = 0;
        story.Messages = m => offers += m is StateOffer ? 1 : 0;
        for (var i = 0; i < 60; i++)
            Assert.Equal(i + 1, Next(story, Chunk(i, ($"k{i}", new string('x', 100)))));
        story.Node(away).Restart();
        story.Whole();
        Assert.True(offers > 0, "no state was sent");
        Assert.Contains("60 chunks", story.Status(away).Condition, StringComparison.Ordinal);
    }

    [Fact]
    public void All_replicas_get_the_same_result_when_the_group_is_checked_during_writes()
    {
        using var story = new Story(3).Begin();
        for (var round = 0; round < 5; round++)
        {
            var writes = Enumerable.Range(0, 50).Select(i => story.Put(story.Primary, $"k{i}", $"{round}")).ToList();
            var check = story.Operate(story.Backup, Operation.Check);
            var more = Enumerable.Range(0, 50).Select(i => story.Put(story.Primary, $"m{i}", $"{round}")).ToList();
            var index = story.Ended(check).Reply!.Value.Index;
            story.Repeatedly(() => story.Statuses(story.Primary).Count(s => s.Check?.Index == index) == 3);
            var found = story.Statuses(story.Primary).Select(s => s.Check!).ToList();
            Assert.Single(found.Select(c => (c.LogHash, c.StateHash, c.Keys, c.Bytes)).Distinct());
            Assert.All(found, c => Assert.Equal(index, c.Entries));
            foreach (var write in writes.Concat(more))
                Assert.Equal(Outcome.Ok, story.Ended(write).Outcome);
        }
    }

    private static long Next(Story story, Operation operation)
    {
        var reply = story.Ended(story.Operate(story.Primary, operation)).Reply!.Value;
        Assert.True(reply.Outcome is Outcome.Ok, reply.Error);
        return Operation.ReadNumber(reply.Payload);
    }

    // The simulation wraps the state machine, and a backup names the machine by its type.
    private static string MachineOf(Story story) =>
        StateFacts.Of(story.Ended(story.Operate(story.Primary, Operation.Describe(looksForKeys: false))).Reply!.Value).StateMachine;

    private static Operation Chunk(long number, params (string Key, string Value)[] pairs)
    {
        var writer = new ByteWriter();
        StateRange.Write(writer, [.. pairs.Select(p => new StatePiece(Key(p.Key), 0, p.Value.Length, System.Text.Encoding.UTF8.GetBytes(p.Value)))]);
        return Operation.RestoreChunk(7, number, writer.ToArray());

        static byte[] Key(string key) => [StateSpace.MachineSpace, .. System.Text.Encoding.UTF8.GetBytes(key)];
    }
}
