using Actors.Carts;
using Actors.Hosting;
using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Hosting;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests;

/// <summary>The plugins' options, on a test node.</summary>
public sealed class PluginOptionsTests
{
    internal static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact, Gate]
    public async Task Options_add_an_event_adapter_and_give_sharding_a_journal_of_its_own()
    {
        var journal = new ReplicatedJournalOptions(false, "shards") { Group = "own", Groups = 2, Timeout = TimeSpan.FromSeconds(90) };
        var snapshots = new ReplicatedSnapshotOptions(false, "shards");
        var shards = new ShardOptions { RememberEntities = true, JournalOptions = journal, SnapshotOptions = snapshots };
        await using var fixture = await MemoryApp.StartAsync(
            akka => akka.WithJournalAndSnapshot(journal, snapshots), app => AddShop(app, shards));

        Assert.Equal("tea", await AddAsync(ActorRegistry.For(fixture.System).Get<Cart>(), "tea"));
        await AwaitCountAsync(fixture.Services, 1);
        var ids = await PersistenceQuery.Get(fixture.System).ReadJournalFor<ReplicatedReadJournal>(journal.QueryPluginId)
            .CurrentPersistenceIds().RunWith(Sink.Seq<string>(), fixture.System.Materializer());
        Assert.NotEmpty(ids);
        Assert.All(ids, id => Assert.Contains("sharding", id));
        Assert.Contains("own-2", fixture.System.GetReplication().Groups.Select(group => group.Value));
        var config = fixture.System.Settings.Config;
        Assert.Equal(JournalPlugins.Replicated.SnapshotStore, config.GetString("akka.persistence.snapshot-store.plugin"));
        Assert.Equal(100, config.GetTimeSpan($"{journal.PluginId}.circuit-breaker.call-timeout").TotalSeconds);
        Assert.Equal(int.MaxValue, config.GetInt($"{journal.PluginId}.circuit-breaker.max-failures"));
        Assert.Equal(30, config.GetTimeSpan($"{JournalPlugins.Replicated.Journal}.timeout").TotalSeconds);
    }

    [Fact]
    public async Task A_wrong_option_fails_the_start_with_its_name()
    {
        var snapshots = new ReplicatedSnapshotOptions { Timeout = TimeSpan.Zero };
        var error = await Assert.ThrowsAsync<ConfigurationException>(() => MemoryApp.StartAsync(akka => akka.WithSnapshot(snapshots)));
        Assert.Equal("akka.persistence.snapshot-store.replicated.timeout must be above 0", error.Message);
    }

    [Fact, Gate]
    public async Task The_services_choose_no_typed_group_among_two_projections()
    {
        await using var fixture = await MemoryApp.StartAsync(
            declare: app => app.AddProjection<ItemCount>("old").AddProjection<ItemCount>("new"));
        var error = Assert.Throws<ConfigurationException>(fixture.Services.GetRequiredService<TypedGroup<string, int>>);
        Assert.StartsWith("several projections fit", error.Message, StringComparison.Ordinal);
    }

    internal static void AddShop(ActorsBuilder app, ShardOptions shards) => app
        .AddProjection<ItemCount>("items", Persistence.Projections.Source.Tag("item"))
        .ConfigureAkka(akka => akka
            .WithJournal(new ReplicatedJournalOptions(), journal => journal.AddWriteEventAdapter<Tagger>("tags", [typeof(Cart.Added)]))
            .WithShardRegion<Cart>("carts", id => Props.Create(() => new Cart(id)), new Cart.Extractor(), shards));

    internal static async Task<string> AddAsync(IActorRef cart, string item) =>
        string.Join(' ', (await cart.Ask<Cart.Contents>(new Cart.Add("7", item), Patience)).Items);

    internal static async Task AwaitCountAsync(IServiceProvider services, int count)
    {
        var items = services.GetRequiredService<TypedGroup<string, int>>();
        await new Poller(Patience, intervalMs: 50).UntilAsync(() => items.QueryAsync("get"), answer => answer == count);
    }

    public sealed class Tagger : IWriteEventAdapter
    {
        public string Manifest(object evt) => "";

        public object ToJournal(object evt) => new Tagged(evt, ["item"]);
    }

    public sealed class ItemCount : StateMachine<string, int>, IProjection<string>
    {
        public string? CommandOf(EventEnvelope envelope) => "add";

        protected override int Apply(string command)
        {
            var counts = Dictionary<string, int>("counts");
            var count = counts.GetValueOrDefault("all");
            return command == "add" ? counts["all"] = count + 1 : count;
        }
    }
}
