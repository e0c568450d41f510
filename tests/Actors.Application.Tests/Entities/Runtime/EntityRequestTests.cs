using Actors.EntityRuntime;
using Actors.Hosting;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests.Durable;

[Gate]
public sealed class EntityRequestTests : NotebookTest
{
    [Theory]
    [InlineData("reject", 422)]
    [InlineData("mutate; reject", 422)]
    [InlineData("times 1000 cancel #", 422)]
    [InlineData("throw", 500)]
    [InlineData("mutate", 500)]
    [InlineData("swallow", 500)]
    [InlineData("unnamed", 500)]
    [InlineData("news unhandled", 500)]
    [InlineData("archive not-added record a", 500)]
    public async Task A_failed_request_stores_nothing_and_leaves_a_mutable_state_as_it_was(string end, int status)
    {
        var script = $"record b; send bob record c; in 900000 record d; emit key record e; {end}";
        await StartAsync<Notebook>(routes: web => web.MapGet("/", () => RunAsync(script)));
        await RunAsync("record a");

        using var answer = await App.Web.GetTestClient().GetAsync("/");

        Assert.Equal(status, (int)answer.StatusCode);
        Assert.Contains("not-applied", await answer.Content.ReadAsStringAsync());
        Assert.Equal(["a"], await RunAsync());
        foreach (var list in Enum.GetValues<BacklogList>())
            Assert.Empty(await BacklogAsync(list));
        Assert.Empty(await RunAsync(id: "bob"));
    }

    [Fact]
    public async Task Requests_run_one_at_a_time_and_no_later_one_alters_a_reply()
    {
        await StartAsync();

        var slow = RunAsync("record a; wait; record b");
        Book().Tell(new Script("record c"));
        var next = RunAsync("record d");
        Knobs.Go.SetResult();

        Assert.Equal(["a", "b", "c", "d"], await next);
        Assert.Equal(["a", "b"], await slow);
    }

    [Fact]
    public async Task Idle_entities_do_not_keep_the_replies_of_their_last_asks()
    {
        await StartAsync();
        List<WeakReference> replies = [];
        for (var id = 0; id < 500; id++)
            replies.Add(new WeakReference(await Book($"{id}").Ask(new Script())));

        GC.Collect();

        Assert.InRange(replies.Count(reply => reply.IsAlive), 0, 100);      // each shard keeps the sender of its last message
    }

    [Fact]
    public async Task A_plain_read_writes_nothing()
    {
        await StartAsync();
        await RunAsync("record a");
        var before = await Journal.Unchecked[0].Entities.ReadStartAsync("book-ann");

        Assert.False((await AttemptAsync("", RequestId.New())).HasReceipt);

        Assert.Equal(before, await Journal.Unchecked[0].Entities.ReadStartAsync("book-ann"));
    }

    [Fact]
    public async Task A_repetition_gets_the_first_reply_after_a_restart_even_when_that_is_larger_than_a_page()
    {
        await StartAsync();
        var call = RequestId.New();
        var script = $"record {new string('x', 100_000)}; soon timer record fired";
        var first = await AttemptAsync(script, call);
        await StartAsync();

        var second = await AttemptAsync(script, call, isRepetition: true);

        Assert.Equal(first.Payload.ToArray(), second.Payload.ToArray());
        await BecomesAsync("ann", new string('x', 100_000), "fired");
    }

    [Fact]
    public async Task A_late_first_attempt_of_a_refused_request_does_not_count()
    {
        await StartAsync();
        var call = RequestId.New();
        await AttemptAsync("reject-if-empty; record late", call, isRepetition: true);
        await RunAsync("record a");
        await StartAsync();

        Assert.Equal(AnswerKind.Refused, (await AttemptAsync("reject-if-empty; record late", call)).Kind);
        Assert.Equal(["a"], await RunAsync());
    }

    [Fact]
    public async Task A_caller_that_has_repeated_accepts_only_an_answer_with_a_receipt()
    {
        await StartAsync();
        var entity = Akka.Actor.Inbox.Create(App.System);
        var parts = HostParts.Of(App.System);
        var codec = parts.Messages;
        var call = new EntityCall<string>(parts.Calls, parts.MessageCheck, "Book", new Script(), codec)
        {
            Recipient = entity.Receiver,
            Request = new ShardingEnvelope("ann", new EntityRequest()),
            Repeats = true,
            MayArriveTwice = false,
        };
        var reply = call.RunAsync(DiaryApp.Patience, default);
        await entity.ReceiveAsync(DiaryApp.Patience);
        Assert.True(await entity.ReceiveAsync(DiaryApp.Patience) is ShardingEnvelope { Message: EntityRequest { NeedsReceipt: true } });

        call.Tell(EntityAnswer.Of(AnswerKind.Refused));
        call.Tell(new EntityAnswer { Kind = AnswerKind.Replied, Payload = codec.Write("counted"), HasReceipt = true });

        Assert.Equal("counted", await reply);
    }

