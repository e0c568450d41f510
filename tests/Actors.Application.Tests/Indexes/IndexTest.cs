using Actors.Hosting;
using Actors.Indexes;
using Actors.TestKit;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests.Indexes;

/// <summary>A test with one release at a time, whose store outlives it.</summary>
public abstract class IndexTest : IAsyncLifetime
{
    private readonly TestStore _store = new();
    private Func<string, EntityRef> _find = null!;

    private protected DiaryApp App { get; private set; } = null!;

    private protected int Groups { get; set; } = 1;

    /// <summary>The settings of a node with a disk; null for a node in memory.</summary>
    private protected string[]? Node { get; set; }

    private protected EntityIndex<ByMail> Mails => App.Get<EntityIndex<ByMail>>();

    private protected EntityIndex<ByCity> Cities => App.Get<EntityIndex<ByCity>>();

    private protected EntityIndex<ByTag> Tags => App.Get<EntityIndex<ByTag>>();

    private protected IndexAdmin Admin => HostParts.Of(App.System).IndexAdmin;

    private protected JournalGroups Journal => Admin.Groups!;

    public Task InitializeAsync() => Task.CompletedTask;

    public virtual async Task DisposeAsync() => await (App?.DisposeAsync() ?? default);

    private protected static async Task<List<string>> IdsAsync<TRow>(EntityIndex<TRow> query) =>
        [.. (await query.PageAsync(1_000)).Items.Select(item => item.Id)];

    private protected EntityRef Of(string id) => _find(id);

    private protected HostedIndex Hosted(string name) => Admin.All.Single(index => index.Name == name);

    /// <summary>Stops the host before, if there is one.</summary>
    private protected async Task StartAsync<TCustomer>(Action<WebApplication>? routes = null) where TCustomer : class
    {
        await (App?.DisposeAsync() ?? default);
        App = new DiaryApp("Production", Node ?? [], builder =>
        {
            var hocon = $"""
                akka.actor.ask-timeout = 60 s
                akka.cluster.fast-failover.timeout = 60 s
                akka.persistence.journal.replicated.groups = {Groups}
                """;
            builder.AddActors("diary", all =>
                all.AddEntity<TCustomer>("customers", shards: 2).ConfigureAkka(akka => akka.AddHocon(hocon, HoconAddMode.Prepend)));
            if (Node is null)
                builder.Services.AddTestNode(_store);
        });
        _find = id => App.Get<Entities<TCustomer>>()[id];
        routes?.Invoke(App.Web);
        await App.StartAsync();
    }

    private protected async Task<IndexDocument> DescribeAsync(string name) =>
        (await Admin.ListAsync(CancellationToken.None)).Indexes.Single(index => index.Name == name);

    private protected Task BecomesAsync(string name, string state) =>
        Eventually.TrueAsync($"{name} is {state}", async () => (await DescribeAsync(name)).State == state);

    /// <summary>A query waits only five seconds, which a busy machine may need for a build.</summary>
    private protected Task ReadyAsync() => Task.WhenAll(Admin.All.Select(index => BecomesAsync(index.Name, "ready")));

    private protected Task<HealthReportEntry> HealthAsync() => MixedCluster.HealthAsync(App, "indexes");

    /// <summary>The entities whose stored rows differ from those of a replay.</summary>
    private protected async Task<List<IndexFinding>> CheckAsync()
    {
        List<IndexFinding> differences = [];
        foreach (var (index, group) in Admin.All.SelectMany(index => Enumerable.Range(0, Groups).Select(group => (index, group))))
        {
            for (var after = ""; after is not null;)
            {
                var page = await Admin.CheckAsync(index, group, after);
                differences.AddRange(page.Differences);
                after = page.ContinueWith;
            }
        }

        return differences;
    }
}
