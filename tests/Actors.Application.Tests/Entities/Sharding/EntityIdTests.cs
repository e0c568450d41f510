using Actors.TestKit;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Util;
using CsCheck;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Application.Tests;

/// <summary>Ids come from URLs, so none may harm a shard.</summary>
public sealed class EntityIdTests
{
    private static readonly string[] NamesOfAkka = ["RememberEntitiesStore", "RememberEntitiesStarter", "HandOffStopper"];

    [Fact]
    public void An_id_has_the_shard_that_Akka_gives_it() => Gen.Select(Gen.String[1, 40], Gen.Int[1, 500]).Sample((id, shards) =>
        new EntityIds("Cart", shards).ShardId(id) == HashCodeMessageExtractor.Create(shards, _ => null).ShardId(id));

    [Fact]
    public void The_id_with_the_lowest_hash_has_a_shard()
    {
        const string Id = "mdzhbaaagq";

        Assert.Equal(int.MinValue, MurmurHash.StringHash(Id));
        Assert.Equal("0", new EntityIds("Cart", 50).ShardId(Id));
    }

    [Fact]
    public void An_id_with_half_a_character_is_refused() => Assert.Throws<ArgumentException>(() => EntityIds.Check("Cart", "a\ud800"));

    [Fact, Gate]
    public async Task The_names_of_a_shards_own_actors_are_refused_and_the_shard_has_no_others()
    {
        await using var app = await EntityApp.StartAsync<Siblings>(new ShardOptions { RememberEntities = true });
        var entities = app.Get<Entities<Siblings>>();

        foreach (var id in NamesOfAkka)
        {
            var refusal = await Assert.ThrowsAsync<ArgumentException>(() => entities[id].Ask(new Read()));
            Assert.Contains("cannot have the id", refusal.Message);
        }

        Assert.Equal(["RememberEntitiesStore", "ann"], await entities["ann"].Ask(new Read()));
    }

    [Fact, Gate]
    public async Task An_id_that_collides_only_with_remembered_entities_works_without_them()
    {
        await using var app = await EntityApp.StartAsync<Siblings>();

        Assert.Equal([NamesOfAkka[0]], await app.Get<Entities<Siblings>>()[NamesOfAkka[0]].Ask(new Read()));
    }

    [Fact, Gate]
    public async Task A_shard_that_has_stored_such_an_id_starts_its_other_entities_and_forgets_it()
    {
        var (store, options) = (new TestStore(), new ShardOptions { RememberEntities = true });
        await using (var released = await StartWithAkkasExtractorAsync(store, options))
        {
            var region = released.Get<ActorRegistry>().Get<Siblings>();
            await region.Ask(new ShardingEnvelope("ann", new Read()), DiaryApp.Patience);
            region.Tell(new ShardingEnvelope(NamesOfAkka[0], new Read()));
            await released.LogsAsync("is not unique");
        }

        await using var app = await EntityApp.StartAsync<Siblings>(options, store: store);
        var entities = app.Get<Entities<Siblings>>();

        await Eventually.TrueAsync("the shard has started ann, and has forgotten the id", async () =>
            (await entities["bob"].AskRepeating(new Read())).Contains("ann") && await StoredIdsAsync(entities.Region) == 2);
        Assert.DoesNotContain(app.Log, line => line.Level is LogLevel.Error);
    }

    [Fact, Gate]
    public async Task A_node_without_the_role_of_an_entity_needs_none_of_its_services()
    {
        await using var app = await EntityApp.StartAsync<Demanding>(new ShardOptions { Role = "back-end" });

        Assert.Equal("entitiesProxy", app.Get<Entities<Demanding>>().Region.Path.Name);
    }

    private static async Task<int> StoredIdsAsync(IActorRef region) =>
        (await region.Ask<ShardRegionStats>(GetShardRegionStats.Instance)).Stats.Values.Sum();

    private static async Task<DiaryApp> StartWithAkkasExtractorAsync(TestStore store, ShardOptions options)
    {
        options.StateStoreMode = StateStoreMode.DData;
        var extractor = HashCodeMessageExtractor.Create(1, _ => null);
        var app = new DiaryApp("Production", [], builder => builder
            .AddActors("diary", all => all.ConfigureAkka(akka =>
                akka.WithShardRegion<Siblings>("entities", _ => Props.Create<Siblings>(), extractor, options)))
            .Services.AddTestNode(store));
        await app.StartAsync();
        return app;
    }

    /// <summary>Answers with the names of all children of its shard.</summary>
    private sealed class Siblings : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(
            ((ActorRefWithCell)Context.Parent).Children.Select(child => child.Path.Name).Order(StringComparer.Ordinal).ToArray());
    }

    private sealed class Demanding(Uri gateway, Entities<Siblings> notAdded) : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell($"{gateway} {notAdded}");
    }
}
