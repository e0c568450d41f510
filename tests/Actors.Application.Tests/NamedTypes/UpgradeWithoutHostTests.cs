using Actors.Application.Tests.Durable;
using Actors.EntityRuntime;
using Actors.Hosting.NamedTypes;
using Actors.Typed;
using Akka.Configuration;

namespace Actors.Application.Tests.Upgrading;

public sealed class UpgradeWithoutHostTests
{
    [Fact]
    public void A_wrong_declaration_is_refused_in_one_line()
    {
        Assert.Equal("SpentV1 has two upgrades, to SpentV2 and to Spent: keep one", RefusalOf<SpentV1, Spent>());
        Assert.StartsWith("the upgrades lead from Spent to SpentV1 to SpentV2 to Spent: ", RefusalOf<Spent, SpentV1>());
        Assert.StartsWith("the upgrades lead from Spent to Spent: ", RefusalOf<Spent, Spent>());
        Assert.StartsWith("the upgrade of Unnamed to Spent: Unnamed has no declared name: ", RefusalOf<Unnamed, Spent>());
        Assert.StartsWith("the upgrade of Spent to Unnamed: Unnamed has no declared name: ", RefusalOf<Spent, Unnamed>());
        Assert.StartsWith("the upgrade of Spent to IDisposable: IDisposable has no instances: ", RefusalOf<Spent, IDisposable>());
        Assert.Contains("changes the reply that old callers expect: give Script IRequest<Tab>", RefusalOf<Spend, Script>());

        static string RefusalOf<TOld, TNew>() where TOld : notnull where TNew : notnull
        {
            var app = new ActorsBuilder(isNewApplication: true);
            BarUpgrades.All(app);
            return Assert.Throws<ConfigurationException>(() => app.Upgrade<TOld, TNew>(_ => default!)).Message;
        }
    }

    [Fact]
    public void Without_an_upgrade_a_snapshot_keeps_its_hash() =>
        Assert.Equal(4902255574397245120, new StateShape(typeof(Tab), [typeof(Tab)], StateJson.Default, new Upgrades()).Hash);

    [Fact]
    public async Task A_test_of_an_entity_upgrades_its_events_requests_and_returns()
    {
        var test = new EntityTest<Tab>(new InterimBar(new Knobs())).WithUpgrades(BarUpgrades.All).Given(new SpentV1(1), new SpentV2(200));

        var outcome = await test.WhenAsync(new SpendV1(3));
        await Assert.ThrowsAsync<InvalidCastException>(() => test.WhenAsync(new Order(Verb.Emit)));
        await test.WhenReturnedAsync("books", (await test.WhenAsync(new Order(Verb.Send, Euros: 4))).Messages.Single(), "no");

        Assert.Equal([new SpentV1(3)], outcome.Events);
        Assert.Equal(Tab.Of(1, 2, 3, -4), test.State);
        Assert.Throws<InvalidOperationException>(() => test.WithUpgrades(_ => { }));
    }

    [Fact]
    public async Task The_code_for_an_old_type_itself_wins_over_the_upgrade_but_that_for_a_base_type_does_not()
    {
        var test = new EntityTest<string>(new Picky()).WithUpgrades(BarUpgrades.All);

        await test.WhenAsync(new SpentV1(1));
        await test.WhenAsync(new SpendV1(1));
        await test.WhenReturnedAsync("books", new SentMessage(typeof(Picky), "bob", new SpentV1(1)), "no");

        Assert.Equal("exactly SpentV2; any Spend; SpentV1 or Spent; ", test.State);
    }

    [Fact]
    public async Task An_upgrade_that_gives_another_result_each_time_fails_the_write()
    {
        var rate = 100;
        var test = new EntityTest<Tab>(new InterimBar(new Knobs())).WithUpgrades(app => app.Upgrade<SpentV1, Spent>(_ => new(rate++)));

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => test.WhenAsync(new Spend(100)));

        Assert.Contains("has another value after a replay", failure.Message);
    }

    private sealed class Picky : Entity<string>, IHandles<SpentV2>, IHandles<object>
    {
        protected override string Initial => "";

        public void Handle(SpentV2 message) => Record("exactly SpentV2");

        public void Handle(object message) => Record($"any {message.GetType().Name}");

        protected override void OnReturned(ReturnedMessage message) =>
            Record($"{message.Read<SpentV1>().GetType().Name} or {message.Read<object>().GetType().Name}");

        protected override string Apply(string state, object change) => $"{state}{change}; ";
    }
}
