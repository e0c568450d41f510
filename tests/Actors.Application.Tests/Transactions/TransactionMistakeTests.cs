using Actors.Application.Tests.Durable;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Application.Tests.Transactions;

[Gate]
public sealed class TransactionMistakeTests : DealTest
{
    [Theory, MemberData(nameof(Layouts))]
    public async Task It_may_change_a_hundred_entities_and_read_a_thousand(int groups)
    {
        await StartAsync(groups);

        var changed = await Assert.ThrowsAsync<OperationFailedException>(() => DealAsync("times 100 ask b# record lost"));
        var read = await Assert.ThrowsAsync<OperationFailedException>(() => DealAsync("times 1000 ask b# see it"));
        await DealAsync("record 1; times 99 ask b# record 2; times 999 ask b# see it");

        Assert.Equal((Outcome.Failed, Outcome.Failed), (changed.Outcome, read.Outcome));
        Assert.Contains("may change 100 entities: use Send", changed.Message);
        Assert.Contains("may read 1000 entities: use Send", read.Message);
        await HasAsync("1 | 2 | 2 | ", "b0", "b98", "b99");
    }

    [Theory]
    [InlineData("ordinary", "cannot take part in a transaction")]
    [InlineData("self", "a cycle of asks")]
    [InlineData("publish", "emit an effect")]
    [InlineData("ask b ask c ask b record x", "Notebook 'b'")]
    public async Task What_cannot_be_undone_or_waits_for_itself_fails_with_its_cause(string step, string cause)
    {
        await StartAsync(groups: 1, app => app.AddEntity<OrdinaryNotebook>("ordinary", shards: 2).AddTopic<DealNews>("news"));

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => DealAsync($"ask a record 1; {step}"));

        Assert.Contains(cause, failure.Message);
        Assert.Equal(" |  | ", await LinesAsync("a", "b"));
    }

    [Theory]
    [InlineData("unawaited b reject; ask a record 1")]
    [InlineData("any b reject; ask a record 1")]
    [InlineData("try c reject; unawaited b reject; ask a record 1")]
    [InlineData("ask a record 1; parallel b+c+d take 20, reject")]
    public async Task A_refusal_that_no_handler_has_caught_reaches_the_caller(string steps)
    {
        await StartAsync(groups: 1);

        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => DealAsync(steps));

        Assert.Equal(Outcome.Failed, refusal.Outcome);
        Assert.Equal(" | ", await LinesAsync("a"));
    }

    [Fact]
    public async Task A_handler_that_exceeds_its_time_frees_its_entities()
    {
        Knobs = new Knobs { HandlerTimeout = TimeSpan.FromSeconds(2) };
        await StartAsync(groups: 1);

        await Assert.ThrowsAnyAsync<Exception>(() => DealAsync("ask a record 1; wait"));

        Assert.Equal(["2"], await RunAsync("record 2", id: "a"));
    }

    [Fact]
    public async Task A_handler_without_the_mark_keeps_its_ask_and_the_log_names_the_mark()
    {
        await StartAsync(groups: 1);

        await Assert.ThrowsAsync<OperationFailedException>(() => RunAsync("ask a record 1; reject", id: "b"));

        Assert.Equal(["1"], await RunAsync(id: "a"));
        await Eventually.TrueAsync("the log has the advice", () => App.Log.Any(line => $"{line}".Contains("mark it with [Transactional]")));
    }

    [Fact]
    public async Task The_mark_on_another_method_refuses_the_start()
    {
        var failure = await Assert.ThrowsAnyAsync<Exception>(() => StartAsync(groups: 1, app => app.AddEntity<Mismarked>("mismarked")));

        Assert.Contains("Help is no handler, so its [Transactional] does nothing", failure.Message);
    }

    [Fact]
    public async Task An_ask_in_a_task_that_nobody_awaits_or_outside_the_flow_refuses_the_start()
    {
        var unawaited = await Assert.ThrowsAnyAsync<Exception>(() => StartAsync(groups: 1, app => app.AddEntity<Forgetful>("careless")));
        var outside = await Assert.ThrowsAnyAsync<Exception>(() => StartAsync(groups: 1, app => app.AddEntity<Detached>("careless")));

        Assert.Contains("Forgetful.HandleAsync does not await the work that calls Ask", unawaited.Message);
        Assert.Contains("Detached.HandleAsync calls SuppressFlow", outside.Message);
    }

    private sealed class Forgetful(Entities<Notebook> books) : Entity<Notes>, IHandlesAsync<Script, Notes>
    {
        protected override Notes Initial => new([]);

        [Transactional]
        public Task<Notes> HandleAsync(Script request)
        {
            _ = PassOnAsync(request);
            return books["b"].Ask(request);
        }

        protected override Notes Apply(Notes state, object change) => state;

        private async Task PassOnAsync(Script request) => await books["a"].Ask(request);
    }

    private sealed class Detached(Entities<Notebook> books) : Entity<Notes>, IHandlesAsync<Script, Notes>
    {
        protected override Notes Initial => new([]);

        [Transactional]
        public Task<Notes> HandleAsync(Script request)
        {
            using (ExecutionContext.SuppressFlow())
                return Task.Run(() => books["a"].Ask(request));
        }

        protected override Notes Apply(Notes state, object change) => state;
    }

    private sealed class Mismarked : Entity<Notes>, IHandles<Script, Notes>
    {
        protected override Notes Initial => new([]);

        public Notes Handle(Script request) => Help();

        protected override Notes Apply(Notes state, object change) => state;

        [Transactional]
        private Notes Help() => State;
    }
}
