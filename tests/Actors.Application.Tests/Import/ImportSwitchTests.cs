using Actors.Backups;
using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Import;
using Actors.Persistence.Projections;
using Akka.Actor;
using Akka.Cluster;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests;

/// <summary>The move of an application: following, the switch, and the time after it.</summary>
public sealed class ImportSwitchTests : SqlNode
{
    private const string Timeout = "akka.persistence.journal.replicated.timeout";

    private static readonly SqlImportOptions Follow = new();
    private static readonly SqlImportOptions Switch = new() { Switch = true };

    [Fact, Gate]
    public async Task A_reader_continues_from_its_SQL_offset_although_the_newest_rows_were_removed()
    {
        await FillAsync("book", 100);
        await Database.ExecuteAsync("DELETE FROM journal WHERE sequence_number > 10");
        await StartAsync(Switch);
        var reader = QueriesOf<IAllEventsQuery>().AllEvents(Offset.Sequence(100)).RunWith(Sink.First<EventEnvelope>(), Sys.Materializer());
        await WriteAsync(Sql, "book", 11, 1, "new");
        Assert.Equal("new 11", (await reader.WaitAsync(Limit)).Event);
    }

    [Fact, Gate]
    public async Task The_import_follows_the_application_and_holds_back_projections_until_the_switch()
    {
        var seen = new Seen();
        Services = services => services.AddSingleton(seen);
        await FillAsync("cart", 3);
        Features = akka => akka.WithProjectionPart<Recorder>("recorder", Persistence.Projections.Source.All, new() { AcceptGaps = true });
        await StartAsync(Follow, $"{Timeout} = 1 s");
        await WriteAsync(Sql, "cart", 4, 2);
        await Eventually.TrueAsync(
            "the import has followed", () => Report is { State: ImportStates.Ready, Events: 5, LagSeconds: not null });
        Assert.Empty(seen);
        Assert.Equal(PersistenceHealthStatus.Healthy, (await HealthAsync()).Status);

        await Client(Sql).DeleteEventsAsync("cart", 1);
        await StartAsync(Switch);
        await Eventually.TrueAsync("the projection has the events", () => seen.Count == 4);
        Assert.Equal(["2: cart 2", "3: cart 3", "4: cart 4", "5: cart 5"], seen);
    }

    [Fact, Gate]
    public async Task A_journal_that_has_not_switched_serves_no_recovery_and_no_write_also_without_the_call()
    {
        await FillAsync("cart", 3);
        await StartAsync(Follow);
        await Eventually.TrueAsync("the events are copied", () => Report.Events == 3);
        await StartAsync(import: null, $"{Timeout} = 5 s");
        await Eventually.TrueAsync("the journal answers", async () => (await HealthAsync()).Status is PersistenceHealthStatus.Healthy);
        Task[] requests =
            [Client(JournalPlugins.Replicated).ReplayAsync("cart", 1, 9, 9), WriteAsync(JournalPlugins.Replicated, "new", 1, 1)];
        foreach (var request in requests)
            Assert.Contains(ImportCommand.Importing, (await Assert.ThrowsAsync<InvalidOperationException>(() => request)).Message);
    }

    [Fact, Gate]
    public async Task After_the_switch_a_start_needs_no_database_and_an_emptied_one_changes_nothing()
    {
        await FillAsync("cart", 3);
        await StartAsync(Switch);
        await ReachAsync(ImportStates.Switched);
        await Database.ExecuteAsync("DELETE FROM journal");
        await StartAsync(Switch);
        await ReachAsync(ImportStates.Switched);
        Assert.False(await HasWritesAsync());

        Database = TestDatabase.Sqlite(Path.Combine(Folder, "missing", "sql.db"));
        await StartAsync(Switch);
        await WriteAsync(Sql, "cart", 4, 1);
        Assert.Equal(4, (await Client(JournalPlugins.Replicated).ReplayAsync("cart", 1, 9, 9)).Events.Count);
        await ShowAsync("the database cannot be read");
    }

