using Actors.Application.Tests.Durable;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Cluster.Hosting;
using Akka.Configuration;

namespace Actors.Application.Tests.Upgrading;

/// <summary>Members with different releases in one cluster.</summary>
[Gate]
public sealed class UpgradeRollOutTests : IAsyncLifetime, IAsyncDisposable
{
    private const string Role = "akka.cluster.roles = [bars]";

    private static readonly ShardOptions OnRole = new() { Role = "bars" };

    private readonly MixedCluster _cluster = new() { Service = new Knobs() };

    public Task InitializeAsync() => _cluster.StartNodeAsync(_ => { });

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    [Fact]
    public async Task An_old_front_end_loses_no_call_in_a_roll_out_a_rollback_and_the_last_roll_out()
    {
        var host = await StartAsync<OldBar>(_ => { });
        var bars = (await _cluster.StartClientAsync(app => app.AddEntity<OldBar>("bars", OnRole, shards: 2))).Get<Entities<OldBar>>();
        using var stop = new CancellationTokenSource();
        var guests = ((string[])["ann", "cy", "dan"]).Select(id => new Guest(bars[id])).ToList();
        var load = Task.WhenAll(guests.Select(guest => guest.SpendAsync(stop.Token)));

        await ReplaceAsync<InterimBar>(BarUpgrades.All);
        await ReplaceAsync<OldBar>(_ => { });
        await ReplaceAsync<InterimBar>(BarUpgrades.All);
        await ReplaceAsync<NewBar>(BarUpgrades.All);

        await stop.CancelAsync();
        await load;

        async Task ReplaceAsync<TBar>(Action<ActorsBuilder> upgrades) where TBar : class
        {
            var next = await StartAsync<TBar>(upgrades);
            await _cluster.StopAsync(host);
            host = next;

            // So each release leaves a snapshot.
            var goal = guests.Max(guest => guest.Calls) + 101;
            await Eventually.TrueAsync("each guest has called", () => load.IsFaulted || guests.TrueForAll(guest => guest.Calls > goal));
        }
    }

    [Fact]
    public async Task A_token_in_the_other_type_waits_for_a_node_with_the_upgrade_which_tells_a_repetition_from_another_request()
    {
        var host = await StartAsync<BarWithBothHandlers>(_ => { });
        var old = await FrontEndAsync(_ => { });
        var upgraded = await FrontEndAsync(BarUpgrades.All);
        await old.Ask(new SpendV1(1), "old first");
        await upgraded.Ask(new Spend(200), "new first");

        await Task.WhenAll(RequireWaitAsync(upgraded, new Spend(900), "old first"), RequireWaitAsync(old, new SpendV1(9), "new first"));

        await StartAsync<BarWithBothHandlers>(BarUpgrades.All);
        await _cluster.StopAsync(host);
        Assert.Equal(Tab.Of(1), await upgraded.Ask(new Spend(100), "old first", DiaryApp.Patience));
        Assert.Equal(Tab.Of(1, 2), await old.Ask(new SpendV1(2), "new first", DiaryApp.Patience));
        Assert.Equal(Outcome.TokenReused, (await FailureOfAsync(upgraded, new Spend(900), "old first")).Outcome);
        Assert.Equal(Outcome.TokenReused, (await FailureOfAsync(old, new SpendV1(9), "new first")).Outcome);
        Assert.Equal(Tab.Of(1, 2), await old.Ask(Order.Look));

        static Task<OperationFailedException> FailureOfAsync(EntityRef bar, IRequest<Tab> request, string token) =>
            Assert.ThrowsAsync<OperationFailedException>(() => bar.Ask(request, token));

        static async Task RequireWaitAsync(EntityRef bar, IRequest<Tab> request, string token)
        {
            var failure = await Assert.ThrowsAsync<Akka.Actor.AskTimeoutException>(() => bar.Ask(request, token, TimeSpan.FromSeconds(3)));
            Assert.Contains("only a node with the Upgrade can compare them", failure.Message, StringComparison.Ordinal);
        }

        async Task<EntityRef> FrontEndAsync(Action<ActorsBuilder> upgrades)
        {
            var app = await _cluster.StartClientAsync(all => upgrades(all.AddEntity<BarWithBothHandlers>("bars", OnRole, shards: 2)));
            return app.Get<Entities<BarWithBothHandlers>>()["ann"];
        }
    }

    [Fact]
    public async Task A_thin_client_refuses_an_upgrade_because_it_would_not_act()
    {
        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => _cluster.StartThinClientAsync(BarUpgrades.All));

        Assert.Contains("call it in AddActors on the nodes", refusal.Message);
    }

    private async Task<DiaryApp> StartAsync<TBar>(Action<ActorsBuilder> upgrades) where TBar : class
    {
        var app = await _cluster.StartClientAsync(all => upgrades(all.AddEntity<TBar>("bars", OnRole, shards: 2)), Role);
        await MixedCluster.UpAsync(app);
        return app;
    }

    private sealed class BarWithBothHandlers(Knobs knobs) : NewBar(knobs), IHandles<SpendV1, Tab>
    {
        public Tab Handle(SpendV1 request) => Handle(new Spend(100L * request.Euros));
    }

    private sealed class Guest(EntityRef bar)
    {
        public int Calls { get; private set; }

        public async Task SpendAsync(CancellationToken stop)
        {
            for (var expected = new Tab(); !stop.IsCancellationRequested; Calls++)
            {
                var euros = Calls % OldBar.Unlucky;
                expected = expected.With(100L * euros);
                Assert.Equal(expected, await bar.Ask(new SpendV1(euros), $"call {Calls}", cancellation: CancellationToken.None));
            }
        }
    }
}
