using System.Runtime.Serialization;
using System.Text;
using Actors.Application.Tests.Durable;

namespace Actors.Application.Tests.Unions;

/// <summary>A union that is an event, a state, a message, an effect or a reply travels and is stored as its case.</summary>
public sealed class UnionEntityTests : NotebookTest
{
    private static readonly Payment ByCard = new Card(5);

    [Fact]
    public async Task Each_case_of_a_reply_arrives_and_the_state_survives_a_restart()
    {
        await StartAsync<Till>();

        Assert.Equal(new Declined("shut"), (await Book().Ask(new Sell(5, ByCard))).Value);
        Assert.Equal(new Trading(0), (await Book().Ask(new OpenTill())).Value);
        Assert.Equal(new Accepted("cash"), (await Book().Ask(new Sell(2, "cash"))).Value);
        Assert.Equal(new Accepted(ByCard), (await Book().Ask(new Sell(5, ByCard), "token")).Value);
        await StartAsync<Till>();

        Assert.Equal(new Accepted(ByCard), (await Book().Ask(new Sell(5, ByCard), "token")).Value);
        Assert.Equal(new Trading(7, ByCard), (await Book().Ask(new Look())).Value);
    }

    [Fact, Gate]
    public async Task Messages_timers_effects_results_and_returns_reach_the_handler_of_their_union()
    {
        await StartAsync<Till>(app => app.AddEffectHandler<Printer>("books"));

        Assert.Equal(4L, (await Book().Ask(new Spread("bob"))).Value);
        Book("bob").Tell(new TillMessage(new Refund(20)));

        await HasCentsAsync("ann", -1_110);
        await HasCentsAsync("bob", -21);
    }

    [Fact, Gate]
    public async Task A_release_with_declared_events_and_one_without_them_read_each_other()
    {
        await StartAsync<PlainTill>();
        Assert.Equal(5L, (await Book().Ask(new Sell(5, ByCard))).Value);

        await StartAsync<Till>();
        await Book().Ask(new Sell(2, "cash"));
        await HasCentsAsync("ann", 7);

        await StartAsync<PlainTill>();
        await HasCentsAsync("ann", 7);
    }

    [Fact, Gate]
    public async Task The_journal_has_the_name_and_the_JSON_of_the_case_and_its_tags()
    {
        await StartAsync<Till>();
        await Book().Ask(new OpenTill());
        await Book().Ask(new Sell(5, ByCard));
        var journal = await Journal.ReaderAsync("till-ann");

        var stored = await journal.ReplayAsync("till-ann", 1, 2, long.MaxValue).ToListAsync();

        Assert.Equal(["openings"], stored[0].Event.Tags);
        var bytes = Encoding.UTF8.GetString((await journal.FindBytesAsync(stored[1].Event.Content))!.Value.Span);
        Assert.EndsWith("""till-sold{"Cents":5,"With":{"Cents":5}}""", bytes, StringComparison.Ordinal);
    }

    [Fact, Gate]
    public async Task A_union_as_the_state_gets_snapshots()
    {
        await StartAsync<Till>();
        await Book("counted").Ask(new OpenTill());
        for (var sale = 0; sale < 105; sale++)
            await Book("counted").Ask(new Sell(1, ByCard));
        await StartAsync<Till>();
        var before = Till.Applied;

        Assert.Equal(new Trading(105, ByCard), (await Book("counted").Ask(new Look())).Value);

        Assert.Equal(6, Till.Applied - before);
    }

    [Fact, Gate]
    public async Task An_ordinary_actor_may_answer_with_a_union_but_neither_gets_nor_stores_one()
    {
        await StartAsync<OrdinaryTill>(app => app.RequireNames = false);

        Assert.Equal(new Trading(7), (await Book().Ask(new Look())).Value);
        Assert.Equal(new Shut(), (await Book().Ask(new OpenTill())).Value);
        Assert.Contains("pass its Value", Assert.Throws<SerializationException>(() => Book().Tell(new TillMessage(new Bounce()))).Message);
        var unstored = await Assert.ThrowsAsync<EntityFailedException>(() => Book().Ask(new Sell(1, ByCard)));
        Assert.Contains("TillEvent is a union", unstored.Message);
    }

    [Fact, Gate]
    public async Task A_client_node_and_a_thin_client_get_unions_from_another_node()
    {
        await using var cluster = new MixedCluster();
        var onRole = new Akka.Cluster.Hosting.ShardOptions { Role = "tills" };
        await cluster.StartNodeAsync(app => app.AddEntity<Till>("tills", onRole).AddEntity<OrdinaryTill>("ordinary", onRole));
        await cluster.StartClientAsync(
            app => app.AddEntity<Till>("tills", onRole).AddEntity<OrdinaryTill>("ordinary", onRole), "akka.cluster.roles = [tills]");
        var thin = await cluster.StartThinClientAsync();
        var till = thin.Get<Entities<ITills>>()["ann"];

        await till.Ask(new OpenTill());
        till.Tell(new TillMessage(new Refund(2)));

        Assert.Equal(new Accepted(ByCard), (await till.Ask(new Sell(5, ByCard))).Value);
        await Eventually.TrueAsync("the refund has come", async () => await till.Ask(new Look()) is Trading { Cents: 3 });
        Assert.Equal(new Trading(7), (await thin.Get<Entities<IOrdinaryTills>>()["ann"].Ask(new Look())).Value);
    }

    [Fact]
    public async Task A_test_without_a_host_takes_unions_and_shows_their_cases()
    {
        var test = new EntityTest<TillState>(new Till()).Given(new TillEvent(new Opened()), new Sold(3, "cash"));

        var sale = await test.WhenAsync(new Sell(5, ByCard));
        var spread = await test.WhenAsync(new Spread("bob"));
        await test.WhenAsync(new TillMessage(new Refund(1)));
        await test.WhenReturnedAsync("tills", spread.Messages[1], "bounced");

        Assert.Equal([new Sold(5, ByCard)], sale.Events);
        Assert.Equal(new Accepted(ByCard), sale.Reply);
        Assert.Equal([new Refund(1), new Bounce()], spread.Messages.Select(sent => sent.Message));
        Assert.Equal([new PrintReceipt(100)], spread.Effects);
        Assert.Equal(new Trading(-993, ByCard), test.State.Value);
    }

    [Fact]
    public void A_stored_event_that_is_no_case_fails_the_recovery_and_an_empty_union_is_no_event()
    {
        var test = new EntityTest<TillState>(new Till());

        Assert.Contains("Shut is no TillEvent", Assert.Throws<InvalidOperationException>(() => test.Given(new Shut())).Message);
        Assert.Contains("the TillEvent is empty", Assert.Throws<ArgumentException>(() => test.Given(default(TillEvent))).Message);
    }

    private Task HasCentsAsync(string id, long cents) => Eventually.TrueAsync(
        $"{id} has {cents} cents", async () => await Book(id).Ask(new Look()) is Trading trading && trading.Cents == cents);

    [Name("tills")]
    public interface ITills;

    [Name("ordinary")]
    public interface IOrdinaryTills;
}
