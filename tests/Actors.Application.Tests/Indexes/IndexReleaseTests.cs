using Actors.Backups;
using Actors.Hosting;
using Actors.Replication;
using Actors.Replication.Operations;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests.Indexes;

/// <summary>Indexes that meet other releases, operators and backups.</summary>
[Gate]
public sealed class IndexReleaseTests : IndexTest
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actors-indexes-");

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Theory, InlineData(1), InlineData(3)]
    public async Task A_new_index_fills_itself_while_its_entities_change(int groups)
    {
        Groups = groups;
        await StartAsync<PlainCustomer>();
        await ForEachAsync(1_200, each => new Customer($"m{each}", "old", Cents: 1));
        await Task.WhenAll(
            Enumerable.Range(0, 250).Select(each => Of("long").Ask(new Customer(City: "old", Cents: 1, Tags: new string('x', 900)))));

        await StartAsync<IndexedCustomer>();
        await ForEachAsync(600, each => new Customer($"m{each}", "new", Cents: 2));
        await ReadyAsync();

        Assert.Equal(601, await Cities.Where(row => row.City == "old").CountAsync());
        Assert.Equal(1_200, await Cities.Where(row => row.City == "new").SumAsync());
        Assert.Empty(await CheckAsync());
        var taken = await Assert.ThrowsAsync<OperationFailedException>(() => Of("new").Ask(new Customer("m1199")));
        Assert.Equal("by-mail", taken.TakenIndex);
    }

    [Fact]
    public async Task Changed_code_makes_all_rows_again()
    {
        await StartAsync<IndexedCustomer>();
        await ForEachAsync(10, each => new Customer(Cents: each % 2));

        await StartAsync<PayingCustomer>();

        await Eventually.TrueAsync("only those who pay have rows", async () => await Cities.CountAsync() == 5);
        Assert.Empty(await CheckAsync());
    }

    [Fact]
    public async Task An_entity_that_cannot_be_indexed_stops_queries_but_no_write_until_it_is_left_out_or_cured()
    {
        await StartAsync<PlainCustomer>();
        await Task.WhenAll(Of("ann").Ask(new Customer(City: IndexedCustomer.BadCity)), Of("bob").Ask(new Customer(City: "Rome")));
        await StartAsync<IndexedCustomer>();
        await BecomesAsync("by-city", "failed");

        await Of("ann").Ask(new Customer("a", IndexedCustomer.BadCity, Score: 1));
        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => Cities.CountAsync());
        Assert.Equal(Outcome.Unavailable, refusal.Outcome);
        Assert.Contains("no such city", Assert.Single((await DescribeAsync("by-city")).Findings, each => each.Id is "ann").Problem);
        Assert.Equal(HealthStatus.Degraded, (await HealthAsync()).Status);
        Assert.Equal(["bob"], await IdsAsync(Cities.AllowStale()));

        Assert.False(await Admin.LeaveOutAsync(Hosted("by-city"), "bob"));
        Assert.True(await Admin.LeaveOutAsync(Hosted("by-city"), "ann"));
        await Of("ann").Ask(new Customer("a", IndexedCustomer.BadCity, Score: 2));
        Assert.Equal(["bob"], await IdsAsync(Cities));
        await Of("ann").Ask(new Customer("a", "Oslo"));
        Assert.Equal(["ann", "bob"], await IdsAsync(Cities));
    }

    [Fact]
    public async Task The_writes_of_an_ordinary_actor_a_skip_and_a_deletion_reach_the_index()
    {
        await StartAsync<IndexedCustomer>();
        await Of("ann").Ask(new Customer(City: "Rome"));
        await ReadyAsync();
        await StartAsync<CustomerActor>();
        await Of("bob").Ask(new Customer(City: "Bern"));
        await Of("bob").Ask(new Customer(City: "Oslo"));
        await StartAsync<IndexedCustomer>();
        await ReadyAsync();
        Assert.Equal(["Oslo", "Rome"], await CitiesAsync());

        await Of("bob").Ask(new ShowCustomer());
        await Journal.Unchecked[0].MarkAsync("customer-bob", 2, isSkipped: true, "an operator", "a test");
        Assert.Equal(["Bern", "Rome"], await CitiesAsync());
        await Journal.Unchecked[0].DeleteAsync("customer-ann", long.MaxValue);
        Assert.Equal(["Bern"], await CitiesAsync());
    }

    [Fact]
    public async Task A_release_without_the_index_erases_its_rows_and_can_drop_it()
    {
        await StartAsync<IndexedCustomer>();
        await Task.WhenAll(Of("ann").Ask(new Customer("a", "Rome", Tags: "x y")), Of("bob").Ask(new Customer("b", "Oslo")));
        await ReadyAsync();
        Assert.False(await Admin.DropAsync("by-city"));
        await StartAsync<PlainCustomer>();

        await Of("ann").Ask(new ForgetCustomer());
        Assert.True(await Admin.DropAsync("by-city"));

        var left = (await Admin.ListAsync(CancellationToken.None)).Indexes.Select(index => $"{index.Name} {index.State} {index.Rows}");
        Assert.Equal(["by-mail unused 1", "by-tag unused 0"], left);
        await StartAsync<IndexedCustomer>();
        await ReadyAsync();
        Assert.Equal(["Oslo"], await CitiesAsync());
    }

    [Fact]
    public async Task A_node_without_the_index_does_not_drop_it_while_another_member_has_it()
    {
        await using var cluster = new MixedCluster();
        var old = await cluster.StartNodeAsync(app => app.AddEntity<PlainCustomer>("customers", shards: 2));
        await old.Get<Entities<PlainCustomer>>()["ann"].Ask(new Customer("a"));
        await cluster.StartClientAsync(app => app.AddEntity<IndexedCustomer>("customers", shards: 2));
        var admin = HostParts.Of(old.System).IndexAdmin;

        await Eventually.TrueAsync("the other member has the index", async () =>
            (await admin.ListAsync(CancellationToken.None)).Indexes.Any(index => index is { Name: "by-mail", State: "elsewhere" }));

        Assert.False(await admin.DropAsync("by-mail"));
    }

    [Fact]
    public async Task A_whole_backup_has_its_indexes_although_a_start_and_a_query_come_before_its_restore()
    {
        var repository = await FillAndBackUpAsync();

        await StartNewClusterAsync();
        Assert.Empty(await IdsAsync(Mails));
        await App.System.GetClusterAdmin().RestoreAsync(repository, new RestoreOptions());

        await ReadyAsync();
        await RequireAllKeysAsync();
    }

    [Fact]
    public async Task A_group_that_goes_back_alone_gets_the_claims_of_the_other_ones_again()
    {
        var repository = await FillAndBackUpAsync(firstOnly: 5);
        var earlier =
            new RestoreOptions { Selection = new(BackupScope.Group, Journal.Names[1]), Backup = (await repository.ListAsync())[0].Id };
        await App.System.GetClusterAdmin().BackupAsync(repository, new BackupOptions());
        var lost = Enumerable.Range(5, 15).Where(each => Journal.IndexOf($"customer-c{each}") == 1).ToList();

        await StartNewClusterAsync();
        await App.System.GetClusterAdmin().RestoreAsync(repository, earlier);
        await App.System.GetClusterAdmin().RestoreAsync(
            repository, new RestoreOptions { Selection = new(BackupScope.Group, Journal.Names[0]) });

        foreach (var each in lost)
            await Of($"c{each}").Ask(new Customer($"m{each}"));
        await ReadyAsync();
        await RequireAllKeysAsync();
    }

    private string[] SettingsIn(string name) => DiaryApp.NodeSettings(0, Ports.Free(1), Path.Combine(_folder.FullName, name));

    private async Task StartNewClusterAsync()
    {
        Node = SettingsIn("second");
        await StartAsync<IndexedCustomer>();
        var root = HostParts.Of(App.System).Host.Node.Root!;
        await Eventually.TrueAsync("the cluster has formed", () => root.Local is { IsCurrent: true, Copy.Cluster.IsSettled: true });
    }

    private Task ForEachAsync(int count, Func<int, Customer> customer) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 50 }, async (each, stop) =>
            await Of($"c{each}").Ask(customer(each), stop));

    private async Task<List<string>> CitiesAsync() => [.. (await Cities.PageAsync(10)).Items.Select(item => item.Row.City)];

    /// <param name="firstOnly">The backup has only so many of the twenty customers.</param>
    private async Task<BackupRepository> FillAndBackUpAsync(int firstOnly = 20)
    {
        Groups = 2;
        Node = SettingsIn("first");
        await StartAsync<IndexedCustomer>();
        var repository = new BackupRepository(new FolderTarget(_folder.CreateSubdirectory("backups").FullName));
        await ForEachAsync(firstOnly, each => new Customer($"m{each}"));
        await App.System.GetClusterAdmin().BackupAsync(repository, new BackupOptions());
        await ForEachAsync(20, each => new Customer($"m{each}"));
        return repository;
    }

    private async Task RequireAllKeysAsync()
    {
        Assert.Equal(20, await Mails.CountAsync());
        foreach (var each in Enumerable.Range(0, 20))
            Assert.Equal("by-mail", (await Assert.ThrowsAsync<OperationFailedException>(() => Of("rival").Ask(new Customer($"m{each}"))))
                .TakenIndex);
    }
}
