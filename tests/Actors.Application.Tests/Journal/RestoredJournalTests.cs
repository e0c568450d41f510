using Actors.Backups;
using Actors.Hosting;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests;

/// <summary>Journals that come from the backup of a whole cluster. Their readers have seen events that the backup lacks.</summary>
public sealed class RestoredJournalTests : JournalNode
{
    private const string Tenant = """
        akka.persistence.journal.b.class = "Actors.Persistence.ReplicatedJournal, Actors.Application"
        akka.persistence.snapshot-store.b.class = "Actors.Persistence.ReplicatedSnapshotStore, Actors.Application"
        """;

    private static readonly string[] Ids = ["a", "b", "c", "d", "e", "f"];
    private static readonly JournalPlugins First = JournalPlugins.Replicated;
    private static readonly JournalPlugins Second = new("akka.persistence.journal.b", "akka.persistence.snapshot-store.b");

    private BackupRepository Backups => new(new FolderTarget(Path.Combine(Folder, "backups")));

    [Fact, Gate]
    public async Task A_new_cluster_restores_all_plugin_ids_and_starts_again_without_the_backup()
    {
        var seen = await BackUpAndContinueAsync(groups: 1);
        RestoreFrom = Backups.Name;

        await StartAsync(settings: Tenant, data: "new");

        await RequireRestoredAsync(seen);
        Assert.Equal(3, await HighestAsync(Second));
        Directory.Delete(Backups.Name, recursive: true);
        await StartAsync(settings: Tenant, data: "new");
        Assert.Equal((2, 3), (await HighestAsync(First), await HighestAsync(Second)));
        Assert.Empty(Sys.GetClusterAdmin().BackupStatus.AwaitedRestore);
        Assert.Equal(HealthStatus.Healthy, BackupFeature.Check(HostParts.Of(Sys)).Status);

        RestoreFrom = Path.Combine(Folder, "other");
        await StartAsync(settings: Tenant, data: "new");
        Assert.Equal(2, await HighestAsync(First));
        Assert.Equal(HealthStatus.Degraded, BackupFeature.Check(HostParts.Of(Sys)).Status);
    }

    [Fact, Gate]
    public async Task One_journal_of_two_groups_is_restored_alone_and_wakes_its_live_queries()
    {
        var seen = await BackUpAndContinueAsync(groups: 2);
        await StartAsync(groups: 2, Tenant, data: "new");
        var live = AllAsync(Queries.AllEvents(Offset.NoOffset()).Take(Ids.Length));
        Assert.Empty(await AllAsync(Queries.CurrentAllEvents(Offset.NoOffset())));

        var restored = await Sys.GetClusterAdmin().RestoreAsync(Backups, new() { Selection = new(BackupScope.Journal, "persistence") });

        Assert.Equal(["persistence", "persistence-2"], restored.Parts.Select(part => part.Name).Order());
        Assert.Equal(Ids, (await live).Select(item => item.PersistenceId).Order());
        await RequireRestoredAsync(seen);
        Assert.Equal(0, await HighestAsync(Second));
    }

    [Fact, Gate]
    public async Task A_node_is_not_ready_until_an_operator_restores_in_the_place_of_a_wrong_setting()
    {
        var seen = await BackUpAndContinueAsync(groups: 1);
        RestoreFrom = Path.Combine(Folder, "mistyped");
        await StartAsync(settings: Tenant, data: "new");
        var admin = Sys.GetClusterAdmin();
        await Eventually.TrueAsync("the mistake shows", () => admin.BackupStatus.AwaitedRestore.Contains("does not exist"));

        foreach (var health in await Task.WhenAll(HostParts.Of(Sys).Health.ReadyAsync(), ReplicationProbes.ServingAsync(Sys)))
            Assert.Equal((HealthStatus.Unhealthy, admin.BackupStatus.AwaitedRestore), (health.Status, health.Description));
        await Eventually.TrueAsync("the attempt has ended", () => admin.BackupStatus.Running.Length == 0);
        await admin.RestoreAsync(Backups, new());

        await RequireRestoredAsync(seen);
        Assert.Equal(HealthStatus.Healthy, (await ReplicationProbes.ServingAsync(Sys)).Status);
    }

    private async Task<Offset> BackUpAndContinueAsync(int groups)
    {
        await StartAsync(groups, Tenant);
        await Task.WhenAll(Ids.Select(id => WriteAsync(First, id, 1, 1)));
        await Client(First).SaveIfNewerAsync(new SelectedSnapshot(new SnapshotMetadata("a", 1, DateTime.UtcNow), "state"));
        await WriteAsync(Second, "a", 1, 3);
        await Sys.GetClusterAdmin().BackupAsync(Backups, new());
        await Task.WhenAll(Ids.Select(id => WriteAsync(First, id, 2, 50, "lost")));
        var seen = (await AllAsync(Queries.CurrentAllEvents(Offset.NoOffset())))[^1].Offset;
        Assert.DoesNotContain(0, (seen as GroupOffsets)?.Positions ?? []);
        return seen;
    }

    private async Task RequireRestoredAsync(Offset seen)
    {
        Assert.Equal("state", (await Client(First).LoadSnapshotAsync("a"))?.Snapshot);
        Assert.Equal(Ids.Select(id => $"{id} 1"), await EventsAsync(Offset.NoOffset()));
        await Task.WhenAll(Ids.Select(id => WriteAsync(First, id, 2, 1)));
        Assert.Equal(Ids.Select(id => $"{id} 2"), await EventsAsync(seen));
    }

    private async Task<IEnumerable<string>> EventsAsync(Offset after) =>
        (await AllAsync(Queries.CurrentAllEvents(after))).Select(item => $"{item.Event}").Order();

    private async Task<long> HighestAsync(JournalPlugins plugins) => (await Client(plugins).ReplayAsync("a", 1, 99, 99)).Highest;
}
