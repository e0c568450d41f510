using Actors.Application.Tests.Durable;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;

namespace Actors.Application.Tests.Upgrading;

/// <summary>One release after the other on the same data.</summary>
[Gate]
public sealed class UpgradeTests : NotebookTest
{
    private const string Paused = "actors.pause-inboxes = on";
    private const string ReplayFilter = "akka.persistence.journal.replicated.replay-filter.mode = fail";

    [Fact]
    public async Task A_thousand_timers_of_a_replaced_type_wait_for_an_upgrade_that_works_and_then_fire_once()
    {
        string[] ids = [.. Enumerable.Range(0, 10).Select(number => $"guest{number}")];
        Hocon = Paused;
        await StartAsync<OldBar>();
        await Task.WhenAll(ids.Select(id => Book(id).Ask(new Order(Verb.Schedule, Euros: 1, Times: 100))));
        Hocon = "";

        await StartAsync<NewBar>();
        await App.LogsAsync("must wait: NewBar has no handler for SpendV1: implement IHandles for it, or add an Upgrade");
        await StartAsync<NewBar>(app => app.Upgrade<SpendV1, Spend>(_ => throw new CommandRejectedException("no")));
        await App.LogsAsync("must wait: the upgrade of SpendV1 has thrown CommandRejectedException (no): let it return a Spend");
        Assert.All(await Task.WhenAll(ids.Select(id => Book(id).Ask(Order.Look))), tab => Assert.Equal(new Tab(), tab));
        await StartAsync<NewBar>(BarUpgrades.All);

        await BacklogHasAsync(BacklogList.Timers, 0);
        await BacklogHasAsync(BacklogList.Messages, 0);
        await Task.WhenAll(ids.Select(id => HasCentsAsync(id, 100 * 100)));
    }

    [Fact]
    public async Task Waiting_messages_and_effects_and_parked_timers_and_returns_are_upgraded()
    {
        await StartAsync<OldBar>();
        await Book("timer").Ask(new Order(Verb.Schedule, OldBar.Unlucky));
        await Book("return").Ask(new Order(Verb.Send, OldBar.Unlucky));
        await BacklogHasAsync(BacklogList.Parked, 2);
        Hocon = Paused;
        await StartAsync<OldBar>();
        await Book().Ask(new Order(Verb.Send, Euros: 2));
        await Book().Ask(new Order(Verb.Emit, Euros: 3));
        Hocon = "";

        await StartAsync<NewBar>(app => BarUpgrades.All(app.AddEffectHandler<Doubler>("books")));
        await Admin.RunBacklogAsync(Group, BacklogList.Parked);

        await HasCentsAsync("timer", 1300);
        await HasCentsAsync("return", -1300);
        await HasCentsAsync("bob", 200);
        await HasCentsAsync("ann", 600);
    }

    [Fact]
    public async Task An_entity_may_still_send_and_schedule_the_old_type_and_a_caller_may_tell_it()
    {
        await StartAsync<NewBar>(BarUpgrades.All);

        await Book().Ask(new Order(Verb.Send, Euros: 1));
        await Book("bob").Ask(new Order(Verb.Schedule, Euros: 2));
        Book("bob").Tell(new SpendV1(4));

        await HasCentsAsync("bob", 700);
    }