    [Theory, Gate]
    [InlineData(true, "cart 1, cart 2, cart 3, new 4")]
    [InlineData(false, "cart 1, cart 2, cart 3, cart 4")]
    public async Task A_restored_journal_has_switched_if_its_backup_had_and_else_continues_the_import(bool hadSwitched, string events)
    {
        var backups = new BackupRepository(new FolderTarget(Path.Combine(Folder, "backups")));
        await FillAsync("cart", 3);
        await StartAsync(hadSwitched ? Switch : Follow);
        await Eventually.TrueAsync("the events are copied", () => Report.Events == 3);
        await (hadSwitched ? WriteAsync(Sql, "cart", 4, 1, "new") : Task.CompletedTask);
        await Sys.GetClusterAdmin().BackupAsync(backups, new());
        await StartAsync(import: null);
        await WriteAsync(Sql, "cart", 4, 1);

        RestoreFrom = backups.Name;
        await StartAsync(Switch, data: "new");
        Assert.Equal(events, await TextsAsync(Queries.CurrentAllEvents(Offset.NoOffset())));
    }

    [Theory, Gate]
    [InlineData("INSERT INTO journal (deleted, persistence_id, sequence_number, created, message) VALUES (0, 'cart', 4, 1, X'00')")]
    [InlineData("UPDATE journal SET deleted = 1 WHERE sequence_number = 1")]
    [InlineData("INSERT INTO snapshot (persistence_id, sequence_number, created) VALUES ('cart', 3, 3000000000000000000)")]
    public async Task A_write_to_SQL_after_the_switch_raises_an_alarm_that_outlives_the_database(string write)
    {
        await FillAsync("cart", 3);
        await StartAsync(Switch);
        await Client(Sql).ReplayAsync("cart", 1, 9, 9);
        await Database.ExecuteAsync(write);
        await StartAsync(Switch);
        await ReachAsync(ImportStates.Diverged);
        Database = TestDatabase.Sqlite(Path.Combine(Folder, "missing", "sql.db"));
        await StartAsync(Switch);
        await ReachAsync(ImportStates.Diverged);
        Assert.Equal("cart 1, cart 2, cart 3", await TextsAsync(Queries.CurrentAllEvents(Offset.NoOffset())));
    }

    [Fact, Gate]
    public async Task The_switch_waits_for_a_member_that_does_not_say_whether_it_uses_SQL()
    {
        const string Member = "akka { loglevel = OFF, actor.provider = cluster, remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }";
        await FillAsync("cart", 3);
        await StartAsync(import: null);
        var other = ActorSystem.Create("test", $"{Member}\nakka.cluster.roles = [web]");
        try
        {
            Assert.Equal("this node has not joined the Akka cluster yet", await GuardOf(other).FindObstacleAsync(Switch));
            await Cluster.Get(other).JoinAsync(Cluster.Get(Sys).SelfAddress);
            await Eventually.TrueAsync("the member is known", () => Cluster.Get(Sys).State.Members.Count == 2);
            Assert.Contains("it is unknown whether SQL is in use on 127.0.0.1:", await GuardOf(Sys).FindObstacleAsync(Switch));
            Assert.Null(await GuardOf(Sys).FindObstacleAsync(new SqlImportOptions { RolesWithoutSql = ["web"] }));
            Assert.Equal([Sql.Journal, Sql.SnapshotStore], (await HostParts.Of(Sys).Reports.OwnAsync()).Sql!.Plugins);
        }
        finally
        {
            await other.Terminate();
        }
    }

    [Fact, Gate]
    public async Task Verify_names_a_row_that_was_changed_in_place_and_the_import_then_mends_it()
    {
        await FillAsync("cart", 5);
        await StartAsync(Follow);
        await Eventually.TrueAsync("all is compared", async () => (await (await TargetAsync()).StateAsync()).Compared == 5);
        await Database.ExecuteAsync("UPDATE journal SET message = X'00' WHERE sequence_number IN (3, 4)");
        var found = await VerifyAsync();
        Assert.Equal(("event 3 of 'cart' at offset 3 has other bytes in the journal", 5), (found.Difference, found.Journal.Events));
        Assert.NotEqual(found.Sql.Hash, found.Journal.Hash);

        await StartAsync(Switch);
        await ReachAsync(ImportStates.Switched);
        await Client(Sql).DeleteEventsAsync("cart", 2);
        var mended = await VerifyAsync();
        Assert.Equal((mended.Sql, null, 3), (mended.Journal, mended.Difference, mended.Sql.Events));
    }

