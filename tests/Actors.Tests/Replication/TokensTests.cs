using Actors.Replication;
using Actors.Storage;
using CsCheck;
using static Actors.Testing.Entries;

namespace Actors.Tests.ReplicationTests;

public sealed class TokensTests
{
    private static readonly Applied Reply = new(Outcome.Ok, default, 1, "");
    private readonly StateSpace _space = new(new InMemoryStore(), Keys.State(0));

    [Fact]
    public void A_repeated_command_under_a_token_gets_the_first_reply()
    {
        var tokens = new Tokens(_space);
        tokens.Store("t"u8, "command"u8, new Applied(Outcome.Ok, "reply"u8.ToArray(), 7, ""), 7, 0);
        var known = tokens.Find("t"u8, "command"u8);
        Assert.Equal((Outcome.Ok, 7L), (known!.Value.Outcome, known.Value.Index));
        Assert.Equal("reply"u8.ToArray(), known.Value.Payload.ToArray());
        Assert.Null(tokens.Find("T"u8, "command"u8));
    }

    [Fact]
    public void Another_command_under_the_same_token_is_refused()
    {
        var tokens = new Tokens(_space);
        tokens.Store("t"u8, "command"u8, new Applied(Outcome.Ok, default, 7, ""), 7, 0);
        Assert.Equal(Outcome.TokenReused, tokens.Find("t"u8, "Command"u8)!.Value.Outcome);
    }

    [Fact]
    public void A_failed_reply_is_remembered_too()
    {
        var tokens = new Tokens(_space);
        tokens.Store("t"u8, "command"u8, new Applied(Outcome.Failed, default, 7, "no"), 7, 0);
        Assert.Equal((Outcome.Failed, "no"), (tokens.Find("t"u8, "command"u8)!.Value.Outcome, tokens.Find("t"u8, "command"u8)!.Value.Error));
    }

    [Fact]
    public void Tokens_are_forgotten_by_age_two_at_a_time_and_the_oldest_first()
    {
        var tokens = new Tokens(_space);
        foreach (var index in (long[])[1, 2, 3])
            tokens.Store([(byte)index], "c"u8, Reply, index, timestamp: 100 + index);
        tokens.Expire(deadline: 101);       // the first token is not older than that
        Assert.Equal(3, tokens.Count);
        tokens.Expire(deadline: 1_000);
        Assert.Equal(1, tokens.Count);
        Assert.Null(tokens.Find([1], "c"u8));
        Assert.NotNull(tokens.Find([3], "c"u8));
        tokens.Expire(deadline: 1_000);
        Assert.Equal(0, tokens.Count);
    }

    [Fact]
    public void A_retention_longer_than_the_log_time_forgets_nothing()
    {
        var tokens = new Tokens(_space);
        tokens.Store("t"u8, "c"u8, Reply, 1, timestamp: 5);
        tokens.Expire(deadline: 5 - 86_400_000);
        Assert.Equal(1, tokens.Count);
    }

    [Fact]
    public void A_replica_that_keeps_running_expires_the_same_tokens_as_one_that_restarts_before_each_step() =>
        Gen.Select(Gen.Int[0, 9], Gen.Int[0, 100], Gen.Bool).Array[0, 200].Sample(steps =>
        {
            var (running, restarting) = (NewSpace(), NewSpace());
            var tokens = new Tokens(running);
            foreach (var (index, step) in steps.Index())
            {
                Take(step, index, tokens, running);
                Take(step, index, new Tokens(restarting), restarting);
                Assert.Equal(KeysIn(restarting), KeysIn(running));
            }
        }, iter: 30);

    [Fact]
    public void The_counted_tokens_and_bytes_always_agree_with_the_state() =>
        Gen.Select(Gen.Byte.Array[1, 128], Gen.Byte.Array[0, 50], Gen.Int[0, 30]).Array[0, 30].Sample(commands =>
        {
            var space = new StateSpace(new InMemoryStore(), Keys.State(0));
            var tokens = new Tokens(space);
            var (time, index) = (0L, 0L);
            foreach (var (token, reply, pause) in commands)
            {
                time += pause;
                tokens.Expire(time - 50);
                if (tokens.Find(token, "c"u8) is null)
                    tokens.Store(token, "c"u8, new Applied(Outcome.Ok, reply, 1, ""), ++index, time);
            }

            var (counted, stored) = (new Tokens(space), new Tokens(space));
            counted.Load(null);
            stored.Load(tokens.Encode());
            Assert.Equal((counted.Count, counted.Bytes), (tokens.Count, tokens.Bytes));
            Assert.Equal((counted.Count, counted.Bytes), (stored.Count, stored.Bytes));
        });

    private static StateSpace NewSpace()
    {
        var space = new StateSpace(new InMemoryStore(), Keys.State(0)) { LibraryLevel = GroupLevel.Newest };
        _ = new Applier(new BacklogTests.Diary(), space, eventsKept: 1);      // only tokens of a typed class can be forgotten early
        return space;
    }

    private static List<string> KeysIn(StateSpace space) =>
        [.. space.ScanFull([], [byte.MaxValue]).Select(row => Convert.ToHexString(row.Key))];

    private static void Take((int Kind, int Age, bool IsUndone) step, int index, Tokens tokens, StateSpace space)
    {
        var now = 100 + index;
        byte[] token = [(byte)index];
        tokens.Expire(deadline: now - 80);
        if (step.Kind > 1)
        {
            tokens.Store(token, "c"u8, Reply, index, now);
            return;
        }

        space.Begin();
        if (step.Kind == 0)
            tokens.Keep(new KeptToken(token, new byte[33], step.Age), now, index);
        else
            tokens.Forget([(byte)step.Age], null, limit: 2);
        if (step.IsUndone)
            space.Undo();
        else
            space.Commit();
    }
}