    [Fact]
    public async Task A_token_counts_once_whichever_type_repeats_it()
    {
        await StartAsync<OldBar>();
        await Book().Ask(new SpendV1(1), "before");
        await StartAsync<InterimBar>(BarUpgrades.All);
        await Book().Ask(new SpendV1(2), "old first");
        await Book().Ask(new Spend(300), "new first");

        Assert.Equal(Tab.Of(1), await Book().Ask(new SpendV1(1), "before"));
        Assert.Equal(Tab.Of(1, 2), await Book().Ask(new Spend(200), "old first"));
        Assert.Equal(Tab.Of(1, 2, 3), await Book().Ask(new SpendV1(3), "new first"));
        await RequireReuseAsync(new SpendV1(4), "new first");
        await RequireReuseAsync(new Spend(400), "old first");
        await RequireReuseAsync(new SpendV1(4), "before");
        await RequireReuseAsync(new Spend(400), "before");
        await RequireReuseAsync(Order.Look, "before");
        Assert.Equal(Tab.Of(1), await Book().Ask(new Spend(100), "before"));

        await StartAsync<OldBar>();
        Assert.Equal(Tab.Of(1, 2), await Book().Ask(new SpendV1(2), "old first"));
        await RequireReuseAsync(new SpendV1(4), "old first");
        Assert.Equal(Tab.Of(1, 2, 3), await Book().Ask(Order.Look));

        async Task RequireReuseAsync(IRequest<Tab> request, string token)
        {
            var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => Book().Ask(request, token));
            Assert.Equal(Outcome.TokenReused, refusal.Outcome);
        }
    }

    [Fact]
    public async Task Adding_or_removing_an_upgrade_outdates_a_snapshot_but_another_order_does_not()
    {
        const int Events = 100;
        var many = new Order(Verb.Record, Euros: 1, Events);
        await StartAsync<OldBar>();
        await Book().Ask(many);

        Assert.Equal(0, await ReplayedAsync<OldBar>(_ => { }));
        Assert.Equal(Events, await ReplayedAsync<NewBar>(BarUpgrades.All));
        await Book().Ask(many);
        Assert.Equal(0, await ReplayedAsync<NewBar>(app => Array.ForEach([.. BarUpgrades.Each.Reverse()], upgrade => upgrade(app))));
        Assert.Equal(2 * Events, await ReplayedAsync<OldBar>(_ => { }));
    }

    [Fact]
    public async Task A_failing_upgrade_stores_nothing_and_holds_an_entity_and_a_projection_until_it_is_mended()
    {
        const string Line = "the upgrade of SpentV1 has returned null: let it return a Spent for each value";
        await StartAsync<OldBar>();
        await Book().Ask(new SpendV1(1));

        await StartAsync<NewBar>(app => AddWatcher(app).Upgrade<SpentV1, Spent>(_ => null!));
        Assert.Contains($"event 1 of 'book-ann' cannot be read: {Line}", await FailureAsync("ann", Order.Look));
        Assert.Contains(Line, await FailureAsync("bob", new Order(Verb.Record, Euros: 2)));
        await Eventually.TrueAsync("the projection has failed", () =>
            App.Log.Any(line => line.Text.Contains("watcher") && line.Text.Contains(Line)));
        await StartAsync<NewBar>(app => BarUpgrades.All(AddWatcher(app)));

        Assert.Equal(Tab.Of(1), await Book().Ask(Order.Look));
        Assert.Equal(new Tab(), await Book("bob").Ask(Order.Look));
        await Book().WaitForProjectionAsync("watcher");
        Assert.Equal([new Spent(100)], Knobs.Seen);

        static ActorsBuilder AddWatcher(ActorsBuilder app) => app.AddProjection<Watcher>("watcher");
    }

    [Theory]
    [InlineData("")]
    [InlineData(ReplayFilter)]
    public async Task An_ordinary_actor_recovers_upgraded_events_or_stops_and_cannot_persist_an_old_one(string hocon)
    {
        Hocon = hocon;
        await StartAsync<OrdinaryBar>();
        await Book().Ask(new Order(Verb.Record, Euros: 1));
        await Book().Ask(new Order(Verb.Record, Euros: 2, Version: 3));

        await StartAsync<OrdinaryBar>(app => app.Upgrade<SpentV1, Spent>(_ => throw new FormatException("odd")));
        Assert.Contains("the upgrade of SpentV1 has thrown FormatException (odd)", await FailureAsync("ann", Order.Look));
        await StartAsync<OrdinaryBar>(BarUpgrades.All);

        Assert.Contains("SpentV1 has an upgrade, and is not stored: persist Spent", await FailureAsync("bob", new Order(Verb.Record, 1)));
        Assert.Equal(Tab.Of(1, 2, 3), await Book().Ask(new Order(Verb.Record, Euros: 3, Version: 3)));
    }

    [Fact]
    public async Task A_snapshot_that_stands_for_deleted_events_is_upgraded_and_never_dropped()
    {
        await StartAsync<OrdinaryBar>();
        await Book().Ask(new Order(Verb.Record, Euros: 5));
        await Book().Ask(new Order(Verb.Compact));

        await StartAsync<OrdinaryBar>(UpgradeTab);
        Assert.Equal(Tab.Of(5), await Book().Ask(Order.Look));
        await StartAsync<NewBar>(UpgradeTab);
        await Book().Ask(new Spend(100));
        await StartAsync<NewBar>(BarUpgrades.All);

        Assert.Equal(Tab.Of(5, 1), await Book().Ask(Order.Look));
        await App.LogsAsync("or from before an upgrade");

        static void UpgradeTab(ActorsBuilder app) => app.Upgrade<TabV1, Tab>(old => Tab.Of(old.Euros));
    }

    [Theory]
    [InlineData("")]
    [InlineData(ReplayFilter)]
    public async Task An_upgrade_continues_where_an_event_adapter_ends(string hocon)
    {
        Hocon = $$"""
            {{hocon}}
            akka.persistence.journal.replicated {
              event-adapters.cents = "{{typeof(ToCents).AssemblyQualifiedName}}"
              event-adapter-bindings."{{typeof(SpentV1).AssemblyQualifiedName}}" = cents
            }
            """;
        await StartAsync<OrdinaryBar>();
        await Book().Ask(new Order(Verb.Record, Euros: 2));

        await StartAsync<OrdinaryBar>(BarUpgrades.Each[0]);
        Assert.Equal(Tab.Of(2), await Book().Ask(Order.Look));
        await StartAsync<NewBar>(BarUpgrades.Each[0]);
        Assert.Equal(Tab.Of(2), await Book().Ask(Order.Look));
    }

    private async Task<int> ReplayedAsync<TBar>(Action<ActorsBuilder> upgrades) where TBar : class
    {
        Knobs = new Knobs();
        await StartAsync<TBar>(upgrades);
        await Book().Ask(Order.Look);
        return Knobs.Applied;
    }

    private async Task<string> FailureAsync(string id, Order order) =>
        (await Assert.ThrowsAsync<EntityFailedException>(() => Book(id).Ask(order))).Message;

    private Task HasCentsAsync(string id, long cents) =>
        Eventually.TrueAsync($"{id} has {cents} cents", async () => (await Book(id).Ask(Order.Look)).Cents == cents);

    /// <summary>Its result still has the old type.</summary>
    private sealed class Doubler : IEffectHandler<Spend, SpendV1>
    {
        public Task<SpendV1?> HandleAsync(Effect<Spend> effect, CancellationToken cancellation) =>
            Task.FromResult<SpendV1?>(new SpendV1((int)(2 * effect.Value.Cents / 100)));
    }

    [KeepsNoPersonalData]
    private sealed class Watcher(Knobs knobs) : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            knobs.Seen.Enqueue(envelope.Event);
            return Task.CompletedTask;
        }
    }

    private sealed class ToCents : IReadEventAdapter
    {
        public IEventSequence FromJournal(object evt, string manifest) => EventSequence.Single(new SpentV2(100L * ((SpentV1)evt).Euros));
    }
}
