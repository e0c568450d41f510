using Actors.Membership;
using Actors.Replication;
using Actors.Storage;
using CsCheck;
using static Actors.Testing.Entries;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>The parts of every replica: saves, records, pending writes, followers, acknowledgements to its sender, and probes.</summary>
public sealed class ReplicaPartsTests
{
    private static readonly NodeId N2 = new("n2");

    [Fact]
    public void A_message_leaves_only_when_every_save_before_it_is_durable()
    {
        var saves = new Saves();
        saves.Begin(Ms(1));
        var second = saves.Begin(Ms(2));
        Assert.False(saves.AreDurable);
        saves.Hold(new Epoch(3), N2, Message(1));

        saves.End(second - 1, TimeSpan.Zero);
        Assert.False(saves.TryTakeMessage(new Epoch(3), out _, out _));
        saves.End(second, TimeSpan.Zero);
        Assert.True(saves.AreDurable);
        Assert.True(saves.TryTakeMessage(new Epoch(3), out var to, out var message));
        Assert.Equal((N2, Message(1)), (to, message));
        Assert.False(saves.TryTakeMessage(new Epoch(3), out _, out _));
    }

    [Fact]
    public void A_message_of_another_epoch_is_dropped_and_the_next_one_leaves()
    {
        var saves = new Saves();
        var save = saves.Begin(Ms(1));
        saves.Hold(new Epoch(3), N2, Message(1));
        saves.Hold(new Epoch(4), N2, Message(2));
        saves.End(save, TimeSpan.Zero);
        Assert.True(saves.TryTakeMessage(new Epoch(4), out _, out var message));
        Assert.Equal(Message(2), message);
    }

    [Fact]
    public void The_disk_owes_the_oldest_save_that_is_not_durable()
    {
        var saves = new Saves();
        Assert.Equal(Ms(0), saves.OwedFor(Ms(9)));
        var first = saves.Begin(Ms(1));
        var second = saves.Begin(Ms(5));
        Assert.Equal(Ms(8), saves.OwedFor(Ms(9)));
        saves.End(first, TimeSpan.Zero);
        Assert.Equal(Ms(4), saves.OwedFor(Ms(9)));
        saves.End(second, TimeSpan.Zero);
        Assert.Equal(Ms(0), saves.OwedFor(Ms(9)));
    }

    [Fact]
    public void Records_are_read_back_as_they_were_saved()
    {
        var (store, records) = (new InMemoryStore(), new ReplicaRecords(Keys));
        Assert.Equal(0, records.Load(store));
        records.Vote(new Epoch(3), Member("n1"));
        records.VoteForNobody(Ms(250));
        records.TakeId(Member("n1", joined: 4));
        records.TakeGenesis(new byte[] { 1, 2 });
        Save(records, store, number: 1, commit: 9);

        var next = new ReplicaRecords(Keys);
        Assert.Equal(9, next.Load(store));
        Assert.Equal(records.Promise, next.Promise);
        Assert.Equal(Member("n1", joined: 4), next.Id);
        Assert.Equal([1, 2], next.Genesis.ToArray());
        Assert.False(next.HasChanges);
    }

    [Fact]
    public void A_promise_is_durable_when_the_save_that_holds_it_is()
    {
        var (store, records) = (new InMemoryStore(), new ReplicaRecords(Keys));
        Assert.True(records.PromiseIsDurable(0));
        records.Vote(new Epoch(1), default);
        Assert.False(records.PromiseIsDurable(7));
        Assert.True(records.HasNewPromise);
        Save(records, store, number: 8, commit: 0);
        Assert.False(records.PromiseIsDurable(7));
        Assert.True(records.PromiseIsDurable(8));
        records.TakeId(Member("n1"));
        Assert.True(records.PromiseIsDurable(8));       // another record does not matter
    }

    [Fact]
    public void A_replica_votes_neither_twice_in_an_epoch_nor_in_an_earlier_one()
    {
        var records = new ReplicaRecords(Keys);
        records.Vote(new Epoch(3), default);
        records.Vote(new Epoch(3), Member("n1"));       // the epoch was known, and the replica had not voted in it
        Assert.Throws<InvariantViolation>(() => records.Vote(new Epoch(3), Member("n2")));
        Assert.Throws<InvariantViolation>(() => records.Vote(new Epoch(2), Member("n2")));
        records.Vote(new Epoch(4), Member("n2"));
    }

    [Fact]
    public void A_shorter_promise_not_to_vote_changes_nothing()
    {
        var records = new ReplicaRecords(Keys);
        records.VoteForNobody(Ms(250));
        Save(records, new InMemoryStore(), number: 1, commit: 0);
        records.VoteForNobody(Ms(250));
        Assert.False(records.HasChanges);
        Assert.Equal(Ms(250), records.Promise.NoVoteFor);
    }

    [Fact]
    public void The_latest_view_that_left_a_data_folder_out_is_remembered()
    {
        var records = new ReplicaRecords(Keys);
        records.TakeId(Member("n1"));
        records.LoseId(At(2, 7));
        Assert.True(records.Id.IsNone);
        records.LoseId(At(1, 9));
        records.LoseId();
        Assert.Equal(At(2, 7), records.LeftOutBy);
    }

    [Fact]
    public void The_last_index_of_a_log_in_memory_outlives_that_log()
    {
        var (store, writes) = (new InMemoryStore(), new WriteSet());
        new ReplicaRecords(Keys).AddPast(writes, 77);
        store.Write(writes, sync: false);
        var next = new ReplicaRecords(Keys);
        next.Load(store);
        Assert.Equal(77, next.Past);
    }

