using Actors.Application.Tests.Durable;
using Actors.Persistence.EntityStore;
using Actors.Persistence.TransactionStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests.Copies;

[Name("peek")] internal sealed record Peek(string Deed = "") : IRequest<Peeked>;

/// <param name="IsOfCopy">True when the handler has run on the caller's thread.</param>
[Name("peeked")] internal sealed record Peeked(List<string> Lines, bool IsOfCopy, string? User);

[Name("write-both")] internal sealed record WriteBoth(string Other, string Text) : IRequest<Notes>;

internal sealed class SharedBook(Knobs knobs, IServiceProvider services)
    : Notebook(knobs, services), IHandles<Peek, Peeked>, IHandlesAsync<WriteBoth, Notes>
{
    [field: ThreadStatic]
    public static bool IsCaller { get; set; }

    [ReadsOnly]
    public Peeked Handle(Peek request)
    {
        if (request.Deed is "record")
            Record(new Jotted("peeked"));
        if (request.Deed is "mutate")
            State.Lines.Add("mutated");
        if (request.Deed is "refuse")
            Refuse("no");
        return new Peeked(State.Lines, IsCaller, Context["user"]);
    }

    [Transactional]
    public async Task<Notes> HandleAsync(WriteBoth request)
    {
        Record(new Jotted(request.Text));
        return await HandlerServices.GetRequiredService<Entities<SharedBook>>()[request.Other].Ask(new Script($"record {request.Text}"));
    }
}

[Gate]
public sealed class EntityCopyTests : NotebookTest
{
    [Fact]
    public async Task Each_of_three_nodes_answers_from_its_copy_and_sees_each_acknowledged_write()
    {
        await using var cluster = new MixedCluster { Service = Knobs };
        var ports = Ports.Free(3);
        var nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(node =>
            cluster.StartNodeAsync(app => app.AddEntity<SharedBook>("books", shards: 2), node, ports)));
        var books = Array.ConvertAll(nodes, node => node.Get<Entities<SharedBook>>()["ann"]);

        for (var written = 1; written <= 6; written++)
        {
            await Task.WhenAll(books.Select(UntilCopyAsync));
            await books[written % 3].Ask(new Script("record x"));
            foreach (var book in books)
                Assert.Equal(written, (await PeekAsync(book)).Lines.Count);
        }
    }

    [Theory, InlineData(1), InlineData(4)]
    public async Task A_copy_follows_a_transaction_a_timer_a_large_write_and_an_erasure(int groups)
    {
        Hocon = $"akka.persistence.journal.replicated.groups = {groups}";
        await StartAsync<SharedBook>();

        foreach (var root in (string[])["b1", "b2", "b3", "b4"])
        {
            await UntilCopyAsync(Book());
            await Book(root).Ask(new WriteBoth("ann", root));
            Assert.Equal(root, (await PeekAsync(Book())).Lines[^1]);
        }

        await UntilCopyAsync(Book());
        await RunAsync("soon t record timer");
        await Eventually.TrueAsync("the timer has fired", async () => (await UntilCopyAsync(Book())).Lines[^1] == "timer");
        await RunAsync($"times 3 record {new string('x', 30_000)}");
        Assert.Equal(8, (await PeekAsync(Book())).Lines.Count);
        await RunAsync("erase; record new");
        await UntilCopyAsync(Book());
        await RunAsync("erase");
        Assert.Empty((await PeekAsync(Book())).Lines);
    }

    [Fact]
    public async Task A_caller_gets_its_own_reply_and_context_and_the_owner_answers_a_token()
    {
        await StartAsync<SharedBook>();
        await RunAsync("record a");

        (await UntilCopyAsync(Book())).Lines.Add("of the caller");

        using (CallerContext.Of("user", "bob").Enter())
        {
            var peeked = await UntilCopyAsync(Book());
            Assert.Equal(["a"], peeked.Lines);
            Assert.Equal("bob", peeked.User);
        }

        await Book().Ask(new Peek(), token: "once");
        await RunAsync("record b");
        await UntilCopyAsync(Book());
        Assert.Equal(["a"], (await Book().Ask(new Peek(), token: "once")).Lines);
    }

    [Theory]
    [InlineData("record", "has [ReadsOnly], so it cannot Record")]
    [InlineData("mutate", "State")]
    [InlineData("refuse", "no")]
    public async Task A_marked_handler_that_changes_something_or_refuses_fails_and_leaves_nothing(string deed, string cause)
    {
        await StartAsync<SharedBook>();
        await RunAsync("record a");
        await UntilCopyAsync(Book());

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => Book().Ask(new Peek(deed)));

        Assert.Contains(cause, failure.Message);
        Assert.Equal(deed is "refuse", failure is OperationFailedException { Outcome: Outcome.Failed });
        Assert.Equal(["a"], (await PeekAsync(Book())).Lines);
    }

    [Fact]
    public async Task An_entity_with_the_intent_of_a_transaction_gets_no_copy()
    {
        await StartAsync<SharedBook>();
        await RunAsync("record a");
        await UntilCopyAsync(Book());
        var journal = Journal.Unchecked[0];
        var start = await journal.Entities.ReadStartAsync("books|ann");
        var shard = new TermKey("books", "other");
        var commit = new ByteWriter();
        new EntityCommit { PersistenceId = "books|ann"u8.ToArray(), Head = start.Head, Highest = 1, FirstEvent = 2 }.Write(commit);
        var draft = new Draft(shard, await journal.Transactions.BeginTermAsync(shard), new Content(Upload: 0, Parts: 0, commit.Memory));

        var prepared = await journal.Transactions.PrepareAsync(
            new RunRoot(Run: 1, "books|root", Version: 0), [new JournalPart("books|ann", start.Head.Version, draft)]);

        Assert.True(prepared.IsStored);
        for (var read = 0; read < 200; read++)
            Assert.False((await PeekAsync(Book())).IsOfCopy);
    }

    [Fact]
    public async Task With_commits_by_a_majority_the_owner_answers()
    {
        await StartAsync<SharedBook>(app => app.ConfigureJournal(group => group with { Commit = CommitRule.Majority }));

        for (var read = 0; read < 200; read++)
            Assert.False((await PeekAsync(Book())).IsOfCopy);
    }

    [Fact]
    public async Task The_mark_on_a_handler_that_awaits_refuses_the_start()
    {
        var failure = await Assert.ThrowsAnyAsync<Exception>(() => StartAsync(app => app.AddEntity<Awaiting>("awaiting")));

        Assert.Contains("[ReadsOnly] needs a handler that awaits nothing", failure.Message);
    }

    private static Task<Peeked> PeekAsync(EntityRef book)
    {
        SharedBook.IsCaller = true;
        var reply = book.Ask(new Peek());
        SharedBook.IsCaller = false;
        return reply;
    }

    private static Task<Peeked> UntilCopyAsync(EntityRef book) =>
        new Poller(DiaryApp.Patience, intervalMs: 2).UntilAsync(() => PeekAsync(book), peeked => peeked.IsOfCopy);

    private sealed class Awaiting : Entity<Notes>, IHandlesAsync<Script, Notes>
    {
        protected override Notes Initial => new([]);

        [ReadsOnly]
        public Task<Notes> HandleAsync(Script request) => Task.FromResult(State);

        protected override Notes Apply(Notes state, object change) => state;
    }
}
