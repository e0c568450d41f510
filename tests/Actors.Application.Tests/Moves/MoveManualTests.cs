using System.Collections.Concurrent;
using Actors.Application.Tests.Durable;
using Actors.Application.Tests.Indexes;
using Actors.Application.Tests.Transactions;
using Actors.Hosting;
using Actors.Persistence.Projections;
using Actors.Replication;
using Actors.Typed;
using Akka.Hosting;
using Akka.Persistence.Hosting;
using Akka.Persistence.Query;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Customer = Actors.Application.Tests.Indexes.Customer;

namespace Actors.Application.Tests.Moves;

/// <summary>The steps of "Move to more groups" in the manual, on nodes with disks, and only with public calls.</summary>
public sealed class MoveManualTests : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actors-move-");
    private readonly Mailbox _mailbox = new();
    private int[] _ports = [];
    private List<DiaryApp> _nodes = [];

    private DiaryApp App => _nodes[0];

    private Entities<Notebook> Books => App.Get<Entities<Notebook>>();

    private Entities<IndexedCustomer> Customers => App.Get<Entities<IndexedCustomer>>();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await StopAsync();
        _folder.Delete(recursive: true);
    }

    [Fact, Gate]
    public Task An_application_with_every_feature_outgrows_its_one_group() => MoveAsync(nodes: 1);

    [LongFact]
    public Task A_cluster_with_every_feature_outgrows_its_one_group() => MoveAsync(nodes: 3);

    private async Task MoveAsync(int nodes)
    {
        _ports = Ports.Free(nodes);
        await StartAsync(hasMoved: null);
        for (var number = 0; number < 20; number++)
            await Customers[$"c{number}"].Ask(new Customer($"c{number}@example.org", "Oslo"));
        var request = new Script("record a; later renewal record renewed; soon bad reject");
        var reply = await Books["ann"].Ask(request, token: "one");
        await App.Get<Entities<Dealer>>()["dan"].Ask(new Deal("record deal; ask bob record b"));
        await Books["bob"].Ask(new Script("send cy away, record first; send cy record second"));

        await StartAsync(hasMoved: false);
        await Books["eve"].Ask(new Script("emit mail record sent"));
        await Eventually.TrueAsync("the effect runs", () => !_mailbox.Effects.IsEmpty);
        var system = App.System;
        var journal = new ReplicatedJournalOptions(isDefaultPlugin: false, "large");
        await JournalMove.PrepareAsync(system, journal.PluginId);
        await Customers["c0"].Ask(new ForgetCustomer());
        await JournalMove.CompleteAsync(system, journal.PluginId);
        var mailed = _mailbox.Lines.Distinct().Order().ToList();
        _mailbox.Lines.Clear();

        await StartAsync(hasMoved: true);
        await App.System.GetProjections().RebuildAsync("cities");
        await App.System.GetProjections().RebuildWithoutMessagesAsync("mails");

        Assert.Equal(["a", "b", "deal"], mailed);
        await RequireIndexesAsync();
        Assert.Contains("renewal", Assert.Single(await BacklogAsync(BacklogList.Timers)));
        await BecomesAsync("cy", "first", "second");
        await BecomesAsync("eve", "sent");
        Assert.Single(_mailbox.Effects.Distinct());
        Assert.Equal(reply.Lines, (await Books["ann"].Ask(request, token: "one")).Lines);
        Assert.Contains("timer", Assert.Single(await BacklogAsync(BacklogList.Parked)));
        await App.Get<Entities<Dealer>>()["dan"].Ask(new Deal("ask bob record c; ask cy record third"));
        await BecomesAsync("bob", "b", "c");
        await Eventually.TrueAsync("each line is mailed", () => _mailbox.Lines.Distinct().Count() >= 5);
        Assert.Equal(["c", "first", "second", "sent", "third"], _mailbox.Lines.Distinct().Order());
        await App.System.WaitForProjectionAsync("cities", "customer-new", DiaryApp.Patience);
        Assert.Equal(20, await App.Get<TypedGroup<Stay, bool>>().QueryAsync(new Stays()));
    }

    private async Task RequireIndexesAsync()
    {
        var inOslo = App.Get<EntityIndex<ByCity>>().Where(customer => customer.City == "Oslo");
        long? count = null;
        await Eventually.TrueAsync("the list answers", async () =>
            await Record.ExceptionAsync(async () => count = await inOslo.CountAsync()) is null);
        Assert.Equal(19, count);
        Assert.Equal(new Customer(), await Customers["c0"].Ask(new ShowCustomer()));
        var refusal = await Record.ExceptionAsync(() => Customers["new"].Ask(new Customer("c7@example.org")));
        Assert.Contains("the key is taken", refusal?.Message);
        await Customers["new"].Ask(new Customer("c0@example.org"));
    }

    private async Task<List<string>> BacklogAsync(BacklogList list)
    {
        List<string> all = [];
        foreach (var group in (string[])["persistence.large", "persistence.large-2", "persistence.large-3", "persistence.large-4"])
            all.AddRange((await App.System.GetClusterAdmin().ListBacklogAsync(group, list)).Select(item => item.Text));
        return all;
    }

    private async Task BecomesAsync(string id, params string[] lines)
    {
        await Eventually.TrueAsync($"{id} has its lines", async () => (await Books[id].Ask(new Script())).Lines.Count >= lines.Length);
        Assert.Equal(lines, (await Books[id].Ask(new Script())).Lines);
    }

    /// <param name="hasMoved">Null for the release without the second journal.</param>
    private async Task StartAsync(bool? hasMoved)
    {
        await StopAsync();
        _nodes = [.. _ports.Select((_, node) => new DiaryApp("Production", DiaryApp.NodeSettings(node, _ports, _folder.FullName), builder =>
        {
            builder.Services.AddSingleton(new Knobs { IsAway = hasMoved is not true }).AddSingleton(_mailbox);
            builder.AddActors("diary", actors => Declare(actors, hasMoved));
        }))];
        await Task.WhenAll(_nodes.Select(node => node.StartAsync()));
        await Eventually.TrueAsync("all groups have a leader", async () =>
            (await MixedCluster.HealthAsync(App, "replication")).Status is HealthStatus.Healthy);
    }

    private Task StopAsync() => Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    private static void Declare(ActorsBuilder actors, bool? hasMoved)
    {
        actors.AddEntity<Notebook>("books", shards: 2).AddEntity<Dealer>("dealers", shards: 2).AddEntity<IndexedCustomer>("customers")
            .AddEffectHandler<Mailer>("books").AddEffectHandler<Mailer>("dealers").AddTopic<DealNews>("news")
            .ConfigureAkka(akka => akka.WithActorAskTimeout(DiaryApp.Patience));
        var source = Source.All;
        if (hasMoved is { } isDefault)
        {
            var journal = new ReplicatedJournalOptions(isDefaultPlugin: isDefault, "large")
            {
                Groups = 4,
                MovesFrom = JournalPlugins.Replicated.Journal,
            };
            var snapshots = new ReplicatedSnapshotOptions(isDefaultPlugin: isDefault, "large");
            actors.ConfigureAkka(akka => akka.WithJournalAndSnapshot(journal, snapshots));
            source = isDefault ? Source.All.In(journal.PluginId) : source;
        }

        actors.AddProjection<Cities>("cities", source).AddProjection<LineMails>("mails", source);
    }

    internal sealed record Stay(string Id, bool HasLeft);

    internal sealed record Stays : IQuery<long>;

    internal sealed class Mailbox
    {
        public ConcurrentQueue<string> Effects { get; } = [];

        public ConcurrentQueue<string> Lines { get; } = [];
    }

    /// <summary>Its call before the move never ends, so the effect is claimed.</summary>
    internal sealed class Mailer(Mailbox mailbox, Knobs knobs) : IEffectHandler<Errand, Script>
    {
        public async Task<Script?> HandleAsync(Effect<Errand> effect, CancellationToken cancellation)
        {
            mailbox.Effects.Enqueue($"{effect.Id}");
            await Task.Delay(knobs.IsAway ? Timeout.Infinite : 0, cancellation);
            return new Script(effect.Value.Result);
        }
    }

    [KeepsNoPersonalData]
    internal sealed class LineMails(Mailbox mailbox) : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            if (envelope.Event is Jotted line)
                mailbox.Lines.Enqueue(line.Text);
            return Task.CompletedTask;
        }
    }

    internal sealed class Cities : StateMachine<Stay, bool>, IProjection<IndexedCustomer, Stay>, IAnswers<Stays, long>
    {
        public Stay CommandOf(ProjectedEvent change) => new(change.EntityId, HasLeft: change.Event is EntityErased);

        public long Answer(Stays query) => Set<string>("all").Count;

        protected override bool Apply(Stay stay) => stay.HasLeft ? Set<string>("all").Remove(stay.Id) : Set<string>("all").Add(stay.Id);
    }
}