    [Fact]
    public void Pending_writes_are_taken_in_log_order_up_to_the_commit()
    {
        var pending = new PendingWrites();
        pending.Add(Write(3, "a"), isOrderedHere: true);
        pending.Add(Write(5, "b"), isOrderedHere: true);
        Assert.Equal((2, 20, 5), (pending.Count, pending.Bytes, pending.Last));
        Assert.False(pending.TryTake(2, out _));
        Assert.True(pending.TryTake(4, out var write));
        Assert.Equal((3L, "a"), (write.Index, write.ReplyTo));
        Assert.False(pending.TryTake(4, out _));
        Assert.Equal((1, 10), (pending.Count, pending.Bytes));
    }

    [Fact]
    public void Only_a_command_that_this_replica_has_ordered_gets_its_reply_without_being_ordered_again()
    {
        var pending = new PendingWrites();
        pending.Add(Write(3, "a"), isOrderedHere: true);
        pending.Add(Write(4, "a"), isOrderedHere: false);
        pending.Add(Write(5, "a", RequestKind.Register), isOrderedHere: true);
        Assert.Equal([true, false, false], new long[] { 3, 4, 5 }.Select(sequence => pending.HasOrdered(At(1, 1), sequence)));
        Assert.True(pending.TryTake(3, out _));
        Assert.False(pending.HasOrdered(At(1, 1), 3));
        pending.Clear();
        Assert.Equal((0, 0, 0), (pending.Count, pending.Bytes, pending.Last));
    }

    [Fact]
    public void Bytes_and_callers_of_a_range_are_those_of_its_writes() =>
        Gen.Select(Gen.Int[1, 3].Array[0, 8], Gen.Int[0, 20], Gen.Int[0, 20]).Sample((steps, a, b) =>
        {
            var (pending, indexes, index) = (new PendingWrites(), new List<long>(), 0L);
            foreach (var step in steps)
            {
                indexes.Add(index += step);
                pending.Add(Write(index, $"c{index}"), isOrderedHere: true);
            }

            Assert.Equal(10 * indexes.Count(i => i > a && i <= b), pending.BytesBetween(a, b));
            var callers = pending.CallersOf(a + 1, a + 1 + b);
            var expected = Enumerable.Range(a + 1, b + 1).Select(i => indexes.Contains(i) ? $"c{i}" : null).ToList();
            Assert.Equal(expected.All(client => client is null) ? [] : expected, callers.Select(caller => caller.ReplyTo));
        });

    [Fact]
    public void An_acknowledgement_is_scheduled_once_and_answers_the_latest_message()
    {
        var upstream = new Upstream();
        Assert.True(upstream.Schedule());
        Assert.False(upstream.Schedule());
        upstream.Unschedule();
        Assert.True(upstream.Schedule());
        upstream.Took(number: 5, matched: 9);
        upstream.Took(number: 4, matched: 7);       // this message arrived after a later one
        Assert.Equal((5, 9), (upstream.Answering, upstream.Matched));
        upstream.Forget();
        Assert.Equal((0, 0), (upstream.Answering, upstream.Matched));
        Assert.False(upstream.Schedule());          // the scheduled one is still in the mailbox
    }

    [Fact]
    public void Followers_are_kept_in_the_order_of_their_ids_and_dropped_when_they_leave()
    {
        var followers = new Followers();
        foreach (var node in new[] { "n3", "n2" })
            followers.Put(Follower(node));
        Assert.Equal([Member("n2"), Member("n3")], followers.All.Select(follower => follower.Id));
        followers.KeepOnly(new HashSet<MemberId> { Member("n3"), Member("n4") });
        Assert.Null(followers.Find(Member("n2")));
        Assert.Equal(1, followers.Count);
        var anew = Follower("n3");
        followers.Put(anew);
        Assert.Same(anew, followers.Find(Member("n3")));
    }

    [Fact]
    public void A_node_that_gets_no_answers_is_reported_once()
    {
        var probes = new Probes();
        probes.Begin(100);
        Assert.False(probes.AreIgnored(since: Ms(0), now: Ms(9), limit: Ms(10)));
        Assert.True(probes.AreIgnored(Ms(0), Ms(10), Ms(10)));
        Assert.False(probes.AreIgnored(Ms(0), Ms(11), Ms(10)));
        Assert.True(probes.AreIgnored(since: Ms(20), Ms(30), Ms(10)));
        probes.Answered();
        Assert.False(probes.AreIgnored(since: Ms(40), Ms(60), Ms(10)));
        probes.AskAnew();
        Assert.Equal((101, true), (probes.Round, probes.AreAnswered));
        probes.Begin(200);
        Assert.Equal((200, false), (probes.Round, probes.AreAnswered));
    }

    private static void Save(ReplicaRecords records, InMemoryStore store, long number, long commit)
    {
        var writes = new WriteSet();
        records.AddTo(writes, number, commit);
        store.Write(writes, sync: true);
        Assert.False(records.HasChanges);
    }

    private static Progress Follower(string node) => new(Member(node), 1, new Lag(SettingsTests.Valid(), Ms(0)), Ms(0));

    private static PendingWrite Write(long index, string client, RequestKind kind = RequestKind.Command) => new(index, 10, kind, client, At(1, 1), index, Ms(0));

    private static Stale Message(long epoch) => new(Group, new Epoch(epoch), Member("n1"));
}