    [Fact, Gate]
    public async Task A_second_SQL_journal_is_named_and_can_have_its_own_import()
    {
        var sharding = new JournalPlugins("akka.persistence.journal.sharding", Sql.SnapshotStore + "-none");
        var other = TestDatabase.Sqlite(Path.Combine(Folder, "sharding.db"));
        var settings = $$"""
            {{sharding.Journal}} { class = "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql" }
            {{sharding.Journal}} { table-mapping = default, connection-string = "{{other.ConnectionString.Escaped()}}" }
            """;
        var first = Database;
        Database = other;
        await FillAsync("shard", 2);
        Database = first;
        await FillAsync("cart", 3);
        await StartAsync(Follow, settings);
        await ShowAsync($"{sharding.Journal} is another SQL journal");

        Features = akka => WithImport(akka, other.Source, new() { Switch = true, Source = sharding, Group = "persistence.sharding" });
        await StartAsync(Switch, settings);
        var remembered = Client(sharding with { SnapshotStore = Sql.SnapshotStore });
        Assert.Equal(
            (2, 0), ((await remembered.ReplayAsync("shard", 1, 9, 9)).Highest, (await Client(Sql).ReplayAsync("shard", 1, 9, 9)).Highest));
    }

    [Fact, Gate]
    public async Task A_second_plugin_in_the_same_table_raises_the_alarm_only_for_an_id_that_both_sides_have_continued()
    {
        var second = Sql with { Journal = "akka.persistence.journal.sharding" };
        var settings = $$"""
            {{second.Journal}} { class = "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql", provider-name = SQLite.MS }
            {{second.Journal}} { connection-string = "{{Database.ConnectionString.Escaped()}};Default Timeout=31" }
            """;
        await FillAsync("cart", 3);
        await WriteAsync(Sql, "shard", 1, 1);
        await StartAsync(Switch, settings);
        await WriteAsync(Sql, "cart", 4, 1);
        await WriteAsync(second, "shard", 2, 1);
        await WriteAsync(second, "new shard", 1, 1);
        Assert.False(await HasWritesAsync());

        await WriteAsync(second, "cart", 4, 1);
        Assert.True(await HasWritesAsync());
    }

    [Fact, Gate]
    public async Task The_switch_reads_the_database_of_the_plugin_although_the_import_has_a_copy_that_lags()
    {
        await FillAsync("cart", 1);
        var copy = Path.Combine(Folder, "standby.db");
        await Database.ExecuteAsync($"VACUUM INTO '{copy}'");
        await WriteAsync(Sql, "cart", 2, 1);
        Standby = TestDatabase.Sqlite(copy).Source;
        await StartAsync(Switch);
        Assert.Equal("cart 1, cart 2", await TextsAsync(Queries.CurrentAllEvents(Offset.NoOffset())));
    }

    [Fact, Gate]
    public async Task A_node_whose_journal_has_an_abandoned_import_is_unhealthy_until_the_discard()
    {
        await FillAsync("cart", 3);
        await StartAsync(Follow);
        await Eventually.TrueAsync("the events are copied", () => Report.Events == 3);
        await StartAsync(import: null, $"akka.persistence.journal.plugin = {JournalPlugins.Replicated.Journal}");
        await Eventually.TrueAsync(
            "the import shows", () => HostParts.Of(Sys).Imports.Report().Imports is [{ State: ImportStates.Unfinished }]);
        var health = await ReadinessAsync();
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.Contains("run 'actors journal discard-import'", health.Description);

        Assert.Equal(3, (await DiscardAsync()).Events);
        await WriteAsync(JournalPlugins.Replicated, "cart", 1, 1);
        Assert.Equal(Offset.Sequence(4), Assert.Single(await AllAsync(Queries.CurrentAllEvents(Offset.NoOffset()))).Offset);
        await Eventually.TrueAsync("the node is ready", async () => (await ReadinessAsync()).Status is HealthStatus.Healthy);
    }

    private Task<PersistenceHealthCheckResult> HealthAsync() =>
        HostParts.Of(Sys).Journals.DataOf(JournalPlugins.Replicated.Journal).CheckHealthAsync(default);

    private async Task<bool> HasWritesAsync()
    {
        var journal = await TargetAsync();
        var sql = HostParts.Of(Sys).Plan.Find<ImportFeature>()!.Plan.Open(Sys.Settings.Config, TimeProvider.System);
        return await new SqlWatch(sql, TimeProvider.System).HasWritesAsync(journal, await journal.StateAsync(), CancellationToken.None);
    }

    public sealed class Seen : System.Collections.Concurrent.ConcurrentQueue<string>;

    public sealed class Recorder(Seen seen) : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            seen.Enqueue($"{((Sequence)envelope.Offset).Value}: {envelope.Event}");
            return Task.CompletedTask;
        }
    }

    private SwitchGuard GuardOf(ActorSystem system)
    {
        var parts = HostParts.Of(Sys);
        return new SwitchGuard((ExtendedActorSystem)system, parts.Host, parts.Reports, parts.Journals);
    }
}
