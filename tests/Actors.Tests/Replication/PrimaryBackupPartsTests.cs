using Actors.Membership;
using Actors.Replication;
using Actors.Replication.PrimaryBackup;
using Actors.Storage;
using static Actors.Testing.Entries;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>The parts of a replica that elects its primary: the primary that it follows, its candidacy, its way to idleness, and the accepted losses that it knows.</summary>
public sealed class PrimaryBackupPartsTests
{
    private static readonly NodeId N1 = new("n1");
    private static readonly (NodeId, Incarnation) Seat = (N1, new Incarnation(7));

    [Fact]
    public void Votes_for_an_earlier_question_do_not_count()
    {
        var candidacy = new Candidacy();
        candidacy.Begin(Ms(5), electAfter: Ms(300));
        Assert.Equal((Ms(5), Ms(300)), (candidacy.Since, candidacy.ElectAfter));
        candidacy.Ask(isPreVote: true);
        candidacy.Add(Seat);
        candidacy.Reached(Seat);
        Assert.True(candidacy.IsPreVote);
        Assert.True(candidacy.Has(Seat));

        candidacy.Ask(isPreVote: false);
        Assert.False(candidacy.IsPreVote);
        Assert.False(candidacy.Has(Seat));
        Assert.True(candidacy.HasReached(Seat));        // it has answered, so it can be reached
        candidacy.Begin(Ms(9), Ms(400));
        Assert.False(candidacy.HasReached(Seat));
    }

    [Fact]
    public void The_last_primary_is_remembered_until_it_hands_over()
    {
        var watch = new PrimaryWatch { IsSuspected = true };
        watch.Follow(N1, Ms(5));
        Assert.Equal((N1, N1, Ms(5), false), (watch.Present, watch.Last, watch.HeardAt, watch.IsSuspected));
        watch.Follow(default, Ms(9));
        Assert.Equal((default, N1, Ms(5)), (watch.Present, watch.Last, watch.HeardAt));
        watch.HandedOver();
        Assert.True(watch.Last.IsNone);
        watch.Name(N1);
        Assert.Equal((N1, default(NodeId)), (watch.Present, watch.Last));
    }

    [Fact]
    public void A_primary_is_known_to_be_alive_by_its_own_messages_or_by_those_of_its_node()
    {
        var watch = new PrimaryWatch();
        watch.Follow(N1, Ms(5));
        watch.Vouched(Ms(8));
        Assert.Equal((Ms(8), Ms(5)), (watch.AliveAt, watch.HeardAt));
        watch.Heard(Ms(9));
        Assert.Equal(Ms(9), watch.AliveAt);
    }

    [Fact]
    public void Followers_know_that_the_group_goes_idle_when_they_have_answered_a_message_that_says_so()
    {
        var idleness = new Idleness();
        idleness.MayTell(77);                       // the primary has not asked
        Assert.Equal(0, idleness.ToldBy(1));
        idleness.Ask();
        idleness.MayTell(77);
        Assert.False(idleness.Knows(answered: 9));
        Assert.Equal(77, idleness.ToldBy(10));
        Assert.Equal(77, idleness.ToldBy(11));
        Assert.False(idleness.Knows(9));
        Assert.True(idleness.Knows(10));
        idleness.Begin();
        Assert.True(idleness.IsIdle);

        idleness.End(Ms(50));
        Assert.Equal((false, false, Ms(50)), (idleness.IsIdle, idleness.HasAsked, idleness.BusyAt));
        Assert.False(idleness.Knows(12));
        Assert.Equal(0, idleness.ToldBy(12));
    }

    [Fact]
    public void There_is_work_when_the_log_grows_or_reads_are_confirmed()
    {
        var idleness = new Idleness();
        Assert.True(idleness.HasWork(last: 5, reads: 1));
        Assert.False(idleness.HasWork(5, 1));
        Assert.True(idleness.HasWork(5, 2));
        Assert.True(idleness.HasWork(6, 2));
    }

    [Fact]
    public void A_replica_reports_the_losses_of_the_group_that_it_joins_until_its_own_log_shows_them()
    {
        IReadOnlyList<Loss> log = [LossAt(2)];
        var history = new LossHistory(Keys, () => log);
        Assert.Equal([LossAt(2)], history.Known);
        history.Heed([LossAt(2), LossAt(5), LossAt(9)]);
        Assert.True(history.IsReturning);
        Assert.Equal(3, history.Known.Count);
        Assert.Equal(LossAt(5), history.Parting);

        log = [LossAt(2), LossAt(5), LossAt(9)];
        Assert.False(history.IsReturning);
        Assert.Equal(log, history.Known);
    }

    [Fact]
    public void Losses_that_others_reported_are_read_back_after_a_restart_and_forgotten_when_an_operator_decides()
    {
        var (store, history) = (new InMemoryStore(), new LossHistory(Keys, () => [LossAt(2)]));
        Assert.True(history.AddRivals([LossAt(5)]));
        Assert.False(history.AddRivals([LossAt(5)]));
        history.PutAside(3);
        history.PutAside(4);
        Save(history, store);

        var next = new LossHistory(Keys, () => [LossAt(2)]);
        next.Load(store);
        Assert.Equal([LossAt(5)], next.Rivals);
        Assert.Equal(7, next.Aside);
        next.Settle();
        Assert.Empty(next.Rivals);
        Assert.Equal(7, next.Aside);
        Assert.True(next.HasChanges);
    }

    private static void Save(LossHistory history, InMemoryStore store)
    {
        Assert.True(history.HasChanges);
        var writes = new WriteSet();
        history.AddTo(writes);
        store.Write(writes, sync: true);
        Assert.False(history.HasChanges);
    }

    private static Loss LossAt(long epoch) => new(At(epoch, epoch), 0);
}
