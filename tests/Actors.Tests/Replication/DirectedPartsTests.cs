using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Chain;
using Actors.Replication.Directed;
using static Actors.Testing.Entries;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>The parts of replicas whose views come from the directory: their requests to the directory, and the reads on their way down a chain.</summary>
public sealed class DirectedPartsTests
{
    [Fact]
    public void A_repeated_refusal_is_reported_once()
    {
        var talk = new AuthorityTalk();
        talk.Asked(Ms(5));
        Assert.True(talk.IsAsking);
        Assert.Equal("no", talk.Answered(new AuthorityReply(null, "no")));
        Assert.Equal((false, true), (talk.IsAsking, talk.IsRefused));
        Assert.Null(talk.Answered(new AuthorityReply(null, "no")));
        Assert.Equal("never", talk.Answered(new AuthorityReply(null, "never")));
        Assert.Null(talk.Answered(new AuthorityReply(null, "")));
        Assert.False(talk.IsRefused);
        Assert.Equal("never", talk.Answered(new AuthorityReply(null, "never")));
        talk.ForgetRefusal();
        Assert.False(talk.IsRefused);
    }

    [Fact]
    public void A_view_is_proposed_again_only_after_a_while_or_from_another_view()
    {
        var talk = new AuthorityTalk();
        Assert.True(talk.MayPropose(View("n1"), Ms(0), Ms(300)));
        Assert.False(talk.MayPropose(View(), Ms(0), Ms(300)));
        talk.Propose(View("n1"));
        talk.Asked(Ms(10));
        Assert.False(talk.MayPropose(View("n2"), Ms(11), Ms(300)));         // one question at a time
        talk.Answered(new AuthorityReply(null, ""));
        Assert.False(talk.MayPropose(View("n1"), Ms(309), Ms(300)));
        Assert.True(talk.MayPropose(View("n2"), Ms(309), Ms(300)));
        Assert.True(talk.MayPropose(View("n1"), Ms(310), Ms(300)));
        talk.ForgetProposal();
        Assert.True(talk.MayPropose(View("n1"), Ms(11), Ms(300)));
    }

    [Fact]
    public void A_replica_reports_once_that_it_has_joined_a_view()
    {
        var talk = new AuthorityTalk();
        talk.Join(new Epoch(3));
        Assert.True(talk.HasJoined(new Epoch(3)));
        Assert.False(talk.HasJoined(new Epoch(4)));
    }

    [Fact]
    public void Reads_that_arrive_while_a_batch_is_on_its_way_share_the_next_one()
    {
        var batches = new ReadBatches();
        Assert.Null(batches.TakeNext(Ms(0), 1_000));
        batches.Add("a", Read(1));
        Assert.Equal([1L], batches.TakeNext(Ms(0), 1_000)!.Select(read => read.Sequence));
        batches.Add("b", Read(2));
        batches.Add("c", Read(3));
        Assert.Null(batches.TakeNext(Ms(1), 1_000));
        Assert.False(batches.End(batches.Number + 1));      // another batch
        Assert.True(batches.End(batches.Number));
        Assert.Equal(["b", "c"], batches.TakeNext(Ms(2), 1_000)!.Select(read => read.ReplyTo));
        Assert.False(batches.End(batches.Number));          // no reads wait
    }

    [Fact]
    public void A_batch_has_at_least_one_read_and_otherwise_stays_within_its_limit()
    {
        var batches = new ReadBatches();
        for (var i = 1; i <= 3; i++)
            batches.Add("a", Read(i));
        Assert.Single(batches.TakeNext(Ms(0), maxBytes: 1)!);
        batches.End(batches.Number);
        Assert.Equal(2, batches.TakeNext(Ms(0), maxBytes: 2 * (10 + 64))!.Count);
    }

    [Fact]
    public void A_batch_that_is_on_its_way_for_too_long_is_lost()
    {
        var batches = new ReadBatches();
        batches.Add("a", Read(1));
        batches.TakeNext(Ms(5), 1_000);
        Assert.False(batches.IsLost(Ms(304), Ms(300)));
        Assert.True(batches.IsLost(Ms(305), Ms(300)));
        batches.End(batches.Number);
        Assert.False(batches.IsLost(Ms(305), Ms(300)));
    }

    [Fact]
    public void The_tail_holds_a_batch_until_it_has_committed_everything_that_earlier_tails_had_committed()
    {
        var batches = new ReadBatches();
        var reads = new PassReads(Group, new Epoch(1), Member("n1"), Member("n2"), 1, 7, []);
        batches.Hold(floor: 7, reads);
        Assert.False(batches.TryTakeHeld(commit: 6, out _));
        Assert.True(batches.TryTakeHeld(7, out var taken));
        Assert.Same(reads, taken);
        batches.Hold(7, reads);
        batches.Add("a", Read(1));
        batches.Add("a", Read(2));
        Assert.Equal(["a"], batches.Clear());
        Assert.False(batches.TryTakeHeld(9, out _));
        Assert.Equal(0, batches.Count);
    }

    private static Request Read(long sequence) => new(RequestKind.BarrierRead, sequence, default, new byte[10]);
}
