using Actors.Replication.Operations;
using Akka.Cluster.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests.Durable;

/// <summary>Entities on client nodes, whose journal is on a node that knows nothing of them.</summary>
[Gate]
public sealed class EntityClusterTests : IAsyncLifetime, IAsyncDisposable
{
    private const string Role = "akka.cluster.roles = [books]";

    private static readonly ShardOptions OnRole = new() { Role = "books" };

    private readonly MixedCluster _cluster = new() { Service = new Knobs() };

    public Task InitializeAsync() => _cluster.StartNodeAsync(_ => { });

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    [Fact]
    public async Task A_client_node_fetches_its_messages_timers_and_effects()
    {
        var client = await _cluster.StartClientAsync(
            app => app.AddEntity<Notebook>("books", OnRole).AddEffectHandler<Errands>("books"), Role);
        var books = client.Get<Entities<Notebook>>();

        await books["ann"].Ask(new Script("send bob soon timer emit key record end"));

        await Eventually.TrueAsync("the result has come", async () => (await books["bob"].Ask(new Script())).Lines is ["end"]);
    }

    [Fact]
    public async Task In_a_conversion_an_ordinary_actor_gets_each_ask_once_and_no_token()
    {
        var old = await _cluster.StartClientAsync(app => app.AddEntity<OrdinaryNotebook>("books", OnRole, shards: 1), Role);
        var oldCaller = await _cluster.StartClientAsync(app => app.AddEntity<OrdinaryNotebook>("books", OnRole, shards: 1));
        await old.Get<Entities<OrdinaryNotebook>>()["ann"].Ask(new Script("record a"));
        var converted = await _cluster.StartClientAsync(app => app.AddEntity<Notebook>("books", OnRole, shards: 1), Role);
        var book = converted.Get<Entities<Notebook>>()["ann"];

        Assert.Equal(["a", "b"], (await book.Ask(new Script("record b"))).Lines);
        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => book.Ask(new Script("record c"), "token"));
        Assert.Contains("finish the roll-out", refusal.Message);

        await MixedCluster.UpAsync(converted);
        await _cluster.StopAsync(old);
        Assert.Equal(["a", "b", "c"], (await book.Ask(new Script("record c"), "token")).Lines);
        Assert.Equal(["a", "b", "c", "d"], (await oldCaller.Get<Entities<OrdinaryNotebook>>()["ann"].Ask(new Script("record d"))).Lines);
    }
}