    [Fact]
    public async Task A_repetition_that_is_older_than_the_retention_is_unknown()
    {
        await StartAsync();
        await RunAsync("record a");
        var old = RequestId.New() with { Time = DateTimeOffset.UtcNow.AddMinutes(-5).ToUnixTimeMilliseconds() };

        Assert.Equal(Outcome.Unknown, (await AttemptAsync("record b", old, isRepetition: true)).Outcome);
        Assert.Equal(["a"], await RunAsync());
    }

    [Fact]
    public async Task A_token_repeats_a_reply_or_a_refusal_and_serves_one_request_of_one_entity()
    {
        await StartAsync();
        await Assert.ThrowsAsync<OperationFailedException>(() => RunAsync("reject-if-empty", token: "one"));
        await RunAsync("record a", token: "two");
        await RunAsync("record b");

        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => RunAsync("reject-if-empty", token: "one"));
        var reuse = await Assert.ThrowsAsync<OperationFailedException>(() => RunAsync("record c", token: "two"));

        Assert.Equal(("empty", Outcome.Failed, Outcome.TokenReused), (refusal.Message, refusal.Outcome, reuse.Outcome));
        Assert.Equal(["a"], await RunAsync("record a", token: "two"));
        Assert.Equal(["c"], await RunAsync("record c", "bob", token: "two"));
    }

    [Fact]
    public async Task A_fenced_handler_runs_again_and_its_asks_count_once()
    {
        await StartAsync();
        var request = AttemptAsync("ask bob record x; ask bob record x; see run; wait; record a", RequestId.New());
        await Eventually.TrueAsync("the handler waits", () => !Knobs.Seen.IsEmpty);
        var late = new EntityCommit { PersistenceId = "book-ann"u8.ToArray(), Head = EntityHead.None with { Type = "books" } };
        await Journal.Unchecked[0].Entities.CommitAsync("book-ann", late);

        Knobs.Go.SetResult();

        Assert.Equal(AnswerKind.Replied, (await request).Kind);
        Assert.Equal(["run", "run"], Knobs.Seen);
        Assert.Equal(["a"], await RunAsync());
        Assert.Equal(["x", "x"], await RunAsync(id: "bob"));
    }

    [Fact]
    public async Task A_cycle_of_asks_names_its_entities()
    {
        await StartAsync();

        var failure = await Assert.ThrowsAsync<EntityFailedException>(() => RunAsync("ask bob ask ann record a"));

        Assert.Contains("Notebook 'ann' asks Notebook 'bob' asks Notebook 'ann'", failure.Message);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Requests_that_each_hold_one_entity_of_a_cycle_end_with_its_name(int entities)
    {
        await StartAsync();
        var asks = Enumerable.Range(0, entities).Select(id => RunAsync($"see it; wait; ask {(id + 1) % entities} read", $"{id}")).ToList();
        await Eventually.TrueAsync("all handlers run", () => Knobs.Seen.Count == entities);

        Knobs.Go.SetResult();

        Assert.Contains("a cycle of asks: Notebook", (await Assert.ThrowsAsync<EntityFailedException>(() => Task.WhenAll(asks))).Message);
    }

    [Fact]
    public async Task A_handler_that_never_returns_fails_and_frees_its_entity()
    {
        Knobs = new Knobs { HandlerTimeout = TimeSpan.FromMilliseconds(50) };
        await StartAsync();

        Assert.Contains("HandlerTimeout", (await Assert.ThrowsAsync<EntityFailedException>(() => RunAsync("record a; wait"))).Message);
        Assert.Equal(["b"], await RunAsync("record b"));
    }

    [Fact]
    public async Task A_task_that_outlives_its_handler_cannot_record()
    {
        await StartAsync();
        await AttemptAsync("leak", RequestId.New());
        var next = RunAsync("wait; record a");

        Knobs.Go.SetResult();

        await Assert.ThrowsAsync<InvalidOperationException>(() => (Task)Knobs.Seen.Single());
        Assert.Equal(["a"], await next);
    }
}
