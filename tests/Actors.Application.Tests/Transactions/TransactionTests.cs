using Actors.Application.Tests.Durable;
using Actors.Application.Tests.Indexes;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Application.Tests.Transactions;

[Gate]
public sealed class TransactionTests : DealTest
{
    [Theory, MemberData(nameof(Layouts))]
    public async Task Nested_asks_that_meet_at_one_entity_see_each_other_and_are_stored(int groups)
    {
        await StartAsync(groups);

        await DealAsync("ask a record 1, ask c record 2; ask b ask c record 3; all a 4 5 6; unawaited b record 7; copy c");

        await HasAsync("2+3 | 1 4 5 6 | 7 | 2 3", "a", "b", "c");
    }

    [Theory, MemberData(nameof(Layouts))]
    public async Task A_failure_anywhere_stores_no_event_message_timer_or_effect(int groups)
    {
        await StartAsync(groups);
        const string Changes = "record 0; ask a record 1, send c record 2, soon t record 3, emit k record 4";

        foreach (var failure in (string[])["reject", "throw", "ask b record 5, reject", "ask b ask c throw", "unawaited b reject"])
            Assert.NotNull(await Record.ExceptionAsync(() => DealAsync($"{Changes}; {failure}")));

        await HasAsync(" |  |  | ", "a", "b", "c");
        Assert.Empty(Knobs.Seen);
    }

    [Theory, MemberData(nameof(Layouts))]
    public async Task The_messages_timers_and_effects_of_an_asked_entity_are_part_of_it(int groups)
    {
        await StartAsync(groups);

        await DealAsync("ask a send b record message; ask c soon t record timer; ask d emit k record effect");

        await BecomesAsync("b", "message");
        await BecomesAsync("c", "timer");
        await BecomesAsync("d", "effect");
    }

    [Theory, MemberData(nameof(Layouts))]
    public async Task A_caught_failure_leaves_out_its_ask_and_those_below_it(int groups)
    {
        await StartAsync(groups);

        await DealAsync("ask b record 1; try a record x, ask b record y, ask c record z, reject; ask b record 2; try b record v, throw");

        await HasAsync("caught caught |  | 1 2 | ", "a", "b", "c");
    }

    [Theory, MemberData(nameof(Layouts))]
    public async Task A_request_and_an_ask_with_a_token_count_once(int groups)
    {
        await StartAsync(groups);

        for (var repetition = 0; repetition < 2; repetition++)
        {
            await DealAsync("ask a record 1", token: "one");
            await DealAsync("once b record 2; once b record 2");
        }

        await RunAsync("record 2", id: "b", token: "once");
        await HasAsync(" | 1 | 2", "a", "b");
    }

    [Theory, MemberData(nameof(Layouts))]
    public async Task Crossed_transactions_all_succeed_in_one_order(int groups)
    {
        await StartAsync(groups);

        await Task.WhenAll(Enumerable.Range(0, 60).Select(each => DealAsync(
            each % 2 == 0 ? $"ask a record {each}; ask b record {each}" : $"ask b record {each}; ask a record {each}", $"d{each}")));

        Assert.Equal(60, (await RunAsync(id: "a")).Distinct().Count());
        Assert.Equal(await RunAsync(id: "a"), await RunAsync(id: "b"));
    }

    [Theory, MemberData(nameof(Layouts))]
    public async Task A_timer_and_a_message_run_transactions(int groups)
    {
        await StartAsync(groups);

        await Dealer().Ask(new PassDeal("ask a record timer"));
        await Dealer().Ask(new PassDeal("ask b record lost; reject", To: "eve"));
        await Dealer().Ask(new PassDeal("ask b record message", To: "eve"));

        await BecomesAsync("a", "timer");
        await BecomesAsync("b", "message");
        await Eventually.TrueAsync("the message is back", async () => (await LinesAsync()).Contains("returned"));
    }

    [Theory, MemberData(nameof(Layouts))]
    public async Task A_taken_key_fails_the_whole_and_index_rows_come_with_the_commit(int groups)
    {
        await StartAsync(groups);
        await DealAsync("mail ann a; mail bob b");

        foreach (var steps in (string[])["mail cy c; mail di a", "mail cy c; mail di c"])
        {
            var taken = await Assert.ThrowsAsync<OperationFailedException>(() => DealAsync($"ask a record 1; {steps}"));
            Assert.Equal("by-mail", taken.TakenIndex);
        }

        await DealAsync("mail eve c");
        var rows = await App.Get<EntityIndex<ByMail>>().PageAsync(10);
        Assert.Equal(["ann", "bob", "eve"], rows.Items.Select(item => item.Id));
        await HasAsync(" | ", "a");
    }

    [Theory, MemberData(nameof(Layouts))]
    public async Task An_erasure_and_large_events_are_part_of_it(int groups)
    {
        await StartAsync(groups);
        await RunAsync("record secret", id: "a");
        await Assert.ThrowsAsync<OperationFailedException>(() => DealAsync("ask a erase; reject"));
        Assert.Equal(["secret"], await RunAsync(id: "a"));
        var large = new string('x', 40_000);

        await DealAsync($"ask a record 1, erase, record 2; ask a record 3; times 5 ask b# record {large}");

        await HasAsync($" | 2 3 | {large}", "a", "b4");
    }

    [Theory, MemberData(nameof(Layouts))]
    public async Task A_write_after_its_read_runs_the_handler_again(int groups)
    {
        await StartAsync(groups);
        var deal = DealAsync("copy a; doze; ask b record 1");
        await Eventually.TrueAsync("the handler has read", () => !Knobs.Seen.IsEmpty);

        await RunAsync("record new", id: "a");
        Knobs.Go.SetResult();

        Assert.Equal(["new"], await deal);
        await HasAsync("new | 1", "b");
    }

    [Theory, MemberData(nameof(Layouts))]
    public async Task A_read_of_a_held_entity_waits_for_the_end(int groups)
    {
        await StartAsync(groups);
        var deal = DealAsync("ask a record draft; doze; reject");
        await Eventually.TrueAsync("the entity is held", () => !Knobs.Seen.IsEmpty);

        var read = RunAsync(id: "a");
        await RunAsync("record other", id: "b");
        Knobs.Go.SetResult();

        Assert.Empty(await read);
        Assert.Equal(Outcome.Failed, (await Assert.ThrowsAsync<OperationFailedException>(() => deal)).Outcome);
    }

    [Fact]
    public async Task An_entity_that_only_transactions_change_gets_snapshots()
    {
        await StartAsync(groups: 1);
        for (var deal = 0; deal < 25; deal++)
            await DealAsync("times 10 ask a record #");
        await RunAsync(id: "a");
        Knobs = new Knobs();

        await StartAsync(groups: 1);

        Assert.Equal(250, (await RunAsync(id: "a")).Count);
        Assert.InRange(Knobs.Applied, 0, 110);
    }
}
